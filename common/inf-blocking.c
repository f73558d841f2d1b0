#include "common/inf-blocking.h"

static void
call_in_thread (GTask *task, gpointer source, gpointer data, GCancellable *cancellable)
{
  InfBlockingFunc func = (InfBlockingFunc)g_task_get_source_tag (task);
  GError *error = NULL;

  func (data, &error);
  if (error)
    g_task_return_error (task, error);
  else
    g_task_return_boolean (task, TRUE);
}

/* @data becomes the data of @task. @destroy (nullable) may be called in either thread. */
void
inf_blocking_run_task (GTask *task, InfBlockingFunc func, gpointer data, GDestroyNotify destroy)
{
  g_task_set_source_tag (task, func);
  g_task_set_task_data (task, data, destroy);
  g_task_run_in_thread (task, call_in_thread);
}

/* Likewise with a new task, which has no source object. */
void
inf_blocking_run (InfBlockingFunc func, gpointer data, GDestroyNotify destroy,
                  GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);

  inf_blocking_run_task (task, func, data, destroy);
}
