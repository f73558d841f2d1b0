#include "cli/job/inf-status-line.h"

#include "cli/inf-text.h"
#include "cli/job/inf-array-report.h"
#include "cli/job/inf-remedy-hint.h"
#include "common/inf-quantity.h"

/* Describes an active job: the status line for a terminal, and the messages about retries and
 * waiting that are also printed without a terminal. */

/* How often to print why a job is still waiting. The reason may contain times or byte counts, so
 * it can change constantly. */
#define WAIT_INTERVAL_US G_TIME_SPAN_MINUTE

struct _InfJobStatus
{
  guint attempt;     /* at the last update, or 0 */
  char *wait_reason; /* why the job waits, as last printed; NULL if it doesn't */
  gint64 wait_reported_us;
  gboolean is_suspended;
  gint64 transfer_due_us; /* when to report the current transfer; 0 if there is none */
};

static const char *const labels[INF_JOB_N_ACTIVE_STATES] = {
  [INF_JOB_QUEUED] = "Waiting for hosts", [INF_JOB_PLANNING] = "Reserving hosts",
  [INF_JOB_LEASING] = "Reserving hosts",  [INF_JOB_STAGING] = "Sending files",
  [INF_JOB_CHECKING] = "Starting",        [INF_JOB_LAUNCHING] = "Starting",
  [INF_JOB_RUNNING] = "Running",          [INF_JOB_COLLECTING] = "Retrieving outputs",
  [INF_JOB_SETTLING] = "Finishing",       [INF_JOB_SAVING] = "Finishing",
};

InfJobStatus *
inf_job_status_new (void)
{
  return g_new0 (InfJobStatus, 1);
}

void
inf_job_status_free (InfJobStatus *status)
{
  g_free (status->wait_reason);
  g_free (status);
}

/* Returns why the job is queued, blocked or suspended, or "". */
static const char *
get_wait_reason (const InfJobView *job)
{
  if (inf_cause_is_suspension (job->cause))
    return job->reason;
  if (job->is_blocked)
    return job->progress_text;
  return job->state == INF_JOB_QUEUED ? job->reason : "";
}

/* Returns why the job has just started another attempt, or NULL. */
static char *
describe_retry (InfJobStatus *status, const InfJobView *job)
{
  gboolean is_new = status->attempt > 0 && job->attempt > status->attempt;

  status->attempt = job->attempt;
  /* A retry that adds software is announced in the job's log. */
  if (!is_new || !job->restart_cause || inf_cause_get_root (job->restart_cause)->missing[0])
    return NULL;
  g_autofree char *text = inf_cause_explain (job->restart_cause, INF_CAUSE_STYLE_SENTENCE);
  return inf_text_make_safe (text);
}

static char *
describe_wait (InfJobStatus *status, const InfJobView *job, gint64 now_us)
{
  g_autofree char *reason = inf_text_make_safe (get_wait_reason (job));
  gboolean is_queued = job->state == INF_JOB_QUEUED;
  gboolean was_suspended = status->is_suspended;

  status->is_suspended = job->condition == INF_JOB_CONDITION_SUSPENDED;
  /* The start and the end of a suspension are reported at once. */
  if (status->is_suspended != was_suspended)
    g_clear_pointer (&status->wait_reason, g_free);
  if (was_suspended && job->state == INF_JOB_RUNNING && !job->cause && !*reason)
    return g_strdup ("Resumed.");
  if (!*reason)
    {
      /* Keep the wait reason during planning and leasing. A queued job passes through these
       * states each time it tries to get hosts. */
      if (job->state != INF_JOB_PLANNING && job->state != INF_JOB_LEASING)
        g_clear_pointer (&status->wait_reason, g_free);
      return NULL;
    }
  if (status->wait_reason
      && (g_str_equal (reason, status->wait_reason)
          || now_us - status->wait_reported_us < WAIT_INTERVAL_US))
    return NULL;
  inf_set_string (&status->wait_reason, g_strdup (reason));
  status->wait_reported_us = now_us;
  g_autofree char *hint = inf_remedy_hint_for_job (job);
  if (inf_cause_is_suspension (job->cause) || g_str_has_prefix (reason, "waiting "))
    return g_strdup_printf ("%c%s.%s", g_ascii_toupper (*reason), reason + 1, hint);
  if (is_queued && inf_cause_is (job->cause, INF_CAUSE_TOO_FEW_CREDITS))
    return g_strdup_printf ("Waiting for credits: %s.%s", reason, hint);
  return g_strdup_printf ("Waiting%s: %s.%s", is_queued ? " for hosts" : "", reason, hint);
}

