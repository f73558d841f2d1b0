#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* Directory trees as job inputs and outputs. No file may be lost silently. */

static void
write_program (Grid *grid, const char *name, const char *script)
{
  g_autofree char *chmod = g_strdup_printf ("chmod 755 /tmp/%s", name);

  grid_write (grid, "oak", name, script);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", chmod, NULL), ==, 0);
}

static void
check (Grid *grid, const char *script)
{
  if (lab_fixture_sh (grid->lab, "oak", script, NULL) != 0)
    g_error ("check failed: %s", script);
}

static void
test_output_tree_is_retrieved (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autoptr (GridResult) run = NULL;

  grid_set_hosting (grid, "oak", FALSE);
  write_program (grid, "solve.sh",
                 "#!/bin/sh -e\n"
                 "mkdir -p .state logs/empty processor0/0.1 fields\n"
                 "echo 7 > .state/seed\n"
                 "echo p > processor0/0.1/p\n"
                 "cd fields; seq 5000 | xargs touch; cd ..\n"
                 "ln -s processor0 latest\n"
                 "ln -s $PWD/.state/seed processor0/seed\n"
                 "printf '#!/bin/sh\\necho plotted\\n' > plot.sh\n"
                 "chmod +x plot.sh\n");
  run = grid_call (grid, "oak", "run", "--name", "all", "--to", "/tmp/out", "/tmp/solve.sh", NULL);
  g_assert_cmpint (run->status, ==, 0);
  check (grid, "test $(ls /tmp/out/fields | wc -l) = 5000");
  check (grid, "test -L /tmp/out/latest && test $(cat /tmp/out/processor0/0.1/p) = p");
  check (grid, "test $(cat /tmp/out/processor0/seed) = 7");
  check (grid, "test -d /tmp/out/logs/empty && test $(/tmp/out/plot.sh) = plotted");
  g_autoptr (JsonNode) result = grid_json (grid, "oak", "results", "all-1", NULL);
  g_assert_true (json_object_get_boolean_member (json_node_get_object (result), "complete"));
  grid_must (grid, "oak", "results", "--verify", "all-1", NULL);
}

static void
test_missing_outputs_are_reported (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autoptr (GridResult) run = NULL;

  grid_set_hosting (grid, "oak", FALSE);
  write_program (grid, "leave.sh",
                 "#!/bin/sh -e\n"
                 "echo 1 > sum.txt\n"
                 "ln -s / users\n"
                 "mkfifo queue\n");
  run = grid_call (grid, "oak", "run", "--name", "some", "/tmp/leave.sh", NULL);
  g_assert_cmpint (run->status, ==, 0);
  g_assert_nonnull (strstr (run->err, "2 of the job's files could not be retrieved"));
  g_autoptr (JsonNode) result = grid_json (grid, "oak", "results", "some-1", NULL);
  JsonObject *object = json_node_get_object (result);
  g_assert_false (json_object_get_boolean_member (object, "complete"));
  JsonObject *users = grid_find (json_object_get_member (object, "missing"), "name", "users");
  g_assert_nonnull (users);
  g_assert_nonnull (strstr (json_object_get_string_member (users, "reason"), "link"));
  g_assert_cmpstr (json_object_get_string_member (users, "host"), ==, "elm");
  g_autoptr (GridResult) shown = grid_call (grid, "oak", "results", "some-1", NULL);
  g_assert_nonnull (strstr (shown->out, "queue"));
}

/* A case directory as in OpenFOAM: the program runs scripts and imports Python modules next to
 * it, and relies on empty directories. */
static void
test_input_tree_is_staged (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autoptr (GridResult) run = NULL;

  grid_set_hosting (grid, "oak", FALSE);
  check (grid,
         "mkdir -p /tmp/case/0 /tmp/case/system/deep/er /tmp/case/lib && cd /tmp/case && "
         "echo 'def answer(): return 42' > model.py && echo dict > system/deep/er/dict && "
         "printf '#!/bin/sh\\necho helped > helped\\n' > lib/help.sh && chmod +x lib/help.sh && "
         "ln -s system/deep latest && echo 3 > /tmp/mesh-3.dat && "
         "for i in $(seq 300); do echo $i > system/f$i; done");
  write_program (grid, "case/solve.py",
                 "#!/usr/bin/python3\n"
                 "import os, subprocess, model\n"
                 "assert os.listdir('0') == []\n"
                 "assert len(os.listdir('system')) == 301\n"
                 "subprocess.run(['lib/help.sh'], check=True)\n"
                 "open('out.txt', 'w').write('%d %s %s' % (model.answer(),\n"
                 "    open('latest/er/dict').read().strip(), open('mesh.dat').read()))\n");
  run = grid_call (grid, "oak", "run", "--input", "/tmp/case=.", "--input",
                   "/tmp/mesh-3.dat=mesh.dat", "--to", "/tmp/out", "/tmp/case/solve.py", NULL);
  g_assert_cmpint (run->status, ==, 0);
  check (grid,
         "test \"$(cat /tmp/out/out.txt)\" = '42 dict 3' && test $(cat /tmp/out/helped) = helped");
  /* Unchanged inputs are not copied back. */
  check (grid, "test ! -e /tmp/out/system && test ! -e /tmp/out/solve.py");
}

