#pragma once

#include "discovery/files/inf-store.h"
#include "grid/submit/inputs/inf-job-snapshot.h"
#include "grid/submit/job/inf-job.h"
#include "results/inf-result-merger.h"
#include "results/inf-result-notice.h"

/**
 * InfMergePass:
 * @changes: (element-type InfChange): those to merge, in their order
 * @merger: set by the caller, who may take it back for the next pass unless this one is final
 * @state_dir: set by the caller; has the user's approvals
 * @user_data: for the caller
 *
 * The work of one thread on a job's result. It has a copy of all that it needs from the job.
 */
typedef struct
{
  GPtrArray *changes;
  InfResultMerger *merger;
  char *state_dir;
  gpointer user_data;

  /*< private >*/
  InfResults *results;
  InfStore *store;
  InfMergeJob job;
  gboolean is_final;
  GBytes *encoded_snapshot; /* NULL if it was lost */
  InfJobSnapshot *snapshot;
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES]; /* the first of the last run, or all zero */
  char *log_path;                           /* NULL if the program never ran */
  gboolean is_at_limit;                     /* a limit has stopped the program */
  InfExportSummary *report;                 /* of the last export, or NULL */
  guint n_spares;                           /* see inf_result_folders_is_spare() */
  gboolean has_lost_data;
  gboolean has_conflict; /* between the job's tasks */
  GPtrArray *notices;    /* without those of @report */
  char **unsent_folders; /* NULL unless the final pass has a report */
  GHashTable *offered;   /* the set of the job paths that the user will be asked about */
  char **missed_paths;   /* as in #InfRun */
} InfMergePass;

InfResultManifest *inf_merge_pass_describe_job (const InfJob *job);
InfMergePass *inf_merge_pass_new (InfResults *results, InfStore *store, const InfJob *job,
                                  GBytes *snapshot, GPtrArray *changes, gboolean is_final);
void inf_merge_pass_free (gpointer pass);
void inf_merge_pass_run (gpointer pass, GError **error);
void inf_merge_pass_update_job (const InfMergePass *self, InfJob *job);
