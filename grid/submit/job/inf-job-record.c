#include "grid/submit/job/inf-job-private.h"

#include "common/inf-credits.h"
#include "common/inf-sanitize.h"
#include "grid/software/inf-missing.h"

#include <string.h>

/* The accessors of a job. The state machine is in inf-job.c. */

#define MAX_SAVE_ERROR_BYTES 500
#define MAX_WARNING_BYTES 600

gboolean
inf_job_is_array (const InfJob *job)
{
  return inf_job_spec_is_array (job->spec) && !inf_job_is_batch (job);
}

gboolean
inf_job_is_batch (const InfJob *job)
{
  return job->batch.array_id != NULL;
}

gboolean
inf_job_is_finished (const InfJob *job)
{
  return job->state >= INF_JOB_DONE;
}

/* Returns how far in advance the job's vouchers pay. Its waits for hosts follow from this. */
gint64
inf_job_get_step_us (const InfJob *job)
{
  return job->spec->is_attached ? INF_LEASE_STEP_US : INF_LEASE_MAX_STEP_US;
}

/* Returns whether the vouchers outlast a lost link, so that an absent host may still deliver. */
gboolean
inf_job_is_prepaid (const InfJob *job)
{
  return inf_job_get_step_us (job) > INF_LEASE_STEP_US;
}

/* Returns whether the program is running on its hosts without needing this node. */
gboolean
inf_job_is_detached (const InfJob *job)
{
  return inf_job_is_prepaid (job) && job->state == INF_JOB_RUNNING
         && job->run.outcome == INF_JOB_OUTCOME_NONE;
}

/* Returns whether the hosts have the result of a prepaid program that succeeded or used up its
 * time, or of a batch. The job then waits for hosts that are unreachable, instead of giving the
 * result up. */
gboolean
inf_job_waits_for_outputs (const InfJob *job)
{
  return inf_job_is_prepaid (job) && job->state == INF_JOB_COLLECTING
         && job->in_state.phase != INF_JOB_PHASE_STOPPING
         && (job->run.outcome == INF_JOB_OUTCOME_DONE || inf_job_is_batch (job)
             || (job->cause
                 && (job->cause->code == INF_CAUSE_TIME_LIMIT
                     || job->cause->code == INF_CAUSE_OUT_OF_CREDITS)));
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
  switch (job->run.outcome)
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
  if (job->checkpoint_unix_us != 0)
    job->checkpoint_unix_us += step_us;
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
  return job->in_state.status ? job->in_state.status : job->run.progress_text;
}

/* Returns whether the progress text gives the reason why the job is blocked. */
gboolean
inf_job_is_blocked (const InfJob *job)
{
  return job->in_state.status && job->in_state.is_blocked;
}

/* Returns: the completed part of the current upload or download, up to 1; -1 if it is unknown */
double
inf_job_get_transfer_progress (const InfJob *job)
{
  return job->in_state.status && !job->in_state.is_blocked && job->in_state.transferred > 0
             ? job->in_state.transferred
             : -1;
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

void
inf_job_set_checkpoint_time (InfJob *job, gint64 unix_us)
{
  job->checkpoint_unix_us = unix_us;
}

/* @text: (nullable): untrusted */
void
inf_job_set_checkpoint_warning (InfJob *job, const char *text)
{
  inf_set_string (&job->run.checkpoint_warning,
                  text ? inf_sanitize_line (text, -1, MAX_WARNING_BYTES) : NULL);
}

/* Records that the log lacks some of the program's output. */
void
inf_job_mark_log_truncated (InfJob *job)
{
  job->is_log_truncated = TRUE;
}

/* Records whether any output files were lost, and messages about them for the user. @notice may be
 * NULL. */
void
inf_job_set_result (InfJob *job, gboolean has_lost_outputs, const char *notice)
{
  g_free (job->run.notice);
  job->has_lost_outputs = has_lost_outputs;
  job->run.notice = g_strdup (notice);
}

/* Returns: (transfer full): the eight digits that a job script gets as SLURM_JOB_ID. They name
 * output files, so they should differ between the jobs of all nodes. Scripts use them as seeds, so
 * they stay below Slurm's limit of 2^26, with space for an array's indices */
char *
inf_job_id_to_slurm (const char *id_text)
{
  return g_strdup_printf ("%u", 10000000 + g_str_hash (id_text) % 53000000);
}

#define MISSING_BILL_FORMAT "Warning: %s has not sent its bill; "
#define NOT_FOUND_PREFIX "Warning: the job did not find the "
#define MAX_NOT_FOUND_BYTES 1024

/* Adds @line to the job's notice, unless it is there. */
static void
add_notice (InfJob *job, const char *line)
{
  if (!job->run.notice)
    job->run.notice = g_strdup (line);
  else if (!strstr (job->run.notice, line))
    inf_set_string (&job->run.notice, g_strjoin ("\n", job->run.notice, line, NULL));
}

/* @items: (nullable): software that a program has reported as missing, although it succeeded */
void
inf_job_add_not_found (InfJob *job, const char *const *items)
{
  for (InfMissing missing; items && *items && inf_missing_from_text (*items, &missing); items++)
    {
      g_autofree char *label = inf_missing_describe (&missing);
      g_autofree char *line = g_strconcat (NOT_FOUND_PREFIX, label, ".", NULL);

      if (missing.kind != INF_MISSING_COPY)
        add_notice (job, line);
    }
}

/* Explains why a program that has failed could not look up a host name. */
void
inf_job_add_no_internet (InfJob *job)
{
  add_notice (job, NOT_FOUND_PREFIX
              "server that it tried to reach, because jobs have no internet access. Request it "
              "with --internet, or send the downloaded files with --with.");
}

/* Copies those warnings from @batch. */
void
inf_job_add_batch_not_found (InfJob *array, const InfJob *batch)
{
  g_auto (GStrv) lines = g_strsplit (batch->run.notice ?: "", "\n", -1);

  for (char **line = lines; *line && strlen (array->run.notice ?: "") < MAX_NOT_FOUND_BYTES; line++)
    if (g_str_has_prefix (*line, NOT_FOUND_PREFIX))
      add_notice (array, *line);
}

/* Adds a line about @host to the job's notice. */
void
inf_job_add_missing_bill (InfJob *job, const InfJobHost *host, guint64 reserved_ucredits)
{
  g_autofree char *amount = inf_credits_format (
      (gint64)(reserved_ucredits - MIN (host->spent_ucredits, reserved_ucredits)));
  g_autofree char *line
      = g_strdup_printf (MISSING_BILL_FORMAT "%s %s will stay reserved until it "
                                             "does, or for a week after the time limit.",
                         host->name, amount, inf_credits_get_unit (amount));

  add_notice (job, line);
}

/* Undoes inf_job_add_missing_bill(). */
void
inf_job_remove_missing_bill (InfJob *job, const InfJobHost *host)
{
  g_autofree char *prefix = g_strdup_printf (MISSING_BILL_FORMAT, host->name);
  g_auto (GStrv) lines = g_strsplit (job->run.notice ? job->run.notice : "", "\n", -1);
  g_autoptr (GString) rest = g_string_new (NULL);

  for (char **line = lines; *line; line++)
    if (!g_str_has_prefix (*line, prefix))
      g_string_append_printf (rest, "%s%s", rest->len > 0 ? "\n" : "", *line);
  inf_set_string (&job->run.notice, rest->len > 0 ? g_strdup (rest->str) : NULL);
}
