#pragma once

#include <glib.h>

#define INF_GPU_MAX_CARDS 8
#define INF_GPU_OFFER_MODEL_MAX_BYTES 32
#define INF_GPU_OFFER_MAX_SIZE_BYTES (2 + 3 * INF_GPU_MAX_CARDS + INF_GPU_OFFER_MODEL_MAX_BYTES)

/**
 * InfGpuOffer:
 * @n_cards: the cards that have passed the self-test; 0 for a node without any
 * @free_mask: bit i is set if a job could get card i now
 * @memory_mib: the video memory of each card
 * @model: printable ASCII; the model of the card with the most memory
 *
 * The GPUs that a host shares. Unused bytes are zero, so memcmp() compares two offers.
 */
typedef struct
{
  guint8 n_cards;
  guint8 free_mask;
  char model[INF_GPU_OFFER_MODEL_MAX_BYTES + 2];
  guint32 memory_mib[INF_GPU_MAX_CARDS];
} InfGpuOffer;

void inf_gpu_offer_add (InfGpuOffer *offer, const char *model, guint64 memory_bytes,
                        gboolean is_free);
guint inf_gpu_offer_count (const InfGpuOffer *offer, guint64 min_memory_bytes);
guint inf_gpu_offer_count_free (const InfGpuOffer *offer, guint64 min_memory_bytes);
guint64 inf_gpu_offer_get_max_memory_bytes (const InfGpuOffer *offer);
char *inf_gpu_offer_describe_model (const InfGpuOffer *offer);

gsize inf_gpu_offer_to_bytes (const InfGpuOffer *offer, guint8 data[INF_GPU_OFFER_MAX_SIZE_BYTES]);
InfGpuOffer inf_gpu_offer_from_bytes (const guint8 *data, gsize size_bytes);

gboolean inf_gpu_model_is_of_type (const char *model, const char *type);
