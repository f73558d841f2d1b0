#include "common/inf-error.h"
#include "grid/submit/run/inf-job-stdin.h"

#include <fcntl.h>
#include <glib-unix.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

/* This is many times the capacity of a pipe. */
#define MUCH_BYTES (8 * 1024 * 1024)

static int
open_or_fail (InfJobStdin *in)
{
  g_autoptr (GError) error = NULL;
  int fd = inf_job_stdin_open (in, &error);

  g_assert_no_error (error);
  return fd;
}

typedef struct
{
  GByteArray *got;
  gboolean has_ended;
} Reader;

static gboolean
on_readable (int fd, GIOCondition condition, gpointer user_data)
{
  Reader *reader = user_data;
  guint8 part[65536];
  gssize size = read (fd, part, sizeof part);

  if (size > 0)
    g_byte_array_append (reader->got, part, (guint)size);
  reader->has_ended = size == 0;
  return size > 0 ? G_SOURCE_CONTINUE : G_SOURCE_REMOVE;
}

/* Returns: (transfer full): everything up to the end of @fd, which is then closed */
static GBytes *
read_all (int fd)
{
  Reader reader = { g_byte_array_new (), FALSE };

  g_unix_fd_add (fd, G_IO_IN, on_readable, &reader);
  while (!reader.has_ended)
    g_main_context_iteration (NULL, TRUE);
  close (fd);
  return g_byte_array_free_to_bytes (reader.got);
}

static void
assert_reads (int fd, const char *text)
{
  g_autoptr (GBytes) got = read_all (fd);

  g_assert_cmpmem (g_bytes_get_data (got, NULL), g_bytes_get_size (got), text, strlen (text));
}

static void
test_file_is_read_by_each_attempt (void)
{
  g_autofree char *path = NULL;
  int fd = g_file_open_tmp ("inf-stdin-XXXXXX", &path, NULL);
  char line[4];

  g_assert_cmpint (write (fd, "one\ntwo\n", 8), ==, 8);
  lseek (fd, 0, SEEK_SET);
  g_assert_cmpint (read (fd, line, 4), ==, 4);
  g_autoptr (InfJobStdin) in = inf_job_stdin_new (fcntl (fd, F_DUPFD_CLOEXEC, 3));
  assert_reads (open_or_fail (in), "two\n");
  assert_reads (open_or_fail (in), "two\n");
  /* The offset of a shell that reads the same file must not change. */
  g_assert_cmpint (lseek (fd, 0, SEEK_CUR), ==, 4);
  close (fd);
  unlink (path);
}

static gpointer
write_much (gpointer data)
{
  int fd = GPOINTER_TO_INT (data);
  g_autofree guint8 *much = g_malloc (MUCH_BYTES);

  for (gsize i = 0; i < MUCH_BYTES; i++)
    much[i] = (guint8)(i * i >> 8);
  for (gsize done = 0; done < MUCH_BYTES;)
    {
      gssize size = write (fd, much + done, MUCH_BYTES - done);
      g_assert_cmpint (size, >, 0);
      done += (gsize)size;
    }
  close (fd);
  return g_steal_pointer (&much);
}

static void
test_pipe_arrives_whole (void)
{
  int fds[2];

  g_assert_true (g_unix_open_pipe (fds, FD_CLOEXEC, NULL));
  g_autoptr (InfJobStdin) in = inf_job_stdin_new (fds[0]);
  GThread *writer = g_thread_new ("writer", write_much, GINT_TO_POINTER (fds[1]));
  g_autoptr (GBytes) got = read_all (open_or_fail (in));
  g_autofree guint8 *much = g_thread_join (writer);

  g_assert_cmpmem (g_bytes_get_data (got, NULL), g_bytes_get_size (got), much, MUCH_BYTES);
}

static void
test_pipe_is_read_once (void)
{
  g_autoptr (GError) error = NULL;
  int fds[2];

  g_assert_true (g_unix_open_pipe (fds, FD_CLOEXEC, NULL));
  g_autoptr (InfJobStdin) in = inf_job_stdin_new (fds[0]);
  /* An attempt that received no data does not prevent a retry. */
  close (open_or_fail (in));
  int second = open_or_fail (in);
  g_assert_cmpint (write (fds[1], "once", 4), ==, 4);
  close (fds[1]);
  assert_reads (second, "once");
  g_assert_cmpint (inf_job_stdin_open (in, &error), ==, -1);
  g_assert_error (error, INF_ERROR, INF_ERROR_FAILED);
}

/* A reader that closes the pipe must not kill this process or make it spin. */
static void
test_reader_that_leaves (void)
{
  int fds[2];

  g_assert_true (g_unix_open_pipe (fds, FD_CLOEXEC, NULL));
  g_autoptr (InfJobStdin) in = inf_job_stdin_new (fds[0]);
  close (open_or_fail (in));
  g_assert_cmpint (write (fds[1], "unread", 6), ==, 6);
  while (g_main_context_iteration (NULL, FALSE))
    ;
  close (fds[1]);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  signal (SIGPIPE, SIG_IGN); /* as infinityd does */
  g_test_add_func ("/job-stdin/file", test_file_is_read_by_each_attempt);
  g_test_add_func ("/job-stdin/pipe", test_pipe_arrives_whole);
  g_test_add_func ("/job-stdin/pipe-once", test_pipe_is_read_once);
  g_test_add_func ("/job-stdin/reader-leaves", test_reader_that_leaves);
  return g_test_run ();
}
