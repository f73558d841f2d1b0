#pragma once

#include <glib.h>

/**
 * InfThreadPool:
 * @name: the name of the threads, at most 15 bytes
 * @max_threads: the most tasks that run at once
 *
 * A bounded set of threads for one kind of work that may block for long, and would therefore starve
 * the pool of g_task_run_in_thread(). Declare it as a static variable and leave the other fields
 * zero. Work that other work waits for needs a pool of its own. Thread-safe.
 *
 * Unlike those of a #GThreadPool, the threads never move to another pool, so tasks may change their
 * scheduling policy. Signals are blocked, so writing to a closed pipe only fails with EPIPE.
 */
typedef struct
{
  const char *name;
  guint max_threads;

  /*< private >*/
  GMutex lock;
  GCond queued;
  GQueue queue;
  guint n_threads;
  guint n_tasks; /* queued or running */
} InfThreadPool;

typedef void (*InfThreadPoolFunc) (gpointer data);

void inf_thread_pool_push (InfThreadPool *pool, InfThreadPoolFunc func, gpointer data);
gboolean inf_thread_pool_try_run (InfThreadPool *pool, InfThreadPoolFunc func, gpointer data,
                                  GError **error);
