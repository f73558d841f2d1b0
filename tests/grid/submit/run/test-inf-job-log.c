#include "common/inf-error.h"
#include "grid/submit/run/inf-job-log.h"

#include <glib/gstdio.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

typedef struct
{
  char *dir;
  char *path;
  InfJobLog *log;
  GString *received; /* the kind and text of each progress or summary line */
} Fixture;

static void
on_line (const InfProgressLine *line, gpointer user_data)
{
  Fixture *fixture = user_data;

  if (line->kind != INF_PROGRESS_PLAIN)
    g_string_append_printf (fixture->received, "%s:%s;",
                            line->kind == INF_PROGRESS_FRACTION ? "step" : "summary", line->text);
}

static void
open_log (Fixture *fixture)
{
  g_autoptr (GError) error = NULL;

  fixture->log = inf_job_log_open (fixture->path, on_line, fixture, &error);
  g_assert_no_error (error);
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = g_dir_make_tmp ("infinity-log-XXXXXX", NULL);
  fixture->path = g_build_filename (fixture->dir, "job.log", NULL);
  fixture->received = g_string_new (NULL);
  open_log (fixture);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_job_log_close (fixture->log);
  g_string_free (fixture->received, TRUE);
  inf_job_log_remove (fixture->path);
  g_rmdir (fixture->dir);
  g_free (fixture->path);
  g_free (fixture->dir);
}

static void
add (Fixture *fixture, const char *text)
{
  g_autoptr (GBytes) bytes = g_bytes_new (text, strlen (text));

  inf_job_log_add (fixture->log, bytes, FALSE);
}

static void
add_error (Fixture *fixture, const char *text)
{
  g_autoptr (GBytes) bytes = g_bytes_new (text, strlen (text));

  inf_job_log_add (fixture->log, bytes, TRUE);
}

static void
assert_file (Fixture *fixture, const char *expected)
{
  g_autofree char *content = NULL;

  g_assert_true (g_file_get_contents (fixture->path, &content, NULL, NULL));
  g_assert_cmpstr (content, ==, expected);
}

static void
test_chunks_are_stored_in_order (Fixture *fixture, gconstpointer data)
{
  add (fixture, "first li");
  add (fixture, "ne\nsecond");
  assert_file (fixture, "first line\nsecond");
  g_assert_cmpuint (inf_job_log_get_size_bytes (fixture->log), ==, 17);
}

static void
retry (Fixture *fixture)
{
  inf_job_log_end_output (fixture->log);
  inf_job_log_announce_retry (fixture->log, "retrying");
  inf_job_log_begin_attempt (fixture->log);
}

static void
test_retry_repeats_no_output (Fixture *fixture, gconstpointer data)
{
  add (fixture, "one\n");
  retry (fixture);
  add (fixture, "on");
  add (fixture, "e\ntwo\n");
  retry (fixture);
  add (fixture, "one\ntwo\n");
  add (fixture, "one\n");
  inf_job_log_end_output (fixture->log);
  assert_file (fixture, "one\ninfinity: retrying\ntwo\ninfinity: retrying\none\n");
}

#define STALE_OUTPUT                                                                               \
  "infinity: retrying\ninfinity: warning: the standard output so far is from the failed attempt\n"

static void
test_retry_with_other_output_warns (Fixture *fixture, gconstpointer data)
{
  add (fixture, "sum: none\n");
  retry (fixture);
  add (fixture, "sum: ");
  add (fixture, "4\nend\n");
  retry (fixture);
  add (fixture, "sum: 4\n");
  inf_job_log_end_output (fixture->log);
  assert_file (fixture, "sum: none\n" STALE_OUTPUT "sum: 4\nend\n" STALE_OUTPUT "sum: 4\n");
}

static void
test_reopened_log_is_appended_to (Fixture *fixture, gconstpointer data)
{
  add (fixture, "one\n");
  g_clear_pointer (&fixture->log, inf_job_log_close);
  open_log (fixture);
  g_assert_cmpuint (inf_job_log_get_size_bytes (fixture->log), ==, 4);
  add (fixture, "two\n");
  assert_file (fixture, "one\ntwo\n");
}

