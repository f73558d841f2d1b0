#include "grid/submit/job/inf-job-private.h"

#include "common/inf-wire.h"
#include "common/record/inf-message.h"

#include <string.h>

/* Decodes stored jobs and runs, also those of earlier releases. Until 0.11.0, a job's record
 * included its last run, or the sums of its batches. Until 0.12.0, it had English text in place of
 * notices. Each other old field goes to the current fields of the same name. */

typedef struct
{
  const char *name;
  const char *fields;
} OldFormat;

/* Release 0.9.0 had one record for jobs and runs. Its nested "run" and "batch" are in line here. */
#define FLAT_RUN_INDEX 19
#define FLAT_BATCH_INDEX 40
static const OldFormat flat_format = {
  "job record",
  "id name state attempt round refusals avoids-submitter submitted-unix ended-unix steps "
  "hosts past-hosts excluded error-code cause reason problem-code problem phase outcome "
  "metered failed-exit uses-retry newer-checkpoint checkpoint-run-us outdated-packages "
  "exit-status progress progress-text summary answer answer-label checkpoint-warning notice "
  "max-cost top-up-us log-path log-start funded-us checkpoint-unix kept-us failures "
  "earlier-results software-retries missing added save-error copied-to lost-outputs "
  "export-notice export-errors undelivered withheld held array-id array-name number positions "
  "task-limit-us turn-us allowed array batches merged-outputs parallel log-truncated "
  "uses-mpi resources task-reasons conflict withholds-data",
};

/* Releases 0.10.0 and 0.11.0. */
static const OldFormat nested_format = {
  "saved job",
  "id name state attempt refusals avoids-submitter submitted-unix ended-unix steps past-hosts "
  "excluded error-code cause reason problem-code problem run max-cost checkpoint-unix kept-us "
  "dropped failures earlier-results software-retries added save-error held array batches "
  "merged-outputs parallel uses-mpi resources task-reasons outcome delivery reopened-round "
  "dropped-hosts read-stdin earlier-us steps-summary",
};

/* Release 0.12.0. */
static const OldFormat separate_format = {
  "stored job",
  "id name stage queued attempt refusals avoids-submitter submitted-unix ended-unix steps "
  "past-hosts excluded error-code cause reason problem-code problem runs ending notices log-path "
  "log-start log-truncated max-cost checkpoint-unix kept-us failures software-retries added "
  "save-error held array batches merged-outputs parallel uses-mpi resources task-hosts outcome "
  "delivery dropped-hosts read-stdin earlier-us steps-summary old-result restart-cause",
};

/* Releases 0.10.0 to 0.12.0. The earlier ones have fewer fields. */
static const OldFormat run_format = {
  "saved run",
  "id state attempt steps error-code cause refusal-code refusal software-retries added "
  "lease-resources round hosts phase top-up-us funded-us missing log-path log-start log-truncated "
  "limit-us refused over-limit outcome metered failed-exit reclaimed unfit-host uses-retry "
  "newer-checkpoint checkpoint-run-us outdated-packages exit-status progress progress-text summary "
  "answer answer-label checkpoint-warning notice number positions task-limit-us turn-us allowed "
  "workflow missed-paths missed-software failed-early suspension suspended-host suspended-us "
  "worked-us reported-remedy not-found",
};

/* The records within those. */
static const char delivery_fields[]
    = "copied-to lost-outputs conflict export-notice export-errors undelivered withheld "
      "withholds-data has-outputs output-folders output-folder-count unsent-folders";
static const char ending_fields[]
    = "run run-us suspended-us failed-exit over-limit exit-status progress progress-text workflow "
      "summary answer answer-label checkpoint-warning";
static const char misses_fields[] = "notice missed-paths missed-software remedy not-found";

/* The fields that become notices. */
static const struct
{
  const char *name;
  InfTopic topic;
  InfSeverity severity;
} text_fields[] = {
  { "notice", INF_TOPIC_OUTCOME, INF_SEVERITY_WARNING },
  { "checkpoint-warning", INF_TOPIC_CHECKPOINT, INF_SEVERITY_WARNING },
  { "export-notice", INF_TOPIC_OUTCOME, INF_SEVERITY_WARNING },
  { "export-errors", INF_TOPIC_OUTCOME, INF_SEVERITY_ERROR },
};

