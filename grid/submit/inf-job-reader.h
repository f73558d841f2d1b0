#pragma once

#include "grid/submit/inputs/inf-job-snapshot.h"
#include "grid/submit/run/inf-active-job.h"

/**
 * InfJobReader:
 *
 * Takes the snapshot of a job's files in a thread: for a new job, a retry, or the release of a held
 * job. It changes neither the job nor the job store, so its owner decides what becomes of the
 * results. No field may be used while it reads.
 */
typedef struct
{
  /* The results. */
  InfJobSpec *spec;
  InfJobFindings *findings;
  GBytes *snapshot;    /* starts as that of @job */
  GBytes *task_values; /* likewise, for a retry */
  GPtrArray *code;     /* its InfKeptFile items; NULL if it has no inputs yet */
  GBytes *sample;      /* of the files in the new snapshot */
  InfStorePins *pins;  /* keeps those files in the store */

  InfJobContext *context;
  InfCopy *copy;          /* reports the progress, and can cancel */
  InfJob *job;            /* NULL for a new job */
  InfJobLimits limits;    /* of a retry */
  GPtrArray *old_matches; /* borrowed; see inf_file_choice_make() */
  GPtrArray *required;    /* only for a release; see inf_job_dependencies_list_required() */
  bool is_check;          /* the job will be held, and reads its files when it is released */
  bool is_draft;          /* see inf_job_reader_new_for_draft() */
} InfJobReader;

InfJobReader *inf_job_reader_new (InfJobContext *context, InfJobSpec *spec,
                                  InfJobFindings *findings, InfCopy *copy);
InfJobReader *inf_job_reader_new_for_retry (InfJobContext *context, InfJobStore *store, InfJob *job,
                                            const InfJobLimits *limits, InfCopy *copy,
                                            GError **error);
InfJobReader *inf_job_reader_new_for_release (InfJobContext *context, InfJobStore *store,
                                              InfJob *job, GError **error);
InfJobReader *inf_job_reader_new_for_draft (InfJobContext *context, InfJobStore *store, InfJob *job,
                                            GError **error);
void inf_job_reader_free (InfJobReader *self);

void inf_job_reader_read_async (InfJobReader *self, GAsyncReadyCallback callback,
                                gpointer user_data);
gboolean inf_job_reader_read_finish (GAsyncResult *result, GError **error);
gboolean inf_job_reader_save (const InfJobReader *self, InfJobStore *store, const InfJob *job,
                              GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobReader, inf_job_reader_free)