static void
test_progress_is_reported (Fixture *fixture, gconstpointer data)
{
  add (fixture, "@infinity progress 0.5 hal");
  add (fixture, "f way\n@infinity summary sum is 7\nplain\n");
  g_assert_cmpstr (fixture->received->str, ==, "step:half way;summary:sum is 7;");
}

static void
test_unterminated_last_line_is_reported (Fixture *fixture, gconstpointer data)
{
  add (fixture, "@infinity summary sum is 7");
  g_assert_cmpstr (fixture->received->str, ==, "");
  inf_job_log_end_output (fixture->log);
  g_assert_cmpstr (fixture->received->str, ==, "summary:sum is 7;");
  inf_job_log_end_output (fixture->log);
  g_assert_cmpstr (fixture->received->str, ==, "summary:sum is 7;");
}

/* The callback's data may already be freed by then. */
static void
test_closing_invokes_no_callback (Fixture *fixture, gconstpointer data)
{
  add (fixture, "@infinity summary sum is 7");
  g_clear_pointer (&fixture->log, inf_job_log_close);
  g_assert_cmpstr (fixture->received->str, ==, "");
}

static void
assert_error_line (Fixture *fixture, guint exit_status, const char *expected)
{
  const InfEpilogue *epilogue = inf_job_log_get_epilogue (fixture->log);

  g_assert_cmpstr (inf_epilogue_get_error_line (epilogue, exit_status), ==, expected);
}

static void
test_only_a_recent_line_is_the_cause (Fixture *fixture, gconstpointer data)
{
  const char *shell = "job.sh: line 2: spack: command not found";
  const char *python = "ModuleNotFoundError: No module named 'numpy'";
  /* The line is printed after 10 s. A time of 0 means that there is no such output. */
  const struct
  {
    const char *line;
    guint exit_status, file_ms, output_ms, end_ms;
    gboolean is_cause;
  } cases[] = {
    { shell, 127, 0, 0, 10010, TRUE },        { shell, 1, 9990, 10005, 10010, TRUE },
    { shell, 1, 10200, 0, 10210, FALSE },     { shell, 1, 0, 0, 13000, FALSE },
    { python, 1, 11000, 12000, 25000, TRUE }, { python, 1, 16000, 0, 16010, FALSE },
    { python, 1, 0, 16000, 16010, FALSE },    { python, 1, 0, 0, 60000, FALSE },
  };
  InfEpilogue *epilogue = inf_job_log_get_epilogue (fixture->log);

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      inf_job_log_begin_attempt (fixture->log);
      inf_epilogue_set_time (epilogue, 10 * G_USEC_PER_SEC);
      add_error (fixture, cases[i].line);
      add_error (fixture, "\n");
      inf_epilogue_set_time (epilogue, cases[i].output_ms * 1000);
      add (fixture, cases[i].output_ms ? "step 1\n" : "");
      inf_epilogue_set_last_file (epilogue, "a", cases[i].file_ms ? 1 : 0, cases[i].file_ms * 1000);
      inf_epilogue_set_time (epilogue, cases[i].end_ms * 1000);
      assert_error_line (fixture, cases[i].exit_status, cases[i].is_cause ? cases[i].line : NULL);
      g_assert_cmpint (inf_epilogue_blames_missing (epilogue, cases[i].exit_status), ==,
                       cases[i].is_cause);
    }
}

static void
test_last_output_is_from_the_program (Fixture *fixture, gconstpointer data)
{
  g_autofree char *frame = g_strnfill (74, '-');

  add (fixture, "reading\nerror in line 3\n*****\n\n");
  add_error (fixture, frame);
  add_error (fixture, "\nPrimary job terminated\n  Process name: [[7,1],3]\n");
  add_error (fixture, frame);
  add_error (fixture, "\n[job-1:00002] 1 more process has sent help message\n");
  add_error (fixture, "srun: task 3 on ash exited with status 1\n");
  g_autoptr (InfCause) cause
      = inf_epilogue_explain (inf_job_log_get_epilogue (fixture->log), 1, "ash", TRUE);
  g_autofree char *text = inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);
  g_assert_cmpstr (text, ==, "rank 3 on ash failed");
  assert_error_line (fixture, 1, "error in line 3");
}

