#pragma once

#include "grid/submit/inf-job-queue.h"
#include "grid/submit/task/inf-task-query.h"

/* An InfTaskBrowser serves the requests for the tasks of any job, whether active or finished. */

InfTaskBrowser *inf_task_browser_new (InfJobQueue *owner);
void inf_task_browser_free (InfTaskBrowser *self);
void inf_task_browser_clear_cache (InfTaskBrowser *self);

gboolean inf_task_browser_query (InfTaskBrowser *self, InfJob *job, InfTaskQuery *query,
                                 GError **error);
GBytes *inf_task_browser_read_log (InfTaskBrowser *self, InfJob *job, guint index, guint64 offset,
                                   GError **error);
gboolean inf_task_browser_cancel (InfTaskBrowser *self, InfJob *job, const char *indices,
                                  GError **error);
