#include "grid/software/inf-missing.h"

static void
assert_reports (const char *output, gboolean only_errors, const char *expected)
{
  g_auto (GStrv) lines = g_strsplit (output, "\n", 0);
  InfMissingMessages reports = { 0 };

  for (char **line = lines; *line; line++)
    inf_missing_messages_add_line (&reports, *line);

  g_auto (GStrv) items = inf_missing_messages_list (&reports, only_errors);
  g_autofree char *found = g_strjoinv (", ", items);
  g_assert_cmpstr (found, ==, expected);
}

static void
test_errors (void)
{
  static const char *const cases[][2] = {
    { "./job.sh: 3: bc: not found", "command bc" },
    { "/a b/job.sh: 3: /a b/job.sh: bc: not found", "command bc" },
    { "sh: 1: exec: g++: not found", "command g++" },
    { "sh: 1: /usr/bin/bc: not found", "command bc" },
    { "./job.sh: line 3: jq: command not found", "command jq" },
    { "bash: line 1: /usr/bin/jq: No such file or directory", "command jq" },
    { "/usr/bin/env: 'perl': No such file or directory", "command perl" },
    { "timeout: failed to run command ‘bc’: No such file or directory", "command bc" },
    { "sh: 1: /a b/env/bin/python: not found", "path /a b/env/bin/python" },
    { "job: line 2: ../env/bin/python: No such file or directory", "path ../env/bin/python" },
    { "xargs: bc: No such file or directory", "command bc" },
    { "Can't exec \"bc\": No such file or directory at x.pl line 1.", "command bc" },
    { "  File \"/usr/lib/python3.11/subprocess.py\", line 1901, in _execute_child\n"
      "    raise child_exception_type(errno_num, err_msg, err_filename)\n"
      "FileNotFoundError: [Errno 2] No such file or directory: 'gnuplot'",
      "command gnuplot" },
    { "./a: error while loading shared libraries: libz.so.1: cannot open shared object file: No "
      "such file or directory",
      "library libz.so.1" },
    { "ModuleNotFoundError: No module named 'scipy.linalg'", "python scipy.linalg" },
    { "/usr/bin/python3: No module named yaml", "python yaml" },
    { "Can't locate List/Util.pm in @INC (you may need to install it)", "perl List::Util" },
    { "sh: 1: bc: not found\nsh: 1: bc: not found\nsh: 2: dc: not found",
      "command bc, command dc" },
  };

  for (gsize i = 0; i < G_N_ELEMENTS (cases); i++)
    assert_reports (cases[i][0], TRUE, cases[i][1]);
}

static void
test_warnings (void)
{
  static const char *const cases[][2] = {
    { "OSError: libfftw3.so.3: cannot open shared object file: No such file",
      "library libfftw3.so.3" },
    { "UserWarning: plotting is off (No module named 'matplotlib')", "python matplotlib" },
  };

  for (gsize i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      assert_reports (cases[i][0], FALSE, cases[i][1]);
      assert_reports (cases[i][0], TRUE, "");
    }
}

static void
test_paths_are_ignored (void)
{
  InfMissing missing;

  assert_reports ("sh: 1: /home/ada/.ssh/id_rsa: not found\n"
                  "sh: 1: ../secret: not found\n"
                  "sh: 1: ..: not found\n"
                  "bash: /usr/bin/../../home/ada/x: command not found\n"
                  "a: error while loading shared libraries: /home/ada/x.so: cannot open shared "
                  "object file\n"
                  "a: error while loading shared libraries: notes.txt: cannot open shared object\n"
                  "ModuleNotFoundError: No module named '..secret'\n"
                  "Can't locate /home/ada/X.pm in @INC\n"
                  "Can't locate ../X.pm in @INC\n"
                  "FileNotFoundError: [Errno 2] No such file or directory: 'data'\n",
                  FALSE, "");
  g_assert_false (inf_missing_from_text ("command a/b", &missing));
  g_assert_false (inf_missing_from_text ("command ", &missing));
  g_assert_false (inf_missing_from_text ("file a", &missing));
}

static void
test_warnings_leave_space_for_errors (void)
{
  InfMissingMessages reports = { 0 };

  for (guint i = 0; i < 1000; i++)
    {
      g_autofree char *line = g_strdup_printf (
          i < 500 ? "warning: No module named 'm%u'" : "sh: 1: c%u: not found", i);

      inf_missing_messages_add_line (&reports, line);
    }

  g_auto (GStrv) items = inf_missing_messages_list (&reports, FALSE);
  g_assert_cmpuint (g_strv_length (items), ==, INF_MISSING_MAX_MESSAGES);
  g_assert_true (g_strv_contains ((const char *const *)items, "command c500"));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/missing/errors", test_errors);
  g_test_add_func ("/missing/warnings", test_warnings);
  g_test_add_func ("/missing/paths-are-ignored", test_paths_are_ignored);
  g_test_add_func ("/missing/warnings-leave-space-for-errors",
                   test_warnings_leave_space_for_errors);
  return g_test_run ();
}
