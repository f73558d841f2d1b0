#include "cli/job/inf-job-status.h"

#include "common/inf-quantity.h"
#include "cli/inf-text.h"

/* Describes an active job: the status line for a terminal, and the messages about retries and
 * waiting that are also printed without a terminal. */

/* How often to print why a job is still waiting. The reason may contain times or byte counts, so
 * it can change constantly. */
#define WAIT_INTERVAL_US G_TIME_SPAN_MINUTE

struct _InfJobStatus
{
  gboolean is_queue_reported;
  char *end_reason;  /* why the attempt is ending, or NULL */
  char *wait_reason; /* why the job waits, as last printed; NULL if it doesn't */
  gint64 wait_reported_us;
};

static const struct
{
  const char *state;
  const char *label;
} labels[] = {
  { "queued", "Waiting for hosts" }, { "planning", "Reserving hosts" },
  { "leasing", "Reserving hosts" },  { "staging", "Sending files" },
  { "checking", "Starting" },        { "launching", "Starting" },
  { "running", "Running" },          { "collecting", "Retrieving outputs" },
  { "settling", "Finishing" },       { "saving", "Finishing" },
};

/* @is_queue_reported: whether the caller has already printed why the job will be queued */
InfJobStatus *
inf_job_status_new (gboolean is_queue_reported)
{
  InfJobStatus *status = g_new0 (InfJobStatus, 1);

  status->is_queue_reported = is_queue_reported;
  return status;
}

void
inf_job_status_free (InfJobStatus *status)
{
  if (!status)
    return;
  g_free (status->end_reason);
  g_free (status->wait_reason);
  g_free (status);
}

static const char *
lookup_text (GVariant *job, const char *key)
{
  const char *text = "";

  g_variant_lookup (job, key, "&s", &text);
  return text;
}

static gboolean
has_state (GVariant *job, const char *state)
{
  return g_str_equal (lookup_text (job, "state"), state);
}

static gboolean
is_awaiting_approval (GVariant *job)
{
  g_autoptr (GVariant) cause = g_variant_lookup_value (job, "cause", G_VARIANT_TYPE_VARDICT);

  return cause && g_str_equal (lookup_text (cause, "code"), "awaiting-approval");
}

static gboolean
lacks_software (GVariant *job)
{
  g_autoptr (GVariant) cause = g_variant_lookup_value (job, "cause", G_VARIANT_TYPE_VARDICT);

  return cause && g_variant_lookup (cause, "missing", "as", NULL);
}

/* Returns why the job is queued or blocked, or "" if it is neither. */
static const char *
lookup_wait_reason (GVariant *job)
{
  gboolean is_blocked = FALSE;

  g_variant_lookup (job, "blocked", "b", &is_blocked);
  if (is_blocked)
    return lookup_text (job, "progress-text");
  return has_state (job, "queued") ? lookup_text (job, "reason") : "";
}

/* Returns a "Retrying" message that says why the last attempt ended, or NULL. If no retry
 * follows, the job's final summary gives the reason instead. */
static char *
describe_retry (InfJobStatus *status, GVariant *job)
{
  g_autofree char *reason = g_steal_pointer (&status->end_reason);

  if (has_state (job, "collecting") || has_state (job, "settling") || has_state (job, "saving"))
    {
      /* A retry that adds software is announced in the job's log. */
      if (!lacks_software (job))
        status->end_reason = inf_text_make_safe (lookup_text (job, "reason"));
      return NULL;
    }
  return reason && *reason ? g_strdup_printf ("Retrying: %s.", reason) : NULL;
}

static char *
describe_wait (InfJobStatus *status, GVariant *job, gint64 now_us)
{
  g_autofree char *reason = inf_text_make_safe (lookup_wait_reason (job));
  gboolean is_queued = has_state (job, "queued");

  if (!*reason)
    {
      /* Keep the wait reason during planning and leasing. A queued job passes through these
       * states each time it tries to get hosts. */
      if (!has_state (job, "planning") && !has_state (job, "leasing"))
        g_clear_pointer (&status->wait_reason, g_free);
      return NULL;
    }
  if (status->wait_reason
      && (g_str_equal (reason, status->wait_reason)
          || (now_us - status->wait_reported_us < WAIT_INTERVAL_US && !is_awaiting_approval (job))))
    return NULL;
  gboolean is_known = is_queued && status->is_queue_reported;
  g_free (status->wait_reason);
  status->wait_reason = g_strdup (reason);
  status->wait_reported_us = now_us;
  status->is_queue_reported = FALSE;
  return is_known ? NULL
                  : g_strdup_printf ("Waiting%s: %s.", is_queued ? " for hosts" : "", reason);
}

/**
 * inf_job_status_update:
 * @job: an active job from org.infinitygrid.Jobs1
 * @now_us: the monotonic time
 *
 * Returns: (transfer full) (nullable): a message to print, if the job is being retried or has a new
 *   reason to wait
 */
char *
inf_job_status_update (InfJobStatus *status, GVariant *job, gint64 now_us)
{
  g_autofree char *retry = describe_retry (status, job);
  g_autofree char *wait = describe_wait (status, job, now_us);

  if (retry && wait)
    return g_strconcat (retry, "\n", wait, NULL);
  return g_strdup (retry ? retry : wait);
}

static const char *
find_label (GVariant *job)
{
  for (guint i = 0; i < G_N_ELEMENTS (labels); i++)
    if (has_state (job, labels[i].state))
      return labels[i].label;
  return lookup_text (job, "state");
}

/* Draws the status line of the active @job. */
void
inf_job_status_draw (GVariant *job, InfProgress *progress)
{
  const char *wait_reason = lookup_wait_reason (job);
  gint64 started_us = 0;
  guint64 spent_ucredits = 0;
  double fraction = 0;

  if (*wait_reason || !has_state (job, "running"))
    {
      gboolean is_transfer = has_state (job, "staging") || has_state (job, "collecting");
      const char *detail = is_transfer ? lookup_text (job, "progress-text") : wait_reason;

      /* The label already says what is transferred, and the line must fit into 80 columns. */
      if (is_transfer && g_str_has_prefix (detail, "files "))
        detail += strlen ("files ");
      g_variant_lookup (job, "transfer-progress", "d", &fraction);
      inf_progress_update (progress, find_label (job),
                           fraction > 0 ? fraction : INF_PROGRESS_UNKNOWN, detail);
      return;
    }
  g_variant_lookup (job, "started-unix", "x", &started_us);
  g_variant_lookup (job, "spent", "t", &spent_ucredits);
  g_variant_lookup (job, "progress", "d", &fraction);
  gint64 elapsed_s = MAX (g_get_real_time () - started_us, 0) / G_USEC_PER_SEC;
  g_autofree char *spent = inf_credits_format ((gint64)MIN (spent_ucredits, (guint64)G_MAXINT64));
  g_autofree char *detail = g_strdup_printf (
      "%" G_GINT64_FORMAT ":%02d:%02d  %s credits  %s", elapsed_s / 3600,
      (int)(elapsed_s / 60 % 60), (int)(elapsed_s % 60), spent, lookup_text (job, "progress-text"));
  /* Most programs never report progress, so an empty bar would be misleading. */
  inf_progress_update (progress, find_label (job), fraction > 0 ? fraction : INF_PROGRESS_UNKNOWN,
                       g_strchomp (detail));
}
