#include "grid/submit/inf-job-news.h"

/* Ten times a second is more than anybody reads. */
#define INTERVAL_MS 100

struct _InfJobNews
{
  InfJob *job;
  const InfJobNewsFuncs *funcs;
  GObject *owner;

  guint timer; /* runs for a while after each announcement */
  InfJobNewsKind pending;
  InfJobState announced_state;

  /* the program's latest words, NULL once the job has them */
  char *step;
  char *summary;
  double fraction;
};

/**
 * inf_job_news_new:
 * @job: borrowed from @owner
 * @funcs: static
 * @owner: is passed to @funcs, and frees the result when it is finalized
 */
InfJobNews *
inf_job_news_new (InfJob *job, const InfJobNewsFuncs *funcs, GObject *owner)
{
  InfJobNews *news = g_new (InfJobNews, 1);

  *news = (InfJobNews){ .job = job, .funcs = funcs, .owner = owner };
  return news;
}

void
inf_job_news_free (InfJobNews *news)
{
  inf_job_news_pause (news);
  g_free (news->step);
  g_free (news->summary);
  g_free (news);
}

static void
announce_pending (InfJobNews *news)
{
  InfJobNewsKind kinds = news->pending;

  news->pending = 0;
  news->funcs->announce (news->owner, kinds);
}

static gboolean
on_interval_over (gpointer user_data)
{
  InfJobNews *news = user_data;
  g_autoptr (GObject) keep = g_object_ref (news->owner);

  inf_job_news_flush_lines (news);
  if (news->pending == 0)
    {
      news->timer = 0;
      return G_SOURCE_REMOVE;
    }
  announce_pending (news);
  return G_SOURCE_CONTINUE;
}

/**
 * inf_job_news_add:
 *
 * Tells the listeners, now or a moment later.
 */
void
inf_job_news_add (InfJobNews *news, InfJobNewsKind kind)
{
  InfJobState state = inf_job_get_state (news->job);
  /* Each voucher brings several changes within a moment: one announcement tells them all. */
  gboolean can_wait = news->timer > 0 || (state == INF_JOB_RUNNING && kind == INF_JOB_NEWS_CHANGED);

  news->pending |= kind;
  if (news->timer == 0)
    news->timer = g_timeout_add (INTERVAL_MS, on_interval_over, news);
  if (can_wait && state == news->announced_state)
    return;
  news->announced_state = state;
  announce_pending (news);
}

/**
 * inf_job_news_add_line:
 * @line: printed by the program. Only the last step and the last summary of an interval count
 */
void
inf_job_news_add_line (InfJobNews *news, const InfProgressLine *line)
{
  char **text = line->kind == INF_PROGRESS_STEP ? &news->step : &news->summary;

  if (line->kind == INF_PROGRESS_PLAIN)
    return;
  g_free (*text);
  *text = g_strdup (line->text ? line->text : "");
  if (line->kind == INF_PROGRESS_STEP)
    news->fraction = line->fraction;
  if (news->timer == 0)
    news->timer = g_timeout_add (INTERVAL_MS, on_interval_over, news);
}

/**
 * inf_job_news_flush_lines:
 *
 * Passes on the lines that are held back. The job needs them before it hears of the program's end.
 */
void
inf_job_news_flush_lines (InfJobNews *news)
{
  g_autofree char *step = g_steal_pointer (&news->step);
  g_autofree char *summary = g_steal_pointer (&news->summary);
  InfJobEvent progress
      = { .type = INF_JOB_EVENT_PROGRESS, .text = step, .fraction = news->fraction };
  InfJobEvent end = { .type = INF_JOB_EVENT_SUMMARY, .text = summary };

  if (step)
    news->funcs->handle (news->owner, &progress);
  if (summary)
    news->funcs->handle (news->owner, &end);
}

/**
 * inf_job_news_pause:
 *
 * Announces nothing until more is added.
 */
void
inf_job_news_pause (InfJobNews *news)
{
  g_clear_handle_id (&news->timer, g_source_remove);
}
