#include "libinfinity/views/inf-report-filter.h"

#include <string.h>

/* Filters @log both in one piece and one byte at a time. */
static void
check (const char *log, const char *expected)
{
  InfReportFilter whole = { 0 };
  InfReportFilter pieces = { 0 };
  g_autoptr (GByteArray) out = g_byte_array_new ();
  g_autoptr (GByteArray) slowly = g_byte_array_new ();

  inf_report_filter_feed (&whole, (const guint8 *)log, strlen (log), out);
  for (gsize i = 0; log[i]; i++)
    inf_report_filter_feed (&pieces, (const guint8 *)log + i, 1, slowly);
  inf_report_filter_finish (&whole, out);
  inf_report_filter_finish (&pieces, slowly);
  g_assert_cmpmem (out->data, out->len, expected, strlen (expected));
  g_assert_cmpmem (slowly->data, slowly->len, expected, strlen (expected));
}

static void
test_reports_are_left_out (void)
{
  check ("one\n@infinity progress 0.5 half\ntwo\n@infinity summary done\n", "one\ntwo\n");
  check ("@infinity progress 0.1", "");
}

static void
test_similar_lines_are_kept (void)
{
  check ("a @infinity progress\n", "a @infinity progress\n");
  check ("@infinite\n@infinity\n@\n\n", "@infinite\n@infinity\n@\n\n");
  check ("one\n@infinity", "one\n@infinity");
}

static void
test_raw_output_is_kept (void)
{
  check ("@infinity summary a\n@infinity raw\n@infinity summary b\n", "@infinity summary b\n");
  check ("@infinity ra\n@infinity rawer\n@infinity not raw\n@infinity summary b\n", "");
}

#define FRAME "--------------------------------------------------------------------------\n"

static void
test_only_banners_are_taken (void)
{
  const char *others
      = FRAME "residuals\n" FRAME FRAME "mpiexec has exited due to process rank 0 with PID 0 "
              "on\nnode elm exiting improperly.\n" FRAME;
  const char *of_version_5 = FRAME
      "MPI_ABORT was invoked on rank 1 in communicator MPI_COMM_WORLD\n"
      "  Proc: [[3792,1],1]\n  Errorcode: 3\n\nNOTE: …\n…\nexactly when Open MPI kills "
      "them.\n" FRAME FRAME
      "prterun has exited due to process rank 1 with PID 0 on node elm calling\n"
      "\"abort\". This may …\nterminated by signals sent by prterun (as reported here).\n" FRAME
          FRAME "prterun noticed that process rank 1 with PID 16096 on node elm exited on\n"
      "signal 11 (Segmentation fault).\n" FRAME FRAME
      "prterun detected that one or more processes exited with non-zero status,\n"
      "… to do so was:\n\n   Process name: [prterun-elm-7@1,0]\n   Exit code:    1\n" FRAME;
  char *text = g_strconcat (others, of_version_5, NULL);
  g_autoptr (GBytes) log = g_bytes_new_take (text, strlen (text));
  g_autoptr (GString) banners = g_string_new (NULL);
  g_autoptr (GBytes) rest = inf_report_filter_take_banners (log, banners);

  g_assert_cmpstr (banners->str, ==, of_version_5);
  g_assert_cmpmem (g_bytes_get_data (rest, NULL), g_bytes_get_size (rest), others, strlen (others));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/report-filter/reports-are-left-out", test_reports_are_left_out);
  g_test_add_func ("/report-filter/similar-lines-are-kept", test_similar_lines_are_kept);
  g_test_add_func ("/report-filter/raw-output-is-kept", test_raw_output_is_kept);
  g_test_add_func ("/report-filter/only-banners-are-taken", test_only_banners_are_taken);
  return g_test_run ();
}
