#include "grid/submit/job/inf-job-private.h"

#include "common/inf-base32.h"

#include <string.h>

/* The field tables of jobs and runs, which give their stored forms and their lifetimes. */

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
  if (size_bytes % sizeof *ids != 0)
    return inf_field_reject (error, "must be a list of peer ids");
  return TRUE;
}

static void
clear_peers (const InfField *field, gpointer member)
{
  g_clear_pointer ((GPtrArray **)member, g_ptr_array_unref);
}

static const InfFieldType peers_type = { "ay", pack_peers, unpack_peers, clear_peers, init_peers };

static const InfField rebase_fields[] = {
  { "path", INF_STRING (InfRebase, path) },
  { "from", INF_RECORD (InfRebase, from, inf_object_type) },
  { "to", INF_RECORD (InfRebase, to, inf_object_type) },
  { "more-lines", INF_BOOLEAN (InfRebase, has_more_lines) },
};

const InfRecordType inf_rebase_type = { "rebase", INF_FIELDS (InfRebase, rebase_fields) };

static const InfField run_fields[] = {
  { "id", INF_FIXED_BYTES (InfRun, id) },
  { "state", INF_UINT32 (InfRun, state), .max = INF_JOB_N_STATES - 1 },
  { "attempt", INF_UINT32 (InfRun, attempt), .initial = 1 },
  { "steps", INF_MEMBER (InfRun, state_times, inf_field_fixed_bytes, TRUE) },
  { "error-code", INF_UINT32 (InfRun, error_code), .max = INF_N_ERRORS - 1 },
  { "cause", INF_CAUSE (InfRun, cause) },
  { "refusal-code", INF_UINT32 (InfRun, refusal_code), .max = INF_N_ERRORS - 1 },
  { "refusal", INF_CAUSE (InfRun, refusal) },
  { "software-retries", INF_UINT32 (InfRun, n_software_retries) },
  { "added", INF_STRV (InfRun, added) },
  { "lease-resources", INF_RECORD (InfRun, resources, inf_resource_use_type) },
  { "round", INF_UINT32 (InfRun, number) },
  { "hosts", INF_LIST (InfRun, hosts, inf_job_host_type) },
  { "phase", INF_UINT32 (InfRun, in_state.phase), .max = INF_JOB_PHASE_FINDING_SOFTWARE },
  { "top-up-us", INF_INT64 (InfRun, top_up_us) },
  { "funded-us", INF_INT64 (InfRun, funded_us) },
  { "missing", INF_STRV (InfRun, missing) },
  { "log-path", INF_STRING (InfRun, log.path), .flags = UNSET },
  { "log-start", INF_UINT64 (InfRun, log.start_bytes) },
  { "log-truncated", INF_BOOLEAN (InfRun, log.is_truncated) },
  { "limit-us", INF_INT64 (InfRun, limit_us), .max = INF_JOB_SPEC_MAX_TIME_US },
  { "refused", INF_BOOLEAN (InfRun, is_refused) },
  { "over-limit", INF_BOOLEAN (InfRun, is_over_limit) },
  { "outcome", INF_UINT32 (InfRun, outcome), .max = INF_JOB_OUTCOME_QUEUE },
  { "metered", INF_BOOLEAN (InfRun, is_metered) },
  { "failed-exit", INF_BOOLEAN (InfRun, has_failed_exit) },
  { "reclaimed", INF_BOOLEAN (InfRun, is_reclaimed) },
  { "unfit-host", INF_STRING (InfRun, unfit_host), .flags = UNSET },
  { "uses-retry", INF_BOOLEAN (InfRun, uses_retry) },
  { "newer-checkpoint", INF_BOOLEAN (InfRun, has_newer_checkpoint) },
  { "checkpoint-run-us", INF_INT64 (InfRun, checkpoint_run_us) },
  { "outdated-packages", INF_BOOLEAN (InfRun, has_outdated_packages) },
  { "exit-status", INF_INT32 (InfRun, program.exit_status), .initial = -1 },
  { "progress", INF_DOUBLE (InfRun, program.progress), .initial = -1 },
  { "progress-text", INF_STRING (InfRun, program.progress_text), .flags = UNSET },
  { "summary", INF_STRING (InfRun, program.summary), .flags = UNSET },
  { "answer", INF_STRING (InfRun, program.answer), .flags = UNSET },
  { "answer-label", INF_STRING (InfRun, program.answer_label), .flags = UNSET },
  { "number", INF_UINT32 (InfRun, batch.number) },
  { "positions", INF_BYTES (InfRun, batch.positions), .flags = UNSET },
  { "task-limit-us", INF_UINT64 (InfRun, batch.task_limit_us) },
  { "turn-us", INF_INT64 (InfRun, batch.expected_slice_us) },
  { "allowed", INF_UINT32 (InfRun, batch.n_allowed) },
  { "workflow", INF_RECORD (InfRun, program.workflow, inf_step_counts_type) },
  { "missed-paths", INF_STRV (InfRun, misses.paths) },
  { "missed-software", INF_STRV (InfRun, misses.software) },
  { "failed-early", INF_BOOLEAN (InfRun, has_failed_early) },
  { "suspension", INF_ENUM (InfRun, suspension.reason, inf_suspension_reason_names) },
  { "suspended-host", INF_UINT32 (InfRun, suspension.host_position) },
  { "suspended-us", INF_INT64 (InfRun, suspension.total_us) },
  { "worked-us", INF_INT64 (InfRun, suspension.worked_us) },
  { "reported-remedy", INF_ENUM (InfRun, misses.remedy, inf_remedy_names) },
  { "not-found", INF_STRV (InfRun, misses.not_found) },
  { "missed-hosts", INF_STRV (InfRun, misses.hosts) },
  { "tolerated-paths", INF_STRV (InfRun, misses.tolerated_paths) },
  { "notices", INF_NOTICES (InfRun, notices) },
  { "public-id", INF_FIXED_BYTES (InfRun, public_id), .flags = INF_FIELD_OPTIONAL },
  { "foreign", INF_BOOLEAN (InfRun, is_foreign), .flags = INF_FIELD_OPTIONAL },
  { "kept", INF_BOOLEAN (InfRun, is_kept), .flags = INF_FIELD_OPTIONAL },
  { "keeper", INF_FIXED_BYTES (InfRun, keeper), .flags = INF_FIELD_OPTIONAL },
  { "kept-checkpoint", INF_BYTES (InfRun, kept_checkpoint), .flags = UNSET | INF_FIELD_OPTIONAL },
  { "rebases", INF_LIST (InfRun, rebases, inf_rebase_type), .max = G_MAXINT32,
    .flags = INF_FIELD_OPTIONAL },
  { "prior", INF_UINT32 (InfRun, batch.n_prior), .flags = INF_FIELD_OPTIONAL },
};

