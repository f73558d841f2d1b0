#include "grid/job/inf-job-private.h"

#include "common/inf-base32.h"
#include "common/inf-wire.h"
#include "common/inf-sanitize.h"

#include <string.h>

/* The accessors and the serialization of a job. The state machine is in inf-job.c. */

#define SHORT_ID_LENGTH 8
#define MAX_SAVE_ERROR_BYTES 500

InfJob *
inf_job_alloc (const guint8 id[INF_JOB_ID_SIZE_BYTES], const char *name, InfJobSpec *spec)
{
  InfJob *job = g_new0 (InfJob, 1);

  g_atomic_ref_count_init (&job->ref_count);
  memcpy (job->id, id, sizeof job->id);
  job->id_text = inf_base32_encode (job->id, sizeof job->id);
  job->name = g_strdup (name);
  job->spec = inf_job_spec_ref (spec);
  job->attempt = 1;
  job->missing = g_new0 (char *, 1);
  job->added = g_new0 (char *, 1);
  job->exit_status = -1;
  job->progress = -1;
  job->deadline_us = G_MAXINT64;
  job->hosts = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_job_host_unref);
  job->past_hosts = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_job_host_unref);
  job->excluded = g_ptr_array_new_with_free_func (g_free);
  job->decliners = g_ptr_array_new_with_free_func (g_free);
  return job;
}

InfJob *
inf_job_ref (InfJob *job)
{
  g_atomic_ref_count_inc (&job->ref_count);
  return job;
}

void
inf_job_unref (InfJob *job)
{
  if (!job || !g_atomic_ref_count_dec (&job->ref_count))
    return;
  g_free (job->id_text);
  g_free (job->name);
  inf_job_spec_unref (job->spec);
  g_ptr_array_unref (job->hosts);
  g_ptr_array_unref (job->past_hosts);
  g_ptr_array_unref (job->excluded);
  g_ptr_array_unref (job->decliners);
  g_strfreev (job->missing);
  g_strfreev (job->added);
  g_free (job->reason);
  g_free (job->save_error);
  inf_record_unref (job->cause);
  inf_record_unref (job->problem);
  g_free (job->progress_text);
  g_free (job->step_status);
  g_free (job->summary);
  g_free (job->answer);
  g_free (job->answer_label);
  g_free (job->log_path);
  g_free (job->copied_to);
  g_free (job->notice);
  g_free (job);
}

/**
 * inf_job_dup_short_id:
 *
 * Returns: (transfer full): the abbreviated id that is shown to users
 */
char *
inf_job_dup_short_id (const InfJob *job)
{
  return g_strndup (job->id_text, SHORT_ID_LENGTH);
}

gboolean
inf_job_is_finished (const InfJob *job)
{
  return job->state >= INF_JOB_DONE;
}

/**
 * inf_job_get_end_state:
 * @job: a job that is saving its result or has finished
 *
 * Returns: done, cancelled or failed, according to how the run ended. An error while saving the
 *   result does not affect this value
 */
InfJobState
inf_job_get_end_state (const InfJob *job)
{
  switch (job->outcome)
    {
    case INF_JOB_OUTCOME_DONE:
      return INF_JOB_DONE;
    case INF_JOB_OUTCOME_CANCELLED:
      return INF_JOB_CANCELLED;
    default:
      return INF_JOB_FAILED;
    }
}

void
inf_job_set_save_error (InfJob *job, const char *text)
{
  char *copy = text ? inf_sanitize_line (text, -1, MAX_SAVE_ERROR_BYTES) : NULL;

  g_free (job->save_error);
  job->save_error = copy;
}

/**
 * inf_job_shift_times:
 * @step_us: how far the system's wall clock has jumped; negative if backward
 *
 * Shifts all timestamps of the job by @step_us, so that the durations computed from them stay
 * correct.
 */
void
inf_job_shift_times (InfJob *job, gint64 step_us)
{
  job->submitted_unix_us += step_us;
  if (job->ended_unix_us != 0)
    job->ended_unix_us += step_us;
  for (guint i = 0; i < INF_JOB_N_STEPS; i++)
    {
      if (job->steps[i].began_unix_us != 0)
        job->steps[i].began_unix_us += step_us;
      if (job->steps[i].ended_unix_us != 0)
        job->steps[i].ended_unix_us += step_us;
    }
}

/**
 * inf_job_list_last_hosts:
 *
 * Returns: (transfer container) (element-type InfJobHost): the current hosts, or those of the
 *   previous attempt if the current attempt has none
 */
