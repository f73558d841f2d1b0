#pragma once

#include "daemon/node/usage/inf-history.h"
#include "grid/host/inf-lease-table.h"

#define INF_TYPE_HOSTED_JOBS (inf_hosted_jobs_get_type ())
G_DECLARE_FINAL_TYPE (InfHostedJobs, inf_hosted_jobs, INF, HOSTED_JOBS, GObject)

/* The resources of several leases. */
typedef struct
{
  guint slots;
  guint64 memory_bytes;
  guint64 price_ucredits;
} InfHostedSize;

/* One lease, or the leases of one submitter's array. */
typedef struct
{
  InfPastLease *summary; /* with the largest size so far */
  GPtrArray *leases;     /* of InfHostLease, oldest first; empty between two batches */
  InfPeerId submitter;
  gboolean is_array;
  gboolean is_withdrawn; /* by `host stop-lease` */
  InfHostLeaseState state;
  InfHostedSize size; /* zero once it has stopped */
  double progress;
  char *progress_text;
  guint64 log_offset; /* where the log of the first lease starts in that of the job */

  /*< private >*/
  InfHostedJobs *jobs;
  guint shrink_timer;
} InfHostedJob;

/**
 * InfHostedJobs:
 *
 * The jobs on this host as its owner sees them. It also records them in the history.
 *
 * Signals:
 * `changed` (InfHostedJob *job): a closed job is freed afterward
 * `shrunk`: an array's size fell, because no batch followed one that ended earlier
 */
struct _InfHostedJobs
{
  GObject parent;

  GPtrArray *all; /* of InfHostedJob, oldest first; read-only */

  /*< private >*/
  InfHistory *history;
  InfLeaseTable *table;
};

InfHostedJobs *inf_hosted_jobs_new (InfHistory *history);
void inf_hosted_jobs_set_table (InfHostedJobs *self, InfLeaseTable *table);
void inf_hosted_jobs_save (InfHostedJobs *self);
void inf_hosted_job_refresh (InfHostedJob *job);
