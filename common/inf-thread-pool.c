#include "common/inf-thread-pool.h"

#include "common/inf-error.h"

#include <signal.h>

#define IDLE_TIMEOUT_US (2 * G_TIME_SPAN_SECOND)

typedef struct
{
  InfThreadPoolFunc func;
  gpointer data;
} Task;

static Task *
await_task_locked (InfThreadPool *pool)
{
  gint64 deadline_us = g_get_monotonic_time () + IDLE_TIMEOUT_US;

  while (g_queue_is_empty (&pool->queue)
         && g_cond_wait_until (&pool->queued, &pool->lock, deadline_us))
    ;
  return g_queue_pop_head (&pool->queue);
}

static gpointer
run_tasks (gpointer data)
{
  InfThreadPool *pool = data;
  sigset_t blocked;
  Task *task;

  /* Crashes must still reach the handlers of sanitizers. */
  sigfillset (&blocked);
  sigdelset (&blocked, SIGSEGV);
  sigdelset (&blocked, SIGBUS);
  pthread_sigmask (SIG_BLOCK, &blocked, NULL);

  g_mutex_lock (&pool->lock);
  while ((task = await_task_locked (pool)))
    {
      g_mutex_unlock (&pool->lock);
      task->func (task->data);
      g_free (task);
      g_mutex_lock (&pool->lock);
      pool->n_tasks--;
    }
  pool->n_threads--;
  g_mutex_unlock (&pool->lock);
  return NULL;
}

/* Makes sure that a thread is free for one more task. */
static gboolean
provide_thread_locked (InfThreadPool *pool, GError **error)
{
  g_autoptr (GThread) thread = NULL;

  if (pool->n_tasks < pool->n_threads)
    return TRUE;
  if (pool->n_threads >= pool->max_threads)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "all %u threads for '%s' are busy; try again later", pool->max_threads,
                          pool->name);
  thread = g_thread_try_new (pool->name, run_tasks, pool, error);
  pool->n_threads += thread != NULL;
  return thread != NULL;
}

static void
queue_locked (InfThreadPool *pool, InfThreadPoolFunc func, gpointer data)
{
  g_queue_push_tail (&pool->queue, g_memdup2 (&(Task){ func, data }, sizeof (Task)));
  pool->n_tasks++;
  g_cond_signal (&pool->queued);
}

/**
 * inf_thread_pool_push:
 *
 * Calls @func in a thread, after earlier tasks if the pool is full. Use this for work that ends
 * without the help of a peer. Aborts, like g_thread_new(), if not even one thread can be created.
 */
void
inf_thread_pool_push (InfThreadPool *pool, InfThreadPoolFunc func, gpointer data)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&pool->lock);
  g_autoptr (GError) error = NULL;

  if (!provide_thread_locked (pool, &error) && pool->n_threads == 0)
    g_error ("cannot create a thread for '%s': %s", pool->name, error->message);
  queue_locked (pool, func, data);
}

/**
 * inf_thread_pool_try_run:
 * @error: #INF_ERROR_REFUSED if the pool is full, or a #GThreadError
 *
 * Calls @func in a thread now or never. Use this for streams: a queued stream would look stalled to
 * both ends, and could wait for one that is queued on another node.
 */
gboolean
inf_thread_pool_try_run (InfThreadPool *pool, InfThreadPoolFunc func, gpointer data, GError **error)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&pool->lock);

  if (!provide_thread_locked (pool, error))
    return FALSE;
  queue_locked (pool, func, data);
  return TRUE;
}