/* The fields of an old record that a job no longer has. */
typedef struct
{
  InfJobState state;
  guint n_earlier_results;
} OldFields;

static const InfField old_fields[] = {
  { "state", INF_UINT32 (OldFields, state), .max = INF_JOB_N_STATES - 1 },
  { "earlier-results", INF_UINT32 (OldFields, n_earlier_results) },
};

static const InfRecordType old_fields_type
    = { "old job fields", INF_FIELDS (OldFields, old_fields) };

typedef struct
{
  const OldFormat *format;
  char **next_name;
  InfJob *job;
  InfRun *run;
  OldFields old;
} Reader;

static gboolean
set_by_name (const InfRecordType *type, gpointer record, const char *name, GVariant *value)
{
  const InfField *field = inf_record_find_field (type, name);

  return !field || inf_field_set (field, record, value, NULL);
}

/* Like set_by_name(), but a field with English text is added to @notices. */
static gboolean
convert_field (const InfRecordType *type, gpointer record, GPtrArray *notices, const char *name,
               GVariant *value)
{
  for (guint i = 0; i < G_N_ELEMENTS (text_fields); i++)
    if (g_str_equal (name, text_fields[i].name)
        && g_variant_is_of_type (value, G_VARIANT_TYPE_STRING))
      inf_notices_add_stored_text (notices, g_variant_get_string (value, NULL),
                                   text_fields[i].topic, text_fields[i].severity);
  return set_by_name (type, record, name, value);
}

/* Reads a @tuple with the given @fields into one @record. */
static gboolean
convert_tuple (const InfRecordType *type, gpointer record, GPtrArray *notices, const char *fields,
               GVariant *tuple)
{
  g_auto (GStrv) names = g_strsplit (fields, " ", -1);

  if (!g_variant_is_of_type (tuple, G_VARIANT_TYPE_TUPLE))
    return FALSE;
  for (gsize i = 0; names[i] && i < g_variant_n_children (tuple); i++)
    {
      g_autoptr (GVariant) value = g_variant_get_child_value (tuple, i);

      if (!convert_field (type, record, notices, names[i], value))
        return FALSE;
    }
  return !type->check || type->check (record, NULL);
}

/* An earlier release may have stored a reason without a known cause. It follows the cause. */
static gboolean
convert_reason (InfJob *job, GVariant *reason)
{
  if (!g_variant_is_of_type (reason, G_VARIANT_TYPE_STRING))
    return FALSE;
  const char *text = g_variant_get_string (reason, NULL);
  if (!job->cause && *text)
    job->cause = inf_cause_copy (&(InfCause){ INF_CAUSE_STORED_TEXT, .text = text });
  return TRUE;
}

static gboolean
read_field (Reader *self, const char *name, GVariant *value)
{
  InfJob *job = self->job;
  InfRun *run = self->run;
  InfJobDelivery *delivery = &job->delivery;

  if (g_str_equal (name, "run"))
    return convert_tuple (&inf_run_type, run, run->notices, run_format.fields, value);
  if (g_str_equal (name, "delivery"))
    return convert_tuple (&inf_job_delivery_type, delivery, delivery->notices, delivery_fields,
                          value);
  if (g_str_equal (name, "ending"))
    return convert_tuple (&inf_job_ending_type, &job->ending, job->notices, ending_fields, value);
  if (g_str_equal (name, "notices"))
    return convert_tuple (&inf_misses_type, &job->misses, job->notices, misses_fields, value);
  if (g_str_equal (name, "reason"))
    return convert_reason (job, value);

  if (!set_by_name (&inf_job_type, job, name, value)
      || !set_by_name (&old_fields_type, &self->old, name, value))
    return FALSE;
  if (self->format != &flat_format)
    return TRUE;
  GPtrArray *notices = g_str_has_prefix (name, "export-") ? delivery->notices : run->notices;
  return set_by_name (&inf_job_delivery_type, delivery, name, value)
         && convert_field (&inf_run_type, run, notices, name, value);
}

