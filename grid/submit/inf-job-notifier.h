#pragma once

#include "grid/job/inf-job.h"
#include "grid/job/inf-progress-line.h"

/**
 * InfJobNotifier:
 *
 * Rate-limits a job's change notifications, because a program may print millions of lines.
 * Listeners are notified at most ten times a second, but immediately when the state changes.
 */
typedef struct _InfJobNotifier InfJobNotifier;

typedef enum
{
  INF_JOB_CHANGE_PROPERTIES = 1 << 0,
  INF_JOB_CHANGE_LOG = 1 << 1,
} InfJobChange;

/**
 * InfJobNotifierFuncs:
 * @announce: notifies the listeners
 * @handle: passes a progress, summary or answer event to the job
 */
typedef struct
{
  void (*announce) (gpointer owner, InfJobChange kinds);
  void (*handle) (gpointer owner, const InfJobEvent *event);
} InfJobNotifierFuncs;

InfJobNotifier *inf_job_notifier_new (InfJob *job, const InfJobNotifierFuncs *funcs,
                                      GObject *owner);
void inf_job_notifier_free (InfJobNotifier *notifier);

void inf_job_notifier_add (InfJobNotifier *notifier, InfJobChange kind);
void inf_job_notifier_add_line (InfJobNotifier *notifier, const InfProgressLine *line);
void inf_job_notifier_flush_lines (InfJobNotifier *notifier);
void inf_job_notifier_pause (InfJobNotifier *notifier);