static void
test_only_mpiexec_reports_a_lost_daemon (Fixture *fixture, gconstpointer data)
{
  const char *line = "ORTE has lost communication with a remote daemon.\n";
  g_autofree char *frame = g_strnfill (74, '-');
  g_autofree char *framed = g_strconcat ("step 1\n", frame, "\n", line, NULL);
  g_autofree char *quoted = g_strconcat (frame, "\nold.log:\n", line, NULL);

  g_assert_cmpint (inf_epilogue_find_lost_daemon (framed, strlen (framed)), ==, 7);
  g_assert_cmpint (inf_epilogue_find_lost_daemon (framed + 7, strlen (framed + 7)), ==, 0);
  g_assert_cmpint (inf_epilogue_find_lost_daemon (quoted, strlen (quoted)), ==, -1);
  g_assert_cmpint (inf_epilogue_find_lost_daemon (line, strlen (line)), ==, -1);
}

static void
test_last_output_may_be_unterminated (Fixture *fixture, gconstpointer data)
{
  g_autofree char *frame = g_strnfill (74, '-');

  add_error (fixture, "no mesh");
  add_error (fixture, frame);
  add_error (fixture, "\n  Process name: [[7,1],3]\n  Exit code:    1\n");
  add_error (fixture, frame);
  add_error (fixture, "\n");
  g_autoptr (InfCause) cause
      = inf_epilogue_explain (inf_job_log_get_epilogue (fixture->log), 1, "ash", TRUE);
  g_autofree char *text = inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);
  g_assert_cmpstr (text, ==, "rank 3 on ash failed");
  assert_error_line (fixture, 1, "no mesh");
}

static void
test_stderr_is_separated_from_stdout (Fixture *fixture, gconstpointer data)
{
  guint64 turns[5];
  char text[8] = "";

  add_error (fixture, "0");
  add (fixture, "12");
  add_error (fixture, "3");
  g_clear_pointer (&fixture->log, inf_job_log_close);
  open_log (fixture);
  add_error (fixture, "4");
  add (fixture, "56");
  g_autoptr (GUnixFDList) files = inf_job_log_open_files (fixture->path, NULL);
  const int *fds = g_unix_fd_list_peek_fds (files, NULL);
  g_assert_cmpint (read (fds[0], text, sizeof text), ==, 7);
  g_assert_cmpstr (text, ==, "0123456");
  g_assert_cmpint (read (fds[1], turns, sizeof turns), ==, 4 * sizeof *turns);
  for (guint i = 0; i < 4; i++)
    g_assert_cmpuint (GUINT64_FROM_LE (turns[i]), ==, ((guint[]){ 0, 1, 3, 5 })[i]);
  g_assert_cmpint (write (fds[0], "x", 1), ==, -1);
}

/* Ordinary lines are skipped, which must not depend on where the chunks end. */
static void
test_messages_are_found_in_any_chunk (Fixture *fixture, gconstpointer data)
{
  g_autofree char *dashes = g_strnfill (74, '-');
  g_autofree char *text = g_strdup_printf (
      "a\nb\n@infinity summary one\nc\nd\nsh: 1: bc: not found\ne\nf\nlast\n==\nERROR STOP 1\n\n"
      "Error termination. Backtrace:\n#0  0x7f08 in ???\n\tat /my sim/a.f90:4\n[oak:1] x\n%s\n"
      "g\nh\nmpiexec noticed that process rank 3 failed\ni\nj\n%s\n\n",
      dashes, dashes);

  for (gsize step = 1; step <= strlen (text); step++)
    {
      inf_job_log_begin_attempt (fixture->log);
      g_string_truncate (fixture->received, 0);
      for (gsize at = 0; at < strlen (text); at += step)
        {
          g_autofree char *chunk = g_strndup (text + at, step);
          add_error (fixture, chunk);
        }
      const InfEpilogue *epilogue = inf_job_log_get_epilogue (fixture->log);
      g_assert_cmpstr (fixture->received->str, ==, "summary:one;");
      g_assert_cmpuint (inf_job_log_get_missing (fixture->log)->n_items, ==, 1);
      g_assert_cmpstr (inf_epilogue_get_error_line (epilogue, 1), ==, "last");
      g_assert_cmpuint (epilogue->rank, ==, 3);
    }
}

