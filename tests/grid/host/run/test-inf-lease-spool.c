#include "common/inf-error.h"
#include "grid/host/run/inf-lease-spool.h"
#include "grid/lease/inf-spool-frame.h"
#include "tests/isolated-dirs.h"

#include <fcntl.h>
#include <glib-unix.h>
#include <unistd.h>

#define MIB (1024 * 1024)

typedef struct
{
  InfLeaseSpool *spool;
  int fd; /* the program's standard output */
  guint64 printed_bytes, received_bytes, offset;
  int exit_status;
  guint n_gaps;
  guint8 last_byte;
} Job;

static Job
start (const char *dir, gboolean is_streamed)
{
  InfLeaseSpool *spool = inf_lease_spool_new ();
  int fds[2];

  g_assert_no_errno (g_mkdir_with_parents (g_get_user_cache_dir (), 0700));
  g_assert_no_errno (pipe2 (fds, O_NONBLOCK));
  inf_lease_spool_prepare (spool, dir, is_streamed);
  inf_lease_spool_capture (spool, fds[0], open ("/dev/null", O_RDONLY));
  return (Job){ spool, fds[1], .exit_status = -1 };
}

/* Returns %FALSE if the program would block. */
static gboolean
print (Job *job)
{
  static const char text[INF_SPOOL_MAX_DATA_BYTES];

  while (g_main_context_iteration (NULL, FALSE))
    ;
  gssize n = write (job->fd, text, sizeof text);
  job->printed_bytes += (guint64)MAX (n, 0);
  return n > 0;
}

static void
on_done (GObject *source, GAsyncResult *result, gpointer ret_result)
{
  *(GAsyncResult **)ret_result = g_object_ref (result);
}

static void
finish (Job *job)
{
  g_autoptr (GAsyncResult) result = NULL;

  close (job->fd);
  inf_lease_spool_set_exit_status (job->spool, 7);
  inf_lease_spool_finish_async (job->spool, on_done, &result);
  while (!result)
    g_main_context_iteration (NULL, TRUE);
}

/* Returns whether there was anything to read. */
static gboolean
follow (Job *job, GError **error)
{
  g_autoptr (GAsyncResult) result = NULL;
  InfSpoolFrame frame;
  gsize size_bytes = 0;

  inf_lease_spool_acknowledge (job->spool, job->offset);
  inf_lease_spool_read_async (job->spool, job->offset, on_done, &result);
  while (!result)
    g_main_context_iteration (NULL, TRUE);
  g_autoptr (GBytes) bytes = inf_lease_spool_read_finish (result, error);
  const guint8 *data = bytes ? g_bytes_get_data (bytes, &size_bytes) : NULL;
  for (gsize at = 0, n; at < size_bytes; at += n)
    {
      n = inf_spool_frame_parse (data + at, size_bytes - at, &frame);
      g_assert_cmpuint (n, >, 0);
      g_assert_cmpint (job->exit_status, ==, -1);
      if (frame.type == INF_SPOOL_EXIT)
        job->exit_status = frame.data[0];
      else if (frame.type == INF_SPOOL_STDOUT)
        {
          job->received_bytes += frame.size_bytes;
          job->last_byte = frame.data[frame.size_bytes - 1];
        }
      else if (frame.type == INF_SPOOL_TRUNCATED)
        job->n_gaps++;
    }
  job->offset += size_bytes;
  return size_bytes > 0;
}

static void
assert_complete_after_restart (Job *job)
{
  finish (job);
  g_object_unref (job->spool);
  job->spool = inf_lease_spool_new ();
  inf_lease_spool_restore (job->spool, g_get_user_cache_dir ());
  while (follow (job, NULL))
    ;
  g_assert_cmpuint (job->received_bytes, ==, job->printed_bytes);
  g_assert_cmpint (job->exit_status, ==, 7);
}

static void
test_saved_output_needs_no_reader (void)
{
  Job job = start (g_get_user_cache_dir (), FALSE);

  while (job.printed_bytes < 5 * MIB)
    print (&job);
  g_assert_true (follow (&job, NULL));
  assert_complete_after_restart (&job);
  g_assert_cmpuint (inf_lease_spool_get_disk_bytes (job.spool), ==, job.offset);
  g_object_unref (job.spool);
}

static void
test_streamed_output_waits_for_its_reader (void)
{
  Job job = start (g_get_user_cache_dir (), TRUE);
  g_autoptr (GError) error = NULL;

  while (job.printed_bytes < 260 * MIB)
    {
      while (print (&job))
        g_assert_cmpuint (job.printed_bytes - job.received_bytes, <, 3 * MIB);
      inf_lease_spool_acknowledge (job.spool, G_MAXINT64);
      follow (&job, NULL);
    }
  g_assert_cmpuint (inf_lease_spool_get_disk_bytes (job.spool), ==, 0);
  assert_complete_after_restart (&job);
  job.offset = 0;
  follow (&job, &error);
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  g_object_unref (job.spool);
}

static void
on_failed (InfLeaseSpool *spool, const InfCause *cause, guint *n_failures)
{
  ++*n_failures;
}

static void
test_write_error_withholds_exit_status (void)
{
  Job job = start ("/dev/null", FALSE);
  guint n_failures = 0;

  g_signal_connect (job.spool, "failed", G_CALLBACK (on_failed), &n_failures);
  print (&job);
  finish (&job);
  while (follow (&job, NULL))
    ;
  g_assert_cmpuint (n_failures, ==, 1);
  g_assert_cmpint (job.exit_status, ==, -1);
  g_object_unref (job.spool);
}

static void
test_full_spool_keeps_the_end (void)
{
  Job job = start (g_get_user_cache_dir (), FALSE);

  while (job.printed_bytes < 260 * MIB)
    if (!print (&job))
      g_main_context_iteration (NULL, TRUE);
  while (write (job.fd, "!", 1) < 0)
    g_main_context_iteration (NULL, TRUE);
  finish (&job);
  while (follow (&job, NULL))
    ;
  g_assert_cmpuint (job.n_gaps, ==, 1);
  g_assert_cmpuint (job.last_byte, ==, '!');
  g_assert_cmpuint (job.received_bytes, <, 258 * MIB);
  g_assert_cmpint (job.exit_status, ==, 7);
  g_object_unref (job.spool);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, G_TEST_OPTION_ISOLATE_DIRS, NULL);
  isolated_dirs_add_test ("/lease-spool/saved-output-needs-no-reader",
                          test_saved_output_needs_no_reader);
  isolated_dirs_add_test ("/lease-spool/streamed-output-waits-for-its-reader",
                          test_streamed_output_waits_for_its_reader);
  isolated_dirs_add_test ("/lease-spool/write-error-withholds-exit-status",
                          test_write_error_withholds_exit_status);
  isolated_dirs_add_test ("/lease-spool/full-spool-keeps-the-end", test_full_spool_keeps_the_end);
  return g_test_run ();
}
