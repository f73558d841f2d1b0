#include "grid/submit/job/inf-job-private.h"

#include "common/inf-base32.h"
#include "common/record/inf-message.h"

#include <string.h>

/* The field table of a job, which gives its stored form and its lifetime. */

#define MAX_SIZE_BYTES (64 * 1024 * 1024)
#define UNSET INF_FIELD_NULLABLE

/* An array of #InfPeerId is stored as their concatenation. */
static GVariant *
pack_peers (const InfField *field, gconstpointer member)
{
  const GPtrArray *peers = *(GPtrArray *const *)member;
  g_autoptr (GByteArray) ids = g_byte_array_new ();

  for (guint i = 0; i < peers->len; i++)
    g_byte_array_append (ids, peers->pdata[i], sizeof (InfPeerId));
  return g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, ids->data, ids->len, 1);
}

static void
init_peers (const InfField *field, gpointer member)
{
  *(GPtrArray **)member = g_ptr_array_new_with_free_func (g_free);
}

static gboolean
unpack_peers (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  gsize size_bytes;
  const InfPeerId *ids = g_variant_get_fixed_array (value, &size_bytes, 1);

  init_peers (field, member);
  for (gsize i = 0; i < size_bytes / sizeof *ids; i++)
    g_ptr_array_add (*(GPtrArray **)member, inf_peer_id_copy (&ids[i]));
  return size_bytes % sizeof *ids == 0 || inf_field_reject (error, "must be a list of peer ids");
}

static void
clear_peers (const InfField *field, gpointer member)
{
  g_clear_pointer ((GPtrArray **)member, g_ptr_array_unref);
}

static const InfFieldType peers_type = { "ay", pack_peers, unpack_peers, clear_peers, init_peers };

static const InfField run_fields[] = {
  { "outcome", INF_UINT32 (InfJobRun, outcome), .max = INF_JOB_OUTCOME_QUEUE },
  { "metered", INF_BOOLEAN (InfJobRun, is_metered) },
  { "failed-exit", INF_BOOLEAN (InfJobRun, has_failed_exit) },
  { "uses-retry", INF_BOOLEAN (InfJobRun, uses_retry) },
  { "newer-checkpoint", INF_BOOLEAN (InfJobRun, has_newer_checkpoint) },
  { "checkpoint-run-us", INF_INT64 (InfJobRun, checkpoint_run_us) },
  { "outdated-packages", INF_BOOLEAN (InfJobRun, has_outdated_packages) },
  { "exit-status", INF_INT32 (InfJobRun, exit_status), .initial = -1 },
  { "progress", INF_DOUBLE (InfJobRun, progress), .initial = -1 },
  { "progress-text", INF_STRING (InfJobRun, progress_text), .flags = UNSET },
  { "summary", INF_STRING (InfJobRun, summary), .flags = UNSET },
  { "answer", INF_STRING (InfJobRun, answer), .flags = UNSET },
  { "answer-label", INF_STRING (InfJobRun, answer_label), .flags = UNSET },
  { "checkpoint-warning", INF_STRING (InfJobRun, checkpoint_warning), .flags = UNSET },
  { "notice", INF_STRING (InfJobRun, notice), .flags = UNSET },
};

const InfRecordType inf_job_run_type = { "job run", INF_FIELDS (InfJobRun, run_fields) };

static const InfField batch_fields[] = {
  { "array-id", INF_STRING (InfJobBatch, array_id), .flags = UNSET },
  { "array-name", INF_STRING (InfJobBatch, array_name), .flags = UNSET },
  { "number", INF_UINT32 (InfJobBatch, number) },
  { "positions", INF_BYTES (InfJobBatch, positions), .flags = UNSET },
  { "task-limit-us", INF_UINT64 (InfJobBatch, task_limit_us) },
  { "turn-us", INF_INT64 (InfJobBatch, turn_us) },
  { "allowed", INF_UINT32 (InfJobBatch, n_allowed) },
};

static const InfRecordType batch_type = { "batch", INF_FIELDS (InfJobBatch, batch_fields) };