static gboolean
check_run (gpointer record, GError **error)
{
  const InfRun *run = record;

  if ((run->in_state.phase == INF_JOB_PHASE_STOPPING && run->state != INF_JOB_COLLECTING)
      || (run->in_state.phase == INF_JOB_PHASE_FINDING_SOFTWARE && run->state != INF_JOB_SETTLING))
    return inf_field_reject (error, "'phase' does not match 'state'");
  return TRUE;
}

/* Sets the id of a new or decoded run, and the members that are not saved. */
void
inf_run_attach (InfRun *run, const InfJob *job, const guint8 id[INF_JOB_ID_SIZE_BYTES])
{
  static const guint8 unset[INF_JOB_ID_SIZE_BYTES];

  memmove (run->id, id, sizeof run->id);
  if (memcmp (run->public_id, unset, sizeof unset) == 0)
    memcpy (run->public_id, run->id, sizeof run->id);
  run->id_text = inf_base32_encode (run->id, sizeof run->id);
  run->job = job;
  run->deadline_us = G_MAXINT64;
}

static void
clear_run (gpointer record)
{
  InfRun *run = record;

  g_free (run->id_text);
  g_free (run->in_state.status);
  g_bytes_unref (run->batch.list);
  g_bytes_unref (run->batch.skipped);
}

const InfRecordType inf_run_type
    = { "run state", INF_FIELDS (InfRun, run_fields), .max_size_bytes = MAX_SIZE_BYTES,
        .check = check_run, .clear = clear_run };