static gboolean
read_tuple (Reader *self, GVariant *tuple)
{
  gboolean ok = g_variant_is_of_type (tuple, G_VARIANT_TYPE_TUPLE);

  for (gsize i = 0; ok && *self->next_name && i < g_variant_n_children (tuple); i++)
    {
      g_autoptr (GVariant) value = g_variant_get_child_value (tuple, i);

      if (self->format == &flat_format && (i == FLAT_RUN_INDEX || i == FLAT_BATCH_INDEX))
        ok = read_tuple (self, value);
      else
        ok = read_field (self, *self->next_name++, value);
    }
  return ok;
}

static gboolean
has_format (GBytes *bytes, const OldFormat *format)
{
  return inf_message_has_type (&(InfRecordType){ format->name }, bytes);
}

/* Returns: (transfer full) (nullable): the fields of @bytes, which have @format */
static GVariant *
read_body (GBytes *bytes, const OldFormat *format)
{
  gsize size_bytes;
  const char *data = g_bytes_get_data (bytes, &size_bytes);
  const char *end = data + size_bytes;
  const char *type = data + strlen (format->name) + 1;
  const char *nul = memchr (type, '\0', end - type);

  if (!nul || !g_variant_type_string_is_valid (type)
      || !g_variant_type_is_definite (G_VARIANT_TYPE (type)))
    return NULL;
  return inf_wire_read_variant (G_VARIANT_TYPE (type), nul + 1, end - nul - 1);
}

/* Returns: whether @bytes, which have the reader's format, are valid */
static gboolean
read_record (Reader *self, GBytes *bytes)
{
  g_autoptr (GVariant) body = read_body (bytes, self->format);
  g_auto (GStrv) names = g_strsplit (self->format->fields, " ", -1);

  self->next_name = names;
  if (!body || !read_tuple (self, body))
    return FALSE;
  /* All releases saved the fields up to this one. */
  return !g_strv_contains ((const char *const *)self->next_name, "parallel")
         && inf_run_type.check (self->run, NULL);
}

static void
convert_state (InfJob *job, InfJobState state)
{
  gboolean is_unsaved = job->save_error && job->outcome == INF_JOB_OUTCOME_DONE;

  if (state <= INF_JOB_PLANNING)
    job->stage = job->awaits_release ? INF_JOB_STAGE_HELD : INF_JOB_STAGE_WAITING;
  else if (state < INF_JOB_SAVING)
    job->stage = INF_JOB_STAGE_ACTIVE;
  else
    job->stage = state == INF_JOB_SAVING ? INF_JOB_STAGE_SAVING : INF_JOB_STAGE_ENDED;
  job->is_queued = job->stage == INF_JOB_STAGE_WAITING && state == INF_JOB_QUEUED;

  if (state == INF_JOB_DONE)
    job->outcome = INF_JOB_OUTCOME_DONE;
  else if (state == INF_JOB_CANCELLED)
    job->outcome = INF_JOB_OUTCOME_CANCELLED;
  else if (state == INF_JOB_FAILED && !is_unsaved)
    job->outcome = INF_JOB_OUTCOME_FAILED;
}

/* Copies the data of the old record's @run to @job. */
static void
convert_run (InfJob *job, InfRun *run)
{
  inf_run_attach (run, job, job->id);
  job->n_runs = run->number;
  inf_set_string (&job->log.path, g_strdup (run->log.path));
  job->log.start_bytes = run->log.start_bytes;
  job->log.is_truncated = run->log.is_truncated;
  if (job->stage == INF_JOB_STAGE_ACTIVE && !inf_job_is_array (job))
    {
      run->limit_us = run->limit_us ?: inf_job_get_time_left_us (job);
      job->outcome = INF_JOB_OUTCOME_NONE;
      if (inf_run_is_active (run))
        g_ptr_array_add (job->runs, inf_record_ref (run));
      return;
    }

  if (!inf_job_is_array (job))
    inf_job_take_cost (job, run);
  /* The old run's notice already lists the missing bills. */
  g_ptr_array_set_size (job->notices, 0);
  inf_job_take_ending (job, run);
  if (!inf_job_is_array (job))
    return;
  job->ending.run_number = 0;
  for (guint i = 0; i < run->hosts->len; i++)
    g_ptr_array_add (job->tasks.hosts, inf_record_ref (run->hosts->pdata[i]));
}