static void
test_missing_directory_is_an_error (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path = g_build_filename (fixture->dir, "gone", "job.log", NULL);
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_job_log_open (path, on_line, fixture, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_FAILED);
}

static void
test_truncation_is_reported (Fixture *fixture, gconstpointer data)
{
  inf_job_log_close (fixture->log);
  g_assert_cmpint (truncate (fixture->path, (256 << 20) - 4), ==, 0);
  open_log (fixture);
  add (fixture, "fits");
  g_assert_false (inf_job_log_is_truncated (fixture->log));
  add (fixture, "!");
  g_assert_true (inf_job_log_is_truncated (fixture->log));
  inf_job_log_close (fixture->log);
  open_log (fixture);
  g_assert_true (inf_job_log_is_truncated (fixture->log));
}

static void
assert_ends_with (Fixture *fixture, const char *expected)
{
  g_autoptr (GMappedFile) file = g_mapped_file_new (fixture->path, FALSE, NULL);
  const char *end = g_mapped_file_get_contents (file) + g_mapped_file_get_length (file);

  g_assert_cmpmem (end - strlen (expected), strlen (expected), expected, strlen (expected));
}

static void
test_long_log_keeps_its_end (Fixture *fixture, gconstpointer data)
{
  g_autofree char *filler = g_strnfill (3 << 20, '.');

  inf_job_log_close (fixture->log);
  g_assert_cmpint (truncate (fixture->path, (256 << 20) - 4), ==, 0);
  open_log (fixture);
  add (fixture, filler);
  add (fixture, "result\n");
  add_error (fixture, "error\n");
  inf_job_log_end_output (fixture->log);
  assert_ends_with (fixture, "...result\nerror\n");
  g_assert_cmpuint (inf_job_log_get_size_bytes (fixture->log), <, (257 << 20) + 200);
  g_assert_true (inf_job_log_is_truncated (fixture->log));
}

static void
test_gap_of_host_is_marked_once (Fixture *fixture, gconstpointer data)
{
  add (fixture, "start");
  inf_job_log_begin_gap (fixture->log);
  guint64 size_bytes = inf_job_log_get_size_bytes (fixture->log);
  inf_job_log_close (fixture->log);
  open_log (fixture);
  inf_job_log_replay_from (fixture->log, 0);
  add (fixture, "start");
  inf_job_log_begin_gap (fixture->log);
  add (fixture, "end");
  inf_job_log_end_output (fixture->log);
  assert_ends_with (fixture, "is kept]\nend");
  g_assert_cmpuint (inf_job_log_get_size_bytes (fixture->log), ==, size_bytes + strlen ("end"));
}

static void
announce (Fixture *fixture, const char *text)
{
  inf_job_log_announce (fixture->log, text);
}

/* Calls @write_text while no file can grow beyond @limit_bytes. */
static void
fail_write (Fixture *fixture, void (*write_text) (Fixture *, const char *), rlim_t limit_bytes)
{
  struct rlimit old;

  signal (SIGXFSZ, SIG_IGN);
  g_test_expect_message (G_LOG_DOMAIN, G_LOG_LEVEL_WARNING, "cannot write a job log*");
  g_assert_no_errno (getrlimit (RLIMIT_FSIZE, &old));
  g_assert_no_errno (setrlimit (RLIMIT_FSIZE, &(struct rlimit){ limit_bytes, old.rlim_max }));
  write_text (fixture, "lost");
  g_assert_no_errno (setrlimit (RLIMIT_FSIZE, &old));
  g_test_assert_expected_messages ();
}

