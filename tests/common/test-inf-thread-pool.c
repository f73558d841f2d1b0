#include "common/inf-error.h"
#include "common/inf-thread-pool.h"

#include <errno.h>
#include <unistd.h>

#define MAX_THREADS 3
#define N_TASKS 50
#define TIMEOUT_US (60 * G_TIME_SPAN_SECOND)

static GAsyncQueue *started; /* of GThread */

static void
wait_for_permit (gpointer permits)
{
  g_async_queue_push (started, g_thread_self ());
  g_async_queue_pop (permits);
}

static GThread *
await_start (void)
{
  GThread *thread = g_async_queue_timeout_pop (started, TIMEOUT_US);

  g_assert_nonnull (thread);
  return thread;
}

static void
permit (GAsyncQueue *permits, guint n_tasks)
{
  while (n_tasks-- > 0)
    g_async_queue_push (permits, permits);
}

static void
test_queued_tasks_share_threads (void)
{
  static InfThreadPool pool = { .name = "test", .max_threads = MAX_THREADS };
  static GAsyncQueue *permits; /* outlives the tasks */
  g_autoptr (GHashTable) threads = g_hash_table_new (NULL, NULL);

  permits = g_async_queue_new ();
  for (guint i = 0; i < N_TASKS; i++)
    inf_thread_pool_push (&pool, wait_for_permit, permits);
  for (guint i = 0; i < N_TASKS; i++)
    {
      if (i >= MAX_THREADS)
        permit (permits, 1);
      g_hash_table_add (threads, await_start ());
    }
  permit (permits, MAX_THREADS);
  g_assert_cmpuint (g_hash_table_size (threads), ==, MAX_THREADS);
}

static void
test_full_pool_refuses_and_recovers (void)
{
  static InfThreadPool pool = { .name = "test", .max_threads = MAX_THREADS };
  static GAsyncQueue *permits; /* outlives the tasks */
  static InfThreadPool other = { .name = "other", .max_threads = 1 };
  gint64 deadline_us = g_get_monotonic_time () + TIMEOUT_US;
  g_autoptr (GError) error = NULL;

  permits = g_async_queue_new ();
  for (guint i = 0; i < MAX_THREADS; i++)
    {
      g_assert_true (inf_thread_pool_try_run (&pool, wait_for_permit, permits, NULL));
      await_start ();
    }
  g_assert_false (inf_thread_pool_try_run (&pool, wait_for_permit, permits, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_REFUSED);

  g_assert_true (inf_thread_pool_try_run (&other, wait_for_permit, permits, NULL));
  await_start ();

  permit (permits, MAX_THREADS + 2);
  while (!inf_thread_pool_try_run (&pool, wait_for_permit, permits, NULL))
    g_assert_cmpint (g_get_monotonic_time (), <, deadline_us);
  await_start ();
}

static void
write_to_closed_pipe (gpointer data)
{
  int fds[2];

  g_assert_no_errno (pipe (fds));
  close (fds[0]);
  g_assert_true (write (fds[1], "x", 1) < 0 && errno == EPIPE);
  close (fds[1]);
  g_async_queue_push (started, g_thread_self ());
}

static void
test_closed_pipe_does_not_kill (void)
{
  static InfThreadPool pool = { .name = "test", .max_threads = 1 };

  inf_thread_pool_push (&pool, write_to_closed_pipe, NULL);
  await_start ();
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  started = g_async_queue_new ();
  g_test_add_func ("/thread-pool/queued-tasks-share-threads", test_queued_tasks_share_threads);
  g_test_add_func ("/thread-pool/full-pool-refuses-and-recovers",
                   test_full_pool_refuses_and_recovers);
  g_test_add_func ("/thread-pool/closed-pipe-does-not-kill", test_closed_pipe_does_not_kill);
  return g_test_run ();
}
