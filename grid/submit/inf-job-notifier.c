#include "grid/submit/inf-job-notifier.h"

#define INTERVAL_MS 100

struct _InfJobNotifier
{
  InfJob *job;
  const InfJobNotifierFuncs *funcs;
  GObject *owner;

  guint timer; /* rate limit timer; stops after a quiet interval */
  InfJobChange pending;
  InfJobState announced_state;

  /* The latest progress, summary and answer texts; NULL once the job has them. */
  char *step;
  char *summary;
  char *answer;
  double fraction;
};

/**
 * inf_job_notifier_new:
 * @job: the job to report on; @owner must keep it alive
 * @funcs: callbacks, which must be in static storage
 * @owner: passed to the callbacks; must free the notifier when it is finalized
 */
InfJobNotifier *
inf_job_notifier_new (InfJob *job, const InfJobNotifierFuncs *funcs, GObject *owner)
{
  InfJobNotifier *notifier = g_new (InfJobNotifier, 1);

  *notifier = (InfJobNotifier){ .job = job, .funcs = funcs, .owner = owner };
  return notifier;
}

void
inf_job_notifier_free (InfJobNotifier *notifier)
{
  inf_job_notifier_pause (notifier);
  g_free (notifier->step);
  g_free (notifier->summary);
  g_free (notifier->answer);
  g_free (notifier);
}

static void
announce_pending (InfJobNotifier *notifier)
{
  InfJobChange kinds = notifier->pending;

  notifier->pending = 0;
  notifier->funcs->announce (notifier->owner, kinds);
}

static gboolean
on_interval_over (gpointer user_data)
{
  InfJobNotifier *notifier = user_data;
  g_autoptr (GObject) self_ref = g_object_ref (notifier->owner);

  inf_job_notifier_flush_lines (notifier);
  if (notifier->pending == 0)
    {
      notifier->timer = 0;
      return G_SOURCE_REMOVE;
    }
  announce_pending (notifier);
  return G_SOURCE_CONTINUE;
}

/**
 * inf_job_notifier_add:
 *
 * Reports a change of the job to the listeners, either immediately or at the end of the current
 * rate limit interval.
 */
void
inf_job_notifier_add (InfJobNotifier *notifier, InfJobChange kind)
{
  InfJobState state = notifier->job->state;
  /* Each payment causes several changes in quick succession, so combine them. */
  gboolean can_wait
      = notifier->timer > 0 || (state == INF_JOB_RUNNING && kind == INF_JOB_CHANGE_PROPERTIES);

  notifier->pending |= kind;
  if (notifier->timer == 0)
    notifier->timer = g_timeout_add (INTERVAL_MS, on_interval_over, notifier);
  if (can_wait && state == notifier->announced_state)
    return;
  notifier->announced_state = state;
  announce_pending (notifier);
}

/**
 * inf_job_notifier_add_line:
 *
 * Records a report line that the program printed. Only the last line of each kind in a
 * rate limit interval is passed to the job.
 */
void
inf_job_notifier_add_line (InfJobNotifier *notifier, const InfProgressLine *line)
{
  char **text = line->kind == INF_PROGRESS_STEP     ? &notifier->step
                : line->kind == INF_PROGRESS_ANSWER ? &notifier->answer
                                                    : &notifier->summary;

  if (line->kind == INF_PROGRESS_PLAIN)
    return;
  g_free (*text);
  *text = g_strdup (line->text ? line->text : "");
  if (line->kind == INF_PROGRESS_STEP)
    notifier->fraction = line->fraction;
  if (notifier->timer == 0)
    notifier->timer = g_timeout_add (INTERVAL_MS, on_interval_over, notifier);
}

/**
 * inf_job_notifier_flush_lines:
 *
 * Passes the pending report lines to the job. Call this before reporting the program's
 * exit.
 */
void
inf_job_notifier_flush_lines (InfJobNotifier *notifier)
{
  g_autofree char *step = g_steal_pointer (&notifier->step);
  g_autofree char *summary = g_steal_pointer (&notifier->summary);
  g_autofree char *answer = g_steal_pointer (&notifier->answer);
  InfJobEvent progress
      = { .type = INF_JOB_EVENT_PROGRESS, .text = step, .fraction = notifier->fraction };
  InfJobEvent end = { .type = INF_JOB_EVENT_SUMMARY, .text = summary };

  if (step)
    notifier->funcs->handle (notifier->owner, &progress);
  if (summary)
    notifier->funcs->handle (notifier->owner, &end);
  if (answer)
    notifier->funcs->handle (notifier->owner,
                             &(InfJobEvent){ .type = INF_JOB_EVENT_ANSWER, .text = answer });
}

/**
 * inf_job_notifier_pause:
 *
 * Stops notifying until the next change is added.
 */
void
inf_job_notifier_pause (InfJobNotifier *notifier)
{
  g_clear_handle_id (&notifier->timer, g_source_remove);
}
