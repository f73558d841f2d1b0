#include "daemon/session/inf-service-stack.h"

typedef struct
{
  const InfSessionService *service;
  gpointer object;
} Running;

struct _InfServiceStack
{
  const InfSessionService *list;
  guint n;
  gpointer owner;
  GArray *running; /* of Running, in start order */
};

/* The progress of an asynchronous stop. */
typedef struct
{
  InfServiceStack *services;
  char *cause;
  guint timeout_ms;
  guint n_left; /* services not stopped yet */
} Stop;

static void
stop_free (gpointer data)
{
  Stop *stop = data;

  inf_service_stack_unref (stop->services);
  g_free (stop->cause);
  g_free (stop);
}

/**
 * inf_service_stack_new:
 * @list: (array length=n): must outlive the stack
 * @owner: passed to each `start`; must outlive the stack
 *
 * Returns: (transfer full): a stack that has not started
 */
InfServiceStack *
inf_service_stack_new (const InfSessionService *list, guint n, gpointer owner)
{
  InfServiceStack *services = g_rc_box_new0 (InfServiceStack);

  services->list = list;
  services->n = n;
  services->owner = owner;
  services->running = g_array_new (FALSE, FALSE, sizeof (Running));
  return services;
}

InfServiceStack *
inf_service_stack_ref (InfServiceStack *services)
{
  return g_rc_box_acquire (services);
}

static void
clear (gpointer data)
{
  InfServiceStack *services = data;

  inf_service_stack_drop (services);
  g_array_unref (services->running);
}

void
inf_service_stack_unref (InfServiceStack *services)
{
  g_rc_box_release_full (services, clear);
}

/**
 * inf_service_stack_start:
 *
 * Starts all services in order. If one fails, releases those already started and returns its error.
 */
gboolean
inf_service_stack_start (InfServiceStack *services, GError **error)
{
  for (guint i = 0; i < services->n; i++)
    {
      GError *problem = NULL;
      Running running = { &services->list[i], services->list[i].start (services->owner, &problem) };
      if (running.object)
        g_array_append_val (services->running, running);
      if (!problem)
        continue;
      inf_service_stack_drop (services);
      g_propagate_error (error, problem);
      return FALSE;
    }
  return TRUE;
}

static void stop_next (GTask *task);

static void
on_one_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  stop_next (user_data);
}

/* Stops the services one at a time, in reverse start order. inf_service_stack_drop() may release
 * them in the meantime. */
static void
stop_next (GTask *task)
{
  Stop *stop = g_task_get_task_data (task);
  GArray *running = stop->services->running;

  for (stop->n_left = MIN (stop->n_left, running->len); stop->n_left > 0;)
    {
      const Running *one = &g_array_index (running, Running, --stop->n_left);
      if (!one->service->stop_async)
        continue;
      one->service->stop_async (one->object, stop->cause, stop->timeout_ms, on_one_stopped, task);
      return;
    }
  g_task_return_boolean (task, TRUE);
  g_object_unref (task);
}

/**
 * inf_service_stack_stop_async:
 * @cause: tells peers why, as a phrase that follows this node's name, such as "is shutting down"
 * @timeout_ms: how long peers have to download their files
 *
 * Stops the services in reverse order, without releasing them.
 */
void
inf_service_stack_stop_async (InfServiceStack *services, const char *cause, guint timeout_ms,
                              GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (NULL, NULL, callback, user_data);
  Stop *stop = g_new (Stop, 1);

  *stop = (Stop){ inf_service_stack_ref (services), g_strdup (cause), timeout_ms,
                  services->running->len };
  g_task_set_task_data (task, stop, stop_free);
  stop_next (task);
}

gboolean
inf_service_stack_stop_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

/**
 * inf_service_stack_drop:
 *
 * Releases all services in reverse order, without waiting. For a graceful stop, call
 * inf_service_stack_stop_async() first.
 */
void
inf_service_stack_drop (InfServiceStack *services)
{
  while (services->running->len > 0)
    {
      Running last = g_array_index (services->running, Running, services->running->len - 1);
      g_array_set_size (services->running, services->running->len - 1);
      last.service->unref (last.object);
    }
}

/**
 * inf_service_stack_find:
 *
 * Returns: (transfer none) (nullable): the object that the service's `start` returned, or %NULL if
 *   it is not running
 */
gpointer
inf_service_stack_find (InfServiceStack *services, const char *name)
{
  for (guint i = 0; i < services->running->len; i++)
    {
      const Running *one = &g_array_index (services->running, Running, i);
      if (g_str_equal (one->service->name, name))
        return one->object;
    }
  return NULL;
}