GPtrArray *
inf_job_list_last_hosts (const InfJob *job)
{
  GPtrArray *hosts = g_ptr_array_new ();

  g_ptr_array_extend (hosts, job->hosts, NULL, NULL);
  for (guint i = 0; job->hosts->len == 0 && i < job->past_hosts->len; i++)
    {
      InfJobHost *host = job->past_hosts->pdata[i];

      if (host->attempt == job->attempt)
        break;
      if (hosts->len > 0 && ((InfJobHost *)hosts->pdata[0])->round != host->round)
        g_ptr_array_set_size (hosts, 0);
      g_ptr_array_add (hosts, host);
    }
  return hosts;
}

/**
 * inf_job_get_host:
 *
 * Returns: (transfer none) (nullable): the host with @peer_id among the job's current hosts
 */
InfJobHost *
inf_job_get_host (const InfJob *job, const InfPeerId *peer_id)
{
  for (guint i = 0; i < job->hosts->len; i++)
    {
      InfJobHost *host = job->hosts->pdata[i];
      if (inf_peer_id_equal (&host->peer_id, peer_id))
        return host;
    }
  return NULL;
}

/* Returns whether @peer_id is excluded because its owner declined the job. */
gboolean
inf_job_is_declined_by (const InfJob *job, const InfPeerId *peer_id)
{
  return g_ptr_array_find_with_equal_func (job->decliners, peer_id, inf_peer_id_equal, NULL);
}

/**
 * inf_job_is_excluded:
 *
 * Returns: whether @peer_id must not be chosen as a host again, because it refused a lease or
 *   caused an attempt to fail
 */
gboolean
inf_job_is_excluded (const InfJob *job, const InfPeerId *peer_id)
{
  return g_ptr_array_find_with_equal_func (job->excluded, peer_id, inf_peer_id_equal, NULL);
}

/**
 * inf_job_get_progress_text:
 *
 * Returns: (nullable): a one-line status: the transfer progress or the reason why the job is
 *   blocked, if there is either; otherwise the program's last progress text
 */
const char *
inf_job_get_progress_text (const InfJob *job)
{
  return job->step_status ? job->step_status : job->progress_text;
}

/* Returns whether the progress text gives the reason why the job is blocked. */
gboolean
inf_job_is_blocked (const InfJob *job)
{
  return job->step_status && job->is_blocked;
}

/* Returns: the completed part of the current upload or download, up to 1; -1 if it is unknown */
double
inf_job_get_transfer_progress (const InfJob *job)
{
  return job->step_status && !job->is_blocked && job->transferred > 0 ? job->transferred : -1;
}

void
inf_job_exclude (InfJob *job, const InfPeerId *peer_id)
{
  if (!inf_job_is_excluded (job, peer_id))
    g_ptr_array_add (job->excluded, inf_peer_id_copy (peer_id));
}

void
inf_job_set_log_path (InfJob *job, const char *path)
{
  char *copy = g_strdup (path);

  g_free (job->log_path);
  job->log_path = copy;
}

/* Records that the log lacks some of the program's output. */
void
inf_job_mark_log_truncated (InfJob *job)
{
  job->is_log_truncated = TRUE;
}

/* Records where the output files were copied, whether any were lost, and messages about them for
 * the user. @copied_to and @notice may be NULL. */
void
inf_job_set_result (InfJob *job, const char *copied_to, gboolean has_lost_outputs,
                    const char *notice)
{
  g_free (job->copied_to);
  g_free (job->notice);
  job->copied_to = g_strdup (copied_to);
  job->has_lost_outputs = has_lost_outputs;
  job->notice = g_strdup (notice);
}

static guint
count_replies (const InfJob *job)
{
  guint n = 0;

  for (guint i = 0; i < job->hosts->len; i++)
    {
      const InfJobHost *host = job->hosts->pdata[i];
      if (job->state == INF_JOB_LEASING)
        n += host->lease == INF_JOB_LEASE_HELD;
      else if (job->state == INF_JOB_SETTLING)
        n += host->lease == INF_JOB_LEASE_CLOSED || host->lease == INF_JOB_LEASE_NONE;
      else
        n += host->is_ready;
    }
  return n;
}

/**
 * inf_job_dup_state_text:
 *
 * Returns: (transfer full): the state and its reason, as one line for display
 */