static void
test_existing_files_are_not_overwritten (void)
{
  g_autoptr (Grid) grid = grid_start (1);
  g_autoptr (GridResult) run = NULL, again = NULL;

  write_program (grid, "sum.sh", "#!/bin/sh\necho new > sum.txt; echo more > more.txt\n");
  check (grid, "mkdir /tmp/out && echo mine > /tmp/out/sum.txt");
  run = grid_call (grid, "oak", "run", "--to", "/tmp/out", "/tmp/sum.sh", NULL);
  g_assert_cmpint (run->status, ==, 125);
  g_assert_nonnull (strstr (run->err, "not overwritten in /tmp/out: sum.txt"));
  g_assert_nonnull (strstr (run->err, "Output files are in ~/"));
  g_assert_null (strstr (run->err, "Output files are in /tmp/out"));
  check (grid, "test $(cat /tmp/out/sum.txt) = mine && test -e /tmp/out/more.txt");
  check (grid, "chmod 600 /tmp/out/sum.txt");
  again = grid_call (grid, "oak", "run", "--force", "--to", "/tmp/out", "/tmp/sum.sh", NULL);
  g_assert_cmpint (again->status, ==, 0);
  g_assert_nonnull (strstr (again->err, "Output files are in /tmp/out"));
  check (grid, "test $(cat /tmp/out/sum.txt) = new && test $(stat -c %a /tmp/out/sum.txt) = 600");
}

static void
test_jobs_and_results_can_be_removed (void)
{
  g_autoptr (Grid) grid = grid_start (1);
  g_autofree char *program = grid_built ("tests/system/system-mpi");
  g_autofree char *hanging = NULL;

  write_program (grid, "sum.sh", "#!/bin/sh\necho 1 > sum.txt\n");
  grid_must (grid, "oak", "run", "--name", "old", "/tmp/sum.sh", NULL);
  grid_must (grid, "oak", "job", "rm", "old-1", NULL);
  grid_refused (grid, 1, "no such job", "oak", "job", "show", "old-1", NULL);
  grid_must (grid, "oak", "results", "--verify", "old-1", NULL);
  grid_must (grid, "oak", "results", "rm", "old-1", NULL);
  grid_refused (grid, 1, "no result", "oak", "results", "old-1", NULL);
  check (grid, "test ! -e $INFINITY_HOME/results/old-1");

  hanging = grid_submit (grid, "oak", "--name", "new", program, "hang", NULL);
  grid_poll_log (grid, "oak", "new-1", "up\n");
  grid_refused (grid, 1, "has not finished", "oak", "job", "rm", "new-1", NULL);
  grid_must (grid, "oak", "job", "cancel", "new-1", NULL);
}

static void
test_a_result_is_named_as_its_job (void)
{
  g_autoptr (Grid) grid = grid_start (1);

  grid_must (grid, "oak", "run", "--name", "sum", "/bin/true", NULL);
  g_autoptr (JsonNode) result = grid_json (grid, "oak", "results", "sum", NULL);
  g_assert_cmpstr (grid_text (result, "name"), ==, "sum-1");
  grid_must (grid, "oak", "results", "--verify", "sum", NULL);
  grid_must (grid, "oak", "run", "--name", "sum-1", "/bin/true", NULL);
  grid_refused (grid, 1, "matches sum-1-1, sum-1", "oak", "results", "sum", NULL);

  grid_must (grid, "oak", "job", "rm", "sum-1", NULL);
  g_autoptr (JsonNode) orphan = grid_json (grid, "oak", "results", "sum-1", NULL);
  g_assert_cmpstr (grid_text (orphan, "name"), ==, "sum-1");
}

typedef struct
{
  Grid *grid;
  const char *text;
} Wanted;

static gboolean
has_residuals (gpointer data)
{
  const Wanted *wanted = data;
  g_autoptr (GridResult) got
      = grid_call (wanted->grid, "oak", "job", "get", "live-1", "logs/latest", NULL);

  return got->status == 0 && g_str_equal (got->out, wanted->text);
}