static const InfField delivery_fields[] = {
  { "copied-to", INF_STRING (InfJobDelivery, copied_to), .flags = UNSET },
  { "lost-outputs", INF_BOOLEAN (InfJobDelivery, has_lost_outputs) },
  { "conflict", INF_BOOLEAN (InfJobDelivery, had_conflict) },
  { "notices", INF_NOTICES (InfJobDelivery, notices) },
  { "undelivered", INF_STRV (InfJobDelivery, undelivered) },
  { "withheld", INF_STRV (InfJobDelivery, withheld) },
  { "withholds-data", INF_BOOLEAN (InfJobDelivery, withholds_data) },
  { "has-outputs", INF_BOOLEAN (InfJobDelivery, has_outputs) },
  { "output-folders", INF_STRV (InfJobDelivery, output_folders) },
  { "output-folder-count", INF_UINT32 (InfJobDelivery, n_output_folders) },
  { "unsent-folders", INF_STRV (InfJobDelivery, unsent_folders) },
  { "copied-count", INF_UINT32 (InfJobDelivery, n_copied) },
  { "copied-bytes", INF_UINT64 (InfJobDelivery, copied_bytes) },
  { "offered-count", INF_UINT32 (InfJobDelivery, n_offered) },
  { "declined", INF_BOOLEAN (InfJobDelivery, is_declined) },
  { "accepted-folders", INF_STRV (InfJobDelivery, accepted_folders) },
  { "accepted-count", INF_UINT32 (InfJobDelivery, n_accepted) },
  { "accepted-bytes", INF_UINT64 (InfJobDelivery, accepted_bytes) },
  { "appended", INF_STRV (InfJobDelivery, appended) },
};

const InfRecordType inf_job_delivery_type
    = { "saved delivery", INF_FIELDS (InfJobDelivery, delivery_fields) };

static const InfField ending_fields[] = {
  { "run", INF_UINT32 (InfJobEnding, run_number) },
  { "run-us", INF_INT64 (InfJobEnding, run_us) },
  { "suspended-us", INF_INT64 (InfJobEnding, suspended_us) },
  { "failed-exit", INF_BOOLEAN (InfJobEnding, has_failed_exit) },
  { "over-limit", INF_BOOLEAN (InfJobEnding, is_over_limit) },
  { "exit-status", INF_INT32 (InfJobEnding, program.exit_status), .initial = -1 },
  { "progress", INF_DOUBLE (InfJobEnding, program.progress), .initial = -1 },
  { "progress-text", INF_STRING (InfJobEnding, program.progress_text), .flags = UNSET },
  { "workflow", INF_RECORD (InfJobEnding, program.workflow, inf_step_counts_type) },
  { "summary", INF_STRING (InfJobEnding, program.summary), .flags = UNSET },
  { "answer", INF_STRING (InfJobEnding, program.answer), .flags = UNSET },
  { "answer-label", INF_STRING (InfJobEnding, program.answer_label), .flags = UNSET },
};

const InfRecordType inf_job_ending_type
    = { "job ending", INF_FIELDS (InfJobEnding, ending_fields) };