/**
 * inf_job_status_update:
 * @job: an active job
 * @now_us: the monotonic time
 *
 * Returns: (transfer full) (nullable): a message to print, if the job is being retried or has a new
 *   reason to wait
 */
char *
inf_job_status_update (InfJobStatus *status, const InfJobView *job, gint64 now_us)
{
  /* Releasing leases because another host was busy is part of waiting. */
  if (job->state != INF_JOB_QUEUED && inf_cause_is (job->cause, INF_CAUSE_HOSTS_BUSY))
    return NULL;
  g_autofree char *retry = describe_retry (status, job);
  g_autofree char *wait = describe_wait (status, job, now_us);

  if (retry && wait)
    return g_strconcat (retry, "\n", wait, NULL);
  return g_strdup (retry ? retry : wait);
}

/* Returns: (nullable): the text that follows the label, if the job is transferring files */
static const char *
get_transfer_detail (const InfJobView *job)
{
  const char *text = job->progress_text;

  if (job->state != INF_JOB_STAGING && job->state != INF_JOB_COLLECTING)
    return NULL;
  /* The label already says what is transferred, and the line must fit into 80 columns. */
  return g_str_has_prefix (text, "files ") ? text + strlen ("files ") : text;
}

/**
 * inf_job_status_describe_transfer:
 *
 * Call this for each change of an active @job if there is no status line.
 *
 * Returns: (transfer full) (nullable): a message to print, now and then during a long transfer
 */
char *
inf_job_status_describe_transfer (InfJobStatus *status, const InfJobView *job, gint64 now_us)
{
  const char *detail = get_transfer_detail (job);

  if (!detail || !status->transfer_due_us)
    status->transfer_due_us = detail ? now_us + INF_PROGRESS_INTERVAL_US : 0;
  if (!detail || job->transfer_progress <= 0 || now_us < status->transfer_due_us)
    return NULL;
  status->transfer_due_us = now_us + INF_PROGRESS_INTERVAL_US;
  g_autofree char *safe_detail = inf_text_make_safe (detail);
  return g_strdup_printf ("%s (%s)", labels[job->state], safe_detail);
}

/* Draws the status line of the active @job. */
void
inf_job_status_draw (const InfJobView *job, InfProgress *progress)
{
  const char *wait_reason = get_wait_reason (job);
  double fraction
      = job->state == INF_JOB_RUNNING && !*wait_reason ? job->progress : job->transfer_progress;

  if (job->condition == INF_JOB_CONDITION_SUSPENDED)
    {
      g_autofree char *detail = inf_cause_explain_suspension (job->cause, INF_CAUSE_STYLE_MESSAGE);

      inf_progress_update (progress, "Suspended", INF_PROGRESS_UNKNOWN, detail);
      return;
    }
  if (job->is_array && job->state == INF_JOB_RUNNING)
    {
      const InfArrayView *array = &job->array;
      g_autofree char *counts = inf_array_report_progress (job);
      double n_ended = array->n_done + array->n_failed + array->n_cancelled;

      if (inf_cause_is_suspension (job->cause))
        inf_set_string (&counts, g_strconcat (counts, "; ", job->reason, NULL));
      inf_progress_update (progress, labels[job->state], n_ended / MAX (array->n_tasks, 1), counts);
      return;
    }
  if (*wait_reason || job->state != INF_JOB_RUNNING)
    {
      const char *detail = get_transfer_detail (job) ?: wait_reason;

      inf_progress_update (progress, labels[job->state],
                           fraction > 0 ? fraction : INF_PROGRESS_UNKNOWN, detail);
      return;
    }
  gint64 elapsed_s = job->elapsed_us / G_USEC_PER_SEC;
  g_autofree char *spent = inf_credits_format ((gint64)MIN (job->spent, (guint64)G_MAXINT64));
  g_autofree char *detail = g_strdup_printf (
      "%" G_GINT64_FORMAT ":%02d:%02d  %s %s  %s", elapsed_s / 3600, (int)(elapsed_s / 60 % 60),
      (int)(elapsed_s % 60), spent, inf_credits_get_unit (spent), job->progress_text);
  /* Most programs never report progress, so an empty bar would be misleading. */
  inf_progress_update (progress, labels[job->state], fraction > 0 ? fraction : INF_PROGRESS_UNKNOWN,
                       g_strchomp (detail));
}
