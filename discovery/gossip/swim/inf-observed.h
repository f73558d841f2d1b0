#pragma once

#include "discovery/gossip/message/inf-address.h"

#include <glib.h>

#define INF_OBSERVED_MAX_WITNESSES 8

/**
 * InfObserved:
 *
 * Collects peers' reports of this node's source address, which differs from its own addresses
 * behind NAT. Initialize it to zero; it needs no cleanup.
 */
typedef struct
{
  /*< private >*/
  struct
  {
    guint64 witness;
    InfAddress address;
    gint64 seen_us;
  } reports[INF_OBSERVED_MAX_WITNESSES];
  guint n_reports;
} InfObserved;

void inf_observed_add (InfObserved *observed, guint64 witness, const InfAddress *address,
                       gint64 now_us);
gboolean inf_observed_find (const InfObserved *observed, guint n_witnesses, gint64 now_us,
                            InfAddress *ret_address);