/* inf-decode.c fills these by name from the records of earlier releases. */
static const InfField fields[] = {
  { "id", INF_FIXED_BYTES (InfJob, id) },
  { "name", INF_STRING (InfJob, name) },
  { "stage", INF_UINT32 (InfJob, stage), .max = INF_JOB_STAGE_ENDED },
  { "queued", INF_BOOLEAN (InfJob, is_queued) },
  { "attempt", INF_UINT32 (InfJob, attempt), .initial = 1 },
  { "refusals", INF_UINT32 (InfJob, retries.refusals) },
  { "avoids-submitter", INF_BOOLEAN (InfJob, avoids_submitter) },
  { "submitted-unix", INF_INT64 (InfJob, submitted_unix_us) },
  { "ended-unix", INF_INT64 (InfJob, ended_unix_us) },
  /* In this machine's byte order, because a stored job is never sent. */
  { "steps", INF_MEMBER (InfJob, state_times, inf_field_fixed_bytes, TRUE) },
  { "past-hosts", INF_LIST (InfJob, past_hosts, inf_job_host_type) },
  { "excluded", INF_MEMBER (InfJob, retries.excluded, peers_type,
                            INF_IS (InfJob, retries.excluded, GPtrArray *)) },
  { "error-code", INF_UINT32 (InfJob, error_code), .max = INF_N_ERRORS - 1 },
  { "cause", INF_CAUSE (InfJob, cause) },
  { "problem-code", INF_UINT32 (InfJob, retries.setback_code), .max = INF_N_ERRORS - 1 },
  { "problem", INF_CAUSE (InfJob, retries.setback) },
  { "runs", INF_UINT32 (InfJob, n_runs) },
  { "ending", INF_RECORD (InfJob, ending, inf_job_ending_type) },
  { "notices", INF_NOTICES (InfJob, notices) },
  { "misses", INF_RECORD (InfJob, misses, inf_misses_type) },
  { "log-path", INF_STRING (InfJob, log.path), .flags = UNSET },
  { "log-start", INF_UINT64 (InfJob, log.start_bytes) },
  { "log-truncated", INF_BOOLEAN (InfJob, log.is_truncated) },
  { "max-cost", INF_UINT64 (InfJob, max_cost_ucredits), .max = G_MAXINT64 },
  { "checkpoint-unix", INF_INT64 (InfJob, checkpoint_unix_us) },
  { "kept-us", INF_INT64 (InfJob, kept_us), .max = INF_JOB_SPEC_MAX_TIME_US },
  { "failures", INF_UINT32 (InfJob, retries.n_failures) },
  { "software-retries", INF_UINT32 (InfJob, n_software_retries) },
  { "added", INF_STRV (InfJob, added) },
  { "save-error", INF_STRING (InfJob, save_error), .flags = UNSET },
  { "held", INF_BOOLEAN (InfJob, awaits_release) },
  { "array", INF_RECORD (InfJob, tasks.counts, inf_array_view_type) },
  { "batches", INF_UINT32 (InfJob, tasks.n_batches) },
  { "merged-outputs", INF_UINT32 (InfJob, n_merged_outputs) },
  { "parallel", INF_BOOLEAN (InfJob, tasks.is_parallel) },
  { "uses-mpi", INF_BOOLEAN (InfJob, uses_mpi) },
  { "resources", INF_RECORD (InfJob, resources, inf_resource_use_type) },
  { "task-hosts", INF_LIST (InfJob, tasks.hosts, inf_job_host_type) },
  { "outcome", INF_UINT32 (InfJob, outcome), .max = INF_JOB_OUTCOME_QUEUE },
  { "delivery", INF_RECORD (InfJob, delivery, inf_job_delivery_type) },
  { "dropped-hosts", INF_STRV (InfJob, retries.dropped) },
  { "read-stdin", INF_BOOLEAN (InfJob, has_read_stdin) },
  { "earlier-us", INF_INT64 (InfJob, earlier_us), .max = INF_JOB_SPEC_MAX_TIME_US },
  { "steps-summary", INF_RECORD (InfJob, tasks.steps, inf_array_view_type) },
  { "old-result", INF_BOOLEAN (InfJob, has_old_result) },
  { "restart-cause", INF_CAUSE (InfJob, retries.restart) },
  { "adopted-leases", INF_BYTES (InfJob, adopted_leases), .flags = UNSET | INF_FIELD_OPTIONAL },
  { "salvaged", INF_BOOLEAN (InfJob, is_salvaged), .flags = INF_FIELD_OPTIONAL },
};

static gboolean
check_job (gpointer record, GError **error)
{
  const InfJob *job = record;

  if (job->n_software_retries == 0 || job->tasks.n_batches > 0
      || job->n_software_retries < job->attempt)
    return TRUE;
  return inf_field_reject (error, "'software-retries' must be less than 'attempt'");
}

/* Completes a new or decoded job. */
void
inf_job_init_unsaved (InfJob *job, const InfJobSpec *spec)
{
  job->id_text = inf_base32_encode (job->id, sizeof job->id);
  job->spec = inf_job_spec_ref (spec);
  job->findings = inf_job_findings_new ();
  job->deadline_us = G_MAXINT64;
  job->runs = inf_record_list_new ();
  job->ended_runs = inf_record_list_new ();
  job->retries.busy_hosts = g_ptr_array_new_with_free_func (g_free);
}

static void
clear_unsaved (gpointer record)
{
  InfJob *job = record;

  g_free (job->id_text);
  g_free (job->blocked_reason);
  g_clear_pointer (&job->runs, g_ptr_array_unref);
  g_clear_pointer (&job->ended_runs, g_ptr_array_unref);
  inf_job_spec_unref (job->spec);
  inf_job_findings_unref (job->findings);
  g_clear_pointer (&job->retries.busy_hosts, g_ptr_array_unref);
}

const InfRecordType inf_job_type
    = { "job state", INF_FIELDS (InfJob, fields), .max_size_bytes = MAX_SIZE_BYTES,
        .check = check_job, .clear = clear_unsaved };