#define HOSTILE "\033]0;x\a\302\2332J\342"

/* Checks that `infinity ARGUMENTS` prints HOSTILE unchanged to a pipe and safely to a terminal. */
static void
check_escaped (Grid *grid, const char *arguments)
{
  g_autofree char *script = g_strdup_printf ("script -qec 'infinity %s' /dev/null", arguments);
  g_auto (GStrv) argv = g_strsplit (arguments, " ", -1);
  g_autoptr (GridResult) piped = grid_call_strv (grid, "oak", (const char *const *)argv);
  g_autofree char *shown = NULL;

  g_assert_cmpstr (piped->out, ==, HOSTILE);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", script, &shown), ==, 0);
  g_assert_cmpstr (g_strchomp (shown), ==, "\\x1b]0;x␇\uFFFD2J\uFFFD");
}

/* Users can check the progress of a running job by reading its files, as on a cluster. */
static void
test_files_of_running_job (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autofree char *job = NULL;
  Wanted wanted = { grid, "residual 1\n" };

  grid_set_hosting (grid, "oak", FALSE);
  write_program (grid, "solve.sh",
                 "#!/bin/sh\nprintf '" HOSTILE "' > title\n"
                 "mkdir logs; echo residual 1 > logs/1; ln -s 1 logs/latest\n"
                 "ln -s /etc/passwd users; exec sleep 1000\n");
  job = grid_submit (grid, "oak", "--name", "live", "/tmp/solve.sh", NULL);
  grid_poll (has_residuals, &wanted, GRID_TIMEOUT_MS, "a file of the running job is readable");
  g_autoptr (JsonNode) files = grid_json (grid, "oak", "job", "ls", "live-1", NULL);
  JsonObject *file = grid_find (files, "name", "logs/1");
  g_assert_nonnull (file);
  g_assert_cmpint (json_object_get_int_member (file, "size-bytes"), ==, 11);
  g_assert_cmpstr (json_object_get_string_member (file, "host"), ==, "elm");
  g_autoptr (GridResult) got = grid_call (grid, "oak", "job", "get", "live-1", "./logs/1", NULL);
  g_assert_cmpstr (got->out, ==, wanted.text);
  grid_refused (grid, 1, "no file", "oak", "job", "get", "live-1", "users", NULL);
  check_escaped (grid, "job get live-1 title");
  grid_write (grid, "oak", "title", HOSTILE);
  grid_must (grid, "oak", "put", "title", "--file", "/tmp/title", NULL);
  check_escaped (grid, "get title");
  grid_must (grid, "oak", "job", "cancel", "live-1", NULL);
  grid_await_state (grid, "oak", "live-1", "cancelled");
  grid_refused (grid, 1, "has finished", "oak", "job", "ls", "live-1", NULL);
}

static void
test_task_input_file (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autoptr (GridResult) help = NULL;

  grid_write_integers (grid, "oak", "numbers.txt", 1000, 1);
  grid_must (grid, "oak", "run", "--nodes", "2", "--to", "/tmp/out", "taskadd", "/tmp/numbers.txt",
             NULL);
  grid_check_result (grid, "oak", "sum", "numbers.txt", "out/sum.txt");
  help = grid_call (grid, "oak", "run", "taskadd", "--help", NULL);
  g_assert_cmpint (help->status, ==, 0);
  g_assert_nonnull (strstr (help->out, "--input FILE"));
  g_autoptr (JsonNode) jobs = grid_json (grid, "oak", "jobs", "--all", NULL);
  g_assert_cmpuint (json_array_get_length (json_node_get_array (jobs)), ==, 1);
}

static void
add_tests (void)
{
  g_test_add_func ("/system/folders/input-tree-is-staged", test_input_tree_is_staged);
  g_test_add_func ("/system/folders/output-tree-is-retrieved", test_output_tree_is_retrieved);
  g_test_add_func ("/system/folders/missing-outputs-are-reported",
                   test_missing_outputs_are_reported);
  g_test_add_func ("/system/folders/existing-files-are-not-overwritten",
                   test_existing_files_are_not_overwritten);
  g_test_add_func ("/system/folders/files-of-running-job", test_files_of_running_job);
  g_test_add_func ("/system/folders/removed", test_jobs_and_results_can_be_removed);
  g_test_add_func ("/system/folders/result-names", test_a_result_is_named_as_its_job);
  g_test_add_func ("/system/folders/task-input-file", test_task_input_file);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
