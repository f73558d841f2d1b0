#pragma once

#include "grid/job/inf-job.h"
#include "grid/job/inf-progress-line.h"

/**
 * InfJobNews:
 *
 * Paces what listeners hear of a job. A program may print a million lines: they hear of those ten
 * times a second, and of each new state at once.
 */
typedef struct _InfJobNews InfJobNews;

typedef enum
{
  INF_JOB_NEWS_CHANGED = 1 << 0,
  INF_JOB_NEWS_LOG = 1 << 1,
} InfJobNewsKind;

/**
 * InfJobNewsFuncs:
 * @announce: tells the listeners
 * @handle: passes the program's progress or summary to the job
 */
typedef struct
{
  void (*announce) (gpointer owner, InfJobNewsKind kinds);
  void (*handle) (gpointer owner, const InfJobEvent *event);
} InfJobNewsFuncs;

InfJobNews *inf_job_news_new (InfJob *job, const InfJobNewsFuncs *funcs, GObject *owner);
void inf_job_news_free (InfJobNews *news);

void inf_job_news_add (InfJobNews *news, InfJobNewsKind kind);
void inf_job_news_add_line (InfJobNews *news, const InfProgressLine *line);
void inf_job_news_flush_lines (InfJobNews *news);
void inf_job_news_pause (InfJobNews *news);