char *
inf_job_dup_state_text (const InfJob *job)
{
  const char *state = inf_job_state_to_text (job->state);
  g_autofree char *attempt
      = job->attempt > 1 ? g_strdup_printf (", attempt %u", job->attempt) : g_strdup ("");

  if (job->state == INF_JOB_COLLECTING && job->is_stopping)
    return g_strdup_printf ("stopping%s%s", job->reason ? ": " : "",
                            job->reason ? job->reason : "");
  switch (job->state)
    {
    case INF_JOB_LEASING:
    case INF_JOB_STAGING:
    case INF_JOB_CHECKING:
    case INF_JOB_COLLECTING:
    case INF_JOB_SETTLING:
      return g_strdup_printf ("%s, %u of %u hosts%s", state, count_replies (job), job->hosts->len,
                              attempt);
    case INF_JOB_QUEUED:
    case INF_JOB_FAILED:
    case INF_JOB_CANCELLED:
      if (job->reason)
        return g_strdup_printf ("%s%s: %s", state, attempt, job->reason);
      G_GNUC_FALLTHROUGH;
    default:
      return g_strdup_printf ("%s%s", state, attempt);
    }
}

static void
add_hosts (GVariantBuilder *builder, GPtrArray *hosts)
{
  g_variant_builder_open (builder, G_VARIANT_TYPE ("a" INF_JOB_HOST_TYPE));
  for (guint i = 0; i < hosts->len; i++)
    g_variant_builder_add_value (builder, inf_job_host_to_variant (hosts->pdata[i]));
  g_variant_builder_close (builder);
}

static const char *
or_empty (const char *text)
{
  return text ? text : "";
}

/**
 * inf_job_to_variant:
 *
 * Returns: (transfer floating): a value of type %INF_JOB_TYPE. It omits the spec and the fields
 *   that are not needed after a restart
 */
GVariant *
inf_job_to_variant (const InfJob *job)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE (INF_JOB_TYPE));
  g_variant_builder_add_value (&builder, inf_wire_variant_from_data (job->id, sizeof job->id));
  g_variant_builder_add (&builder, "s", job->name);
  g_variant_builder_add (&builder, "y", (guint8)job->state);
  g_variant_builder_add (&builder, "u", job->attempt);
  g_variant_builder_add (&builder, "u", job->round);
  g_variant_builder_add (&builder, "u", job->refusals);
  g_variant_builder_add (&builder, "x", job->submitted_unix_us);
  g_variant_builder_add (&builder, "x", job->ended_unix_us);
  g_variant_builder_open (&builder, G_VARIANT_TYPE ("a(xx)"));
  for (guint i = 0; i < INF_JOB_N_STEPS; i++)
    g_variant_builder_add (&builder, "(xx)", job->steps[i].began_unix_us,
                           job->steps[i].ended_unix_us);
  g_variant_builder_close (&builder);
  add_hosts (&builder, job->hosts);
  add_hosts (&builder, job->past_hosts);
  g_variant_builder_open (&builder, G_VARIANT_TYPE ("aay"));
  for (guint i = 0; i < job->excluded->len; i++)
    g_variant_builder_add_value (&builder, inf_peer_id_to_variant (job->excluded->pdata[i]));
  g_variant_builder_close (&builder);
  g_variant_builder_add (
      &builder, "(yus@a{sv}u@a{sv}bbb)", (guint8)job->outcome, (guint32)job->error_code,
      or_empty (job->reason), inf_cause_to_variant (job->cause), (guint32)job->problem_code,
      inf_cause_to_variant (job->problem), job->is_stopping, job->is_metered, job->has_failed_exit);
  g_variant_builder_add (&builder, "(dssss)", job->progress, or_empty (job->progress_text),
                         or_empty (job->summary), or_empty (job->answer),
                         or_empty (job->answer_label));
  g_variant_builder_add (&builder, "(tis)", job->worst_case_ucredits, (gint32)job->exit_status,
                         or_empty (job->log_path));
  g_variant_builder_add (&builder, "(u^as^as)", job->n_software_retries, job->missing, job->added);
  return g_variant_builder_end (&builder);
}

static gboolean
read_hosts (GVariant *value, GPtrArray *hosts)
{
  for (gsize i = 0; i < g_variant_n_children (value); i++)
    {
      g_autoptr (GVariant) child = g_variant_get_child_value (value, i);
      InfJobHost *host = inf_job_host_from_variant (child);
      if (!host)
        return FALSE;
      g_ptr_array_add (hosts, host);
    }
  return TRUE;
}

static gboolean
read_excluded (GVariant *value, GPtrArray *excluded)
{
  for (gsize i = 0; i < g_variant_n_children (value); i++)
    {
      g_autoptr (GVariant) child = g_variant_get_child_value (value, i);
      InfPeerId id;
      if (!inf_peer_id_from_variant (child, &id))
        return FALSE;
      g_ptr_array_add (excluded, inf_peer_id_copy (&id));
    }
  return TRUE;
}

