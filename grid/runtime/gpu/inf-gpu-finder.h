#pragma once

#include "grid/runtime/sandbox/inf-device.h"

/**
 * InfGpuCard:
 * @address: the PCI address
 * @device: what a job needs to use only this card
 * @problem: (nullable): why the card cannot be offered
 * @is_busy: whether @problem may pass once other programs release the card
 * @model: (nullable): set by a successful self-test, like @memory_bytes and @details
 *
 * What is known about a card at one moment.
 */
typedef struct
{
  char *address;
  gboolean drives_screen;
  InfDevice *device;
  char *problem;
  gboolean is_busy;
  char *model;
  guint64 memory_bytes;
  char *details;
} InfGpuCard;

InfGpuCard *inf_gpu_card_new (const char *address);
void inf_gpu_card_free (InfGpuCard *card);

GPtrArray *inf_gpu_find_cards (void);
GPtrArray *inf_gpu_find_cards_below (const char *root);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGpuCard, inf_gpu_card_free)