static void
test_lost_notice_is_not_lost_output (Fixture *fixture, gconstpointer data)
{
  add (fixture, "first attempt\n");
  fail_write (fixture, announce, inf_job_log_get_size_bytes (fixture->log));
  add (fixture, "retry\n");
  assert_file (fixture, "first attempt\nretry\n");
  g_assert_false (inf_job_log_is_truncated (fixture->log));
}

static void
test_retry_recovers_from_write_error (Fixture *fixture, gconstpointer data)
{
  fail_write (fixture, add, 0);
  g_assert_true (inf_job_log_is_truncated (fixture->log));
  inf_job_log_announce_retry (fixture->log, "retrying");
  inf_job_log_begin_attempt (fixture->log);
  add (fixture, "lost and found");
  assert_file (fixture, "\ninfinity: warning: the output so far is from a failed attempt, and is "
                        "incomplete\nlost and found");
  g_assert_false (inf_job_log_is_truncated (fixture->log));
}

/* There is room for the text, but not for the offset that marks it as standard error. */
static void
test_full_disk_does_not_mix_streams (Fixture *fixture, gconstpointer data)
{
  fail_write (fixture, add_error, sizeof (guint64) - 1);
  assert_file (fixture, "");
  g_assert_true (inf_job_log_is_truncated (fixture->log));
}

static void
test_unfinished_replay_spares_the_retry (Fixture *fixture, gconstpointer data)
{
  add (fixture, "first attempt\n");
  inf_job_log_replay_from (fixture->log, 0);
  add (fixture, "first");
  inf_job_log_begin_attempt (fixture->log);
  add (fixture, "retry\n");
  assert_file (fixture, "first attempt\nretry\n");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(path, func) g_test_add ("/job-log/" path, Fixture, NULL, set_up, func, tear_down)
  ADD ("chunks-are-stored-in-order", test_chunks_are_stored_in_order);
  ADD ("long-log-keeps-its-end", test_long_log_keeps_its_end);
  ADD ("gap-of-host-is-marked-once", test_gap_of_host_is_marked_once);
  ADD ("reopened-log-is-appended-to", test_reopened_log_is_appended_to);
  ADD ("retry-repeats-no-output", test_retry_repeats_no_output);
  ADD ("retry-with-other-output-warns", test_retry_with_other_output_warns);
  ADD ("progress-is-reported", test_progress_is_reported);
  ADD ("only-a-recent-line-is-the-cause", test_only_a_recent_line_is_the_cause);
  ADD ("unterminated-last-line-is-reported", test_unterminated_last_line_is_reported);
  ADD ("closing-invokes-no-callback", test_closing_invokes_no_callback);
  ADD ("last-output-is-from-the-program", test_last_output_is_from_the_program);
  ADD ("only-mpiexec-reports-a-lost-daemon", test_only_mpiexec_reports_a_lost_daemon);
  ADD ("last-output-may-be-unterminated", test_last_output_may_be_unterminated);
  ADD ("stderr-is-separated-from-stdout", test_stderr_is_separated_from_stdout);
  ADD ("messages-are-found-in-any-chunk", test_messages_are_found_in_any_chunk);
  ADD ("unfinished-replay-spares-the-retry", test_unfinished_replay_spares_the_retry);
  ADD ("truncation-is-reported", test_truncation_is_reported);
  ADD ("lost-notice-is-not-lost-output", test_lost_notice_is_not_lost_output);
  ADD ("retry-recovers-from-write-error", test_retry_recovers_from_write_error);
  ADD ("full-disk-does-not-mix-streams", test_full_disk_does_not_mix_streams);
  ADD ("missing-directory-is-an-error", test_missing_directory_is_an_error);
  return g_test_run ();
}