static const InfField fields[] = {
  { "id", INF_FIXED_BYTES (InfJob, id) },
  { "name", INF_STRING (InfJob, name) },
  { "state", INF_UINT32 (InfJob, state), .max = INF_JOB_N_STATES - 1 },
  { "attempt", INF_UINT32 (InfJob, attempt), .initial = 1 },
  { "round", INF_UINT32 (InfJob, round) },
  { "refusals", INF_UINT32 (InfJob, refusals) },
  { "avoids-submitter", INF_BOOLEAN (InfJob, avoids_submitter) },
  { "submitted-unix", INF_INT64 (InfJob, submitted_unix_us) },
  { "ended-unix", INF_INT64 (InfJob, ended_unix_us) },
  /* In this machine's byte order, because a stored job is never sent. */
  { "steps", INF_MEMBER (InfJob, steps, inf_field_fixed_bytes, TRUE) },
  { "hosts", INF_LIST (InfJob, hosts, inf_job_host_type) },
  { "past-hosts", INF_LIST (InfJob, past_hosts, inf_job_host_type) },
  { "excluded", INF_MEMBER (InfJob, excluded, peers_type, INF_IS (InfJob, excluded, GPtrArray *)) },
  { "error-code", INF_UINT32 (InfJob, error_code), .max = INF_N_ERRORS - 1 },
  { "cause", INF_CAUSE (InfJob, cause) },
  { "reason", INF_STRING (InfJob, reason), .flags = UNSET },
  { "problem-code", INF_UINT32 (InfJob, problem_code), .max = INF_N_ERRORS - 1 },
  { "problem", INF_CAUSE (InfJob, problem) },
  { "phase", INF_UINT32 (InfJob, in_state.phase), .max = INF_JOB_PHASE_FINDING_SOFTWARE },
  { "run", INF_RECORD (InfJob, run, inf_job_run_type) },
  { "max-cost", INF_UINT64 (InfJob, max_cost_ucredits), .max = G_MAXINT64 },
  { "top-up-us", INF_INT64 (InfJob, top_up_us) },
  { "log-path", INF_STRING (InfJob, log_path), .flags = UNSET },
  { "log-start", INF_UINT64 (InfJob, log_start_bytes) },
  { "funded-us", INF_INT64 (InfJob, funded_us) },
  { "checkpoint-unix", INF_INT64 (InfJob, checkpoint_unix_us) },
  { "kept-us", INF_INT64 (InfJob, kept_us), .max = INF_JOB_SPEC_MAX_TIME_US },
  { "failures", INF_UINT32 (InfJob, n_failures) },
  { "earlier-results", INF_UINT32 (InfJob, n_earlier_results) },
  { "software-retries", INF_UINT32 (InfJob, n_software_retries) },
  { "missing", INF_STRV (InfJob, missing) },
  { "added", INF_STRV (InfJob, added) },
  { "save-error", INF_STRING (InfJob, save_error), .flags = UNSET },
  { "copied-to", INF_STRING (InfJob, copied_to), .flags = UNSET },
  { "lost-outputs", INF_BOOLEAN (InfJob, has_lost_outputs) },
  { "export-notice", INF_STRING (InfJob, export_notice), .flags = UNSET },
  { "export-errors", INF_STRING (InfJob, export_errors), .flags = UNSET },
  { "undelivered", INF_STRV (InfJob, undelivered) },
  { "withheld", INF_STRV (InfJob, withheld) },
  { "held", INF_BOOLEAN (InfJob, is_held) },
  { "batch", INF_RECORD (InfJob, batch, batch_type) },
  { "array", INF_RECORD (InfJob, array, inf_array_view_type) },
  { "batches", INF_UINT32 (InfJob, n_batches) },
  { "merged-outputs", INF_UINT32 (InfJob, n_merged_outputs) },
  { "parallel", INF_BOOLEAN (InfJob, is_parallel) },
  { "log-truncated", INF_BOOLEAN (InfJob, is_log_truncated), .flags = INF_FIELD_OPTIONAL },
  { "uses-mpi", INF_BOOLEAN (InfJob, uses_mpi), .flags = INF_FIELD_OPTIONAL },
  { "resources", INF_RECORD (InfJob, resources, inf_resource_use_type),
    .flags = INF_FIELD_OPTIONAL },
  { "task-reasons", INF_STRV (InfJob, task_reasons), .flags = INF_FIELD_OPTIONAL },
  { "conflict", INF_BOOLEAN (InfJob, had_conflict), .flags = INF_FIELD_OPTIONAL },
  { "withholds-data", INF_BOOLEAN (InfJob, withholds_data), .flags = INF_FIELD_OPTIONAL },
};

static gboolean
check_job (gpointer record, GError **error)
{
  const InfJob *job = record;

  if ((job->in_state.phase == INF_JOB_PHASE_STOPPING && job->state != INF_JOB_COLLECTING)
      || (job->in_state.phase == INF_JOB_PHASE_FINDING_SOFTWARE && job->state != INF_JOB_SETTLING))
    return inf_field_reject (error, "'phase' does not match 'state'");
  return job->n_software_retries == 0 || job->n_batches > 0
         || job->n_software_retries < job->attempt
         || inf_field_reject (error, "'software-retries' must be less than 'attempt'");
}

static void
init_unsaved (InfJob *job, InfJobSpec *spec)
{
  job->id_text = inf_base32_encode (job->id, sizeof job->id);
  job->spec = inf_record_ref (spec);
  job->deadline_us = G_MAXINT64;
  job->busy_hosts = g_ptr_array_new_with_free_func (g_free);
}

static void
clear_unsaved (gpointer record)
{
  InfJob *job = record;

  g_free (job->id_text);
  inf_record_unref (job->spec);
  g_clear_pointer (&job->busy_hosts, g_ptr_array_unref);
  g_free (job->in_state.status);
  g_bytes_unref (job->batch.list);
  g_bytes_unref (job->batch.skipped);
}

const InfRecordType inf_job_type
    = { "job record", INF_FIELDS (InfJob, fields), .max_size_bytes = MAX_SIZE_BYTES,
        .check = check_job, .clear = clear_unsaved };

InfJob *
inf_job_alloc (const guint8 id[INF_JOB_ID_SIZE_BYTES], const char *name, InfJobSpec *spec)
{
  InfJob *job = inf_record_new (&inf_job_type);

  memcpy (job->id, id, sizeof job->id);
  inf_set_string (&job->name, g_strdup (name));
  init_unsaved (job, spec);
  return job;
}

/**
 * inf_job_decode:
 * @bytes: untrusted; a message of the type inf_job_type
 * @error: #INF_ERROR_CORRUPT
 *
 * Returns: (transfer full) (nullable): the job. Send %INF_JOB_EVENT_RESTARTED to resume an
 *   unfinished one
 */
InfJob *
inf_job_decode (GBytes *bytes, InfJobSpec *spec, GError **error)
{
  g_autoptr (GError) problem = NULL;
  InfJob *job = inf_message_decode (&inf_job_type, bytes, &problem);

  if (job)
    init_unsaved (job, spec);
  else
    g_set_error (error, INF_ERROR, INF_ERROR_CORRUPT, "the job record is corrupt: %s",
                 problem->message);
  return job;
}
