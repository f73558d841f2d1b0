#pragma once

#include "cli/job/inf-run-input.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-plan-view.h"

#include <glib.h>

/**
 * InfJobWatchFlags:
 * @INF_JOB_WATCH_LOG: print the job's log
 * @INF_JOB_WATCH_STREAMS: print the program's standard output and standard error separately,
 *   instead of the combined log
 * @INF_JOB_WATCH_LOG_TO_MESSAGES: print the program's standard output on standard error
 * @INF_JOB_WATCH_PROGRESS: report retries and waiting on standard error, and show a status line if
 *   that is a terminal
 * @INF_JOB_WATCH_SOFTWARE: print the warnings about the job's software
 * @INF_JOB_WATCH_CANCEL: cancel the job when this process receives a termination signal
 */
typedef enum
{
  INF_JOB_WATCH_LOG = 1 << 0,
  INF_JOB_WATCH_LOG_TO_MESSAGES = 1 << 1,
  INF_JOB_WATCH_PROGRESS = 1 << 2,
  INF_JOB_WATCH_CANCEL = 1 << 3,
  INF_JOB_WATCH_STREAMS = 1 << 4,
  INF_JOB_WATCH_SOFTWARE = 1 << 5,
} InfJobWatchFlags;

typedef struct _InfJobWatch InfJobWatch;

InfJobWatch *inf_job_watch_new (InfJobWatchFlags flags, GError **error);
void inf_job_watch_free (InfJobWatch *watch);

gboolean inf_job_watch_submit (InfJobWatch *watch, const InfJobSpec *spec, const InfPlanView *plan,
                               InfRunInput *input, GError **error);
gboolean inf_job_watch_attach (InfJobWatch *watch, const char *job, GError **error);
void inf_job_watch_set_tail (InfJobWatch *watch, int n_lines);

InfJobView *inf_job_watch_wait (InfJobWatch *watch, GError **error);
const char *inf_job_watch_get_errors (InfJobWatch *watch);
int inf_job_watch_get_signal (InfJobWatch *watch);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobWatch, inf_job_watch_free)
