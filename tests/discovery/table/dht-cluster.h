#pragma once

#include "dht-history.h"

/**
 * DhtFaults:
 * @crashes: nodes are killed and come back from their disks
 * @partitions: some can't reach others for a while
 * @epochs: others keep the table from time to time
 * @lost_disks: a node comes back without its disk
 * @disks_revert: what was written is lost in a crash, all of it: no table can stand that
 *
 * What happens to a #DhtCluster.
 */
typedef struct
{
  gboolean crashes;
  gboolean partitions;
  gboolean epochs;
  gboolean lost_disks;
  gboolean disks_revert;
} DhtFaults;

/**
 * DhtRun:
 * @n_done: orders that were carried out
 * @n_peeked: of these, reads that took one round trip
 * @n_refused: those that were refused for want of a majority
 * @n_unclear: those without a clear answer
 * @n_epochs: how many epochs there were
 * @violation: (nullable): what no table that does one thing after the other would have answered
 *
 * What came of a run.
 */
typedef struct
{
  guint n_done;
  guint n_peeked;
  guint n_refused;
  guint n_unclear;
  guint64 n_epochs;
  char *violation;
} DhtRun;

void dht_cluster_run (guint64 seed, gint64 length_us, const DhtFaults *faults, DhtRun *ret);