static gboolean
read_steps (GVariant *value, InfJobStep *steps)
{
  gsize n_steps = g_variant_n_children (value);

  if (n_steps != INF_JOB_N_STEPS)
    return FALSE;
  for (gsize i = 0; i < n_steps; i++)
    g_variant_get_child (value, i, "(xx)", &steps[i].began_unix_us, &steps[i].ended_unix_us);
  return TRUE;
}

static char *
or_null (const char *text)
{
  return *text ? g_strdup (text) : NULL;
}

static gboolean
read_ending (GVariant *value, InfJob *job)
{
  guint8 outcome;
  guint32 code, problem_code;
  g_autoptr (GVariant) cause = NULL, problem = NULL;
  const char *reason;

  g_variant_get (value, "(yu&s@a{sv}u@a{sv}bbb)", &outcome, &code, &reason, &cause, &problem_code,
                 &problem, &job->is_stopping, &job->is_metered, &job->has_failed_exit);
  if (outcome > INF_JOB_OUTCOME_QUEUE || code >= INF_N_ERRORS || problem_code >= INF_N_ERRORS)
    return FALSE;
  job->outcome = (InfJobOutcome)outcome;
  job->error_code = (InfError)code;
  job->problem_code = (InfError)problem_code;
  job->reason = or_null (reason);
  job->cause = inf_cause_from_variant (cause);
  job->problem = inf_cause_from_variant (problem);
  return TRUE;
}

static void
read_output (GVariant *progress, GVariant *rest, InfJob *job)
{
  const char *text, *summary, *answer, *label, *log_path;
  gint32 exit_status;

  g_variant_get (progress, "(d&s&s&s&s)", &job->progress, &text, &summary, &answer, &label);
  g_variant_get (rest, "(ti&s)", &job->worst_case_ucredits, &exit_status, &log_path);
  job->progress_text = or_null (text);
  job->summary = or_null (summary);
  job->answer = or_null (answer);
  job->answer_label = or_null (label);
  job->exit_status = exit_status;
  job->log_path = or_null (log_path);
}

static gboolean
read_software (GVariant *value, InfJob *job)
{
  g_strfreev (job->missing);
  g_strfreev (job->added);
  g_variant_get (value, "(u^as^as)", &job->n_software_retries, &job->missing, &job->added);
  return job->n_software_retries == 0 || job->n_software_retries < job->attempt;
}

/**
 * inf_job_from_variant:
 * @value: from inf_job_to_variant()
 * @error: #INF_ERROR_CORRUPT
 *
 * Returns: (transfer full) (nullable): the job. Send %INF_JOB_EVENT_RESTARTED to resume an
 *   unfinished one
 */
InfJob *
inf_job_from_variant (GVariant *value, InfJobSpec *spec, GError **error)
{
  g_autoptr (GVariant) id = NULL, steps = NULL, hosts = NULL, past = NULL, excluded = NULL;
  g_autoptr (GVariant) ending = NULL, progress = NULL, rest = NULL, software = NULL;
  g_autoptr (InfJob) job = NULL;
  const char *name;
  guint8 state;
  gsize size;

  if (g_variant_is_of_type (value, G_VARIANT_TYPE (INF_JOB_TYPE))
      && g_variant_is_normal_form (value))
    {
      id = g_variant_get_child_value (value, 0);
      const guint8 *data = g_variant_get_fixed_array (id, &size, 1);
      g_variant_get_child (value, 1, "&s", &name);
      if (size == INF_JOB_ID_SIZE_BYTES)
        job = inf_job_alloc (data, name, spec);
    }
  if (job)
    {
      g_variant_get (value,
                     "(@aysyuuuxx@a(xx)@a" INF_JOB_HOST_TYPE "@a" INF_JOB_HOST_TYPE
                     "@aay@(yusa{sv}ua{sv}bbb)@(dssss)@(tis)@(uasas))",
                     NULL, NULL, &state, &job->attempt, &job->round, &job->refusals,
                     &job->submitted_unix_us, &job->ended_unix_us, &steps, &hosts, &past, &excluded,
                     &ending, &progress, &rest, &software);
      if (state < INF_JOB_N_STATES && read_steps (steps, job->steps)
          && read_hosts (hosts, job->hosts) && read_hosts (past, job->past_hosts)
          && read_excluded (excluded, job->excluded) && read_ending (ending, job)
          && read_software (software, job))
        {
          job->state = (InfJobState)state;
          read_output (progress, rest, job);
          return g_steal_pointer (&job);
        }
    }
  g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT, "the job record is corrupt");
  return NULL;
}