/* Earlier releases did not record which folders got outputs. */
static void
convert_delivery (InfJobDelivery *delivery)
{
  char *folders[] = { delivery->copied_to, NULL };

  delivery->has_outputs = TRUE;
  inf_set_strv (&delivery->output_folders, g_strdupv (folders));
  delivery->n_output_folders = g_strv_length (folders);
}

static InfJob *
decode_old_job (GBytes *bytes, const OldFormat *format, const InfJobSpec *spec)
{
  g_autoptr (InfJob) job = inf_record_new (&inf_job_type);
  g_autoptr (InfRun) run = inf_record_new (&inf_run_type);
  Reader reader = { .format = format, .job = job, .run = run };

  if (!read_record (&reader, bytes))
    return NULL;
  inf_job_init_unsaved (job, spec);
  if (format == &separate_format)
    return inf_job_type.check (job, NULL) ? g_steal_pointer (&job) : NULL;
  convert_state (job, reader.old.state);
  convert_run (job, run);
  convert_delivery (&job->delivery);
  job->has_old_result
      = inf_job_is_finished (job) || reader.old.n_earlier_results > 0 || job->tasks.n_batches > 0;
  return g_steal_pointer (&job);
}

/**
 * inf_job_decode:
 * @bytes: untrusted; a message of the type inf_job_type, or of an earlier release
 * @error: #INF_ERROR_CORRUPT
 *
 * Returns: (transfer full) (nullable): the job, without the runs that are stored by themselves.
 *   Send %INF_JOB_EVENT_RESTARTED to resume an unfinished one
 */
InfJob *
inf_job_decode (GBytes *bytes, const InfJobSpec *spec, GError **error)
{
  g_autoptr (GError) problem = NULL;
  InfJob *job;

  if (has_format (bytes, &flat_format))
    job = decode_old_job (bytes, &flat_format, spec);
  else if (has_format (bytes, &nested_format))
    job = decode_old_job (bytes, &nested_format, spec);
  else if (has_format (bytes, &separate_format))
    job = decode_old_job (bytes, &separate_format, spec);
  else
    {
      job = inf_message_decode (&inf_job_type, bytes, &problem);
      if (job)
        inf_job_init_unsaved (job, spec);
    }
  if (!job)
    inf_error_set (error, INF_ERROR_CORRUPT, "the job record is corrupt: %s",
                   problem ? problem->message : "cannot read the format of an earlier release");
  return job;
}

static InfRun *
decode_flat_run (GBytes *bytes)
{
  g_autoptr (InfJob) unused = inf_record_new (&inf_job_type);
  g_autoptr (InfRun) run = inf_record_new (&inf_run_type);
  Reader reader = { .format = &flat_format, .job = unused, .run = run };

  if (!read_record (&reader, bytes))
    return NULL;
  run->limit_us = run->funded_us;
  return g_steal_pointer (&run);
}

static InfRun *
decode_any_run (GBytes *bytes)
{
  if (has_format (bytes, &flat_format))
    return decode_flat_run (bytes);
  if (!has_format (bytes, &run_format))
    return inf_message_decode (&inf_run_type, bytes, NULL);

  g_autoptr (GVariant) body = read_body (bytes, &run_format);
  g_autoptr (InfRun) run = inf_record_new (&inf_run_type);
  if (!body || !convert_tuple (&inf_run_type, run, run->notices, run_format.fields, body))
    return NULL;
  return g_steal_pointer (&run);
}

/* Returns: (transfer full) (nullable): a run of @job, unless @bytes are corrupt */
InfRun *
inf_run_decode (GBytes *bytes, const InfJob *job)
{
  g_autoptr (InfRun) run = decode_any_run (bytes);

  if (!run || inf_run_is_batch (run) != inf_job_is_array (job)
      || (inf_run_is_batch (run) && !run->batch.positions))
    return NULL;
  inf_run_attach (run, job, run->id);
  return g_steal_pointer (&run);
}
