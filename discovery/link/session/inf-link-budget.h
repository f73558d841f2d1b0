#pragma once

#include <glib.h>

#define INF_LINK_BUDGET_BYTES (128 * 1024 * 1024)
/* The charge for each stream that a peer opens. It covers the stream's events and handler. */
#define INF_LINK_STREAM_COST_BYTES (16 * 1024)

/**
 * InfLinkBudget:
 *
 * The memory that one peer's streams occupy on this node. All links to the peer share it, because
 * a request can outlive its stream and its link. It is an atomic #GRcBox, and thread-safe.
 */
typedef struct
{
  int used_bytes;
} InfLinkBudget;

/* One stream's share of a budget. Initialize it with zeros. */
typedef struct
{
  InfLinkBudget *budget;
  int size_bytes;
} InfLinkCharge;

gboolean inf_link_charge_add (InfLinkCharge *charge, InfLinkBudget *budget, gsize size_bytes,
                              GError **error);
void inf_link_charge_clear (InfLinkCharge *charge);
