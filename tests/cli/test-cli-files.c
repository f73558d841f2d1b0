#include "tests/cli/inf-cli-run.h"
#include "tests/cli/inf-fake-node.h"

#include "common/inf-error.h"

#include <glib/gstdio.h>
#include <signal.h>
#include <string.h>

typedef struct
{
  char *dir;
  InfFakeNode *fake;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = inf_cli_make_state_dir ();
  fixture->fake = inf_fake_node_new (fixture->dir);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_fake_node_free (fixture->fake);
  inf_cli_remove_state_dir (fixture->dir);
}

static void
test_list (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) empty = NULL, table = NULL, quiet = NULL, completed = NULL;

  empty = inf_cli_run (fixture->dir, "files", "list", NULL);
  inf_cli_assert_contains (empty->err->str, "infinity files add");
  inf_fake_node_take (
      &fixture->fake->file_list,
      g_variant_new_parsed ("[{'sha256': <'abcdef0123456789'>, 'name': <'numbers.txt'>,"
                            "  'size': <@t 2048>, 'added-unix': <@x 1700000000000000>,"
                            "  'shared': <true>, 'in-use': <false>},"
                            " {'sha256': <'0123456789abcdef'>, 'name': <''>, 'size': <@t 5>,"
                            "  'added-unix': <@x 1700000000000000>, 'shared': <false>,"
                            "  'in-use': <true>}]"));
  table = inf_cli_run (fixture->dir, "files", "list", NULL);
  g_assert_cmpstr (table->out->str, ==,
                   "SHA-256     NAME          SIZE  ADDED                SHARED  IN USE\n"
                   "abcdef0123  numbers.txt  2 KiB  2023-11-14 22:13:20  yes     no\n");
  quiet = inf_cli_run (fixture->dir, "files", "list", "-q", NULL);
  g_assert_cmpstr (quiet->out->str, ==, "abcdef0123456789\n");
  completed = inf_cli_run (fixture->dir, "complete", "files", "remove", "", NULL);
  g_assert_cmpstr (completed->out->str, ==, "numbers.txt\n0123456789\n");
}

static void
test_simple_commands (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) add = NULL, drop = NULL, cancel = NULL;

  add = inf_cli_run (fixture->dir, "files", "add", "/a/../numbers.txt", "/b", NULL);
  g_assert_cmpstr (add->out->str, ==, "abcdef  /a/../numbers.txt\nabcdef  /b\n");
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Add /numbers.txt"));
  drop = inf_cli_run (fixture->dir, "files", "remove", "abc", "def", NULL);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Remove ('abc',)"));
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Remove ('def',)"));
  cancel = inf_cli_run (fixture->dir, "files", "cancel", "7", NULL);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "CancelTransfer 7"));
  g_assert_cmpint (add->status + drop->status + cancel->status, ==, 0);
  g_autoptr (InfCliRun) folder = inf_cli_run (fixture->dir, "files", "add", "/tmp", NULL);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "SetShared ('/tmp', true)"));
  g_autoptr (InfCliRun) unknown = inf_cli_run (fixture->dir, "files", "rm", "n", NULL);
  inf_cli_assert_contains (unknown->err->str, "unknown command 'files rm'");
}

static void
test_destination_must_be_utf8 (Fixture *fixture, gconstpointer data)
{
  const char *const commands[][5] = { { "files", "get", "a" }, { "files", "accept", "7" } };
  g_autofree char *previous = g_get_current_dir ();
  g_autofree char *folder = g_build_filename (fixture->dir, "caf\xe9", NULL);

  g_assert_no_errno (g_mkdir (folder, 0700));
  g_assert_no_errno (g_chdir (folder));
  for (guint i = 0; i < G_N_ELEMENTS (commands); i++)
    {
      g_autoptr (InfCliRun) run = inf_cli_run_start (fixture->dir, commands[i]);

      inf_cli_run_wait (run);
      inf_cli_assert_contains (run->err->str, "is not valid UTF-8");
      g_assert_cmpint (run->status, ==, 1);
    }
  g_assert_no_errno (g_chdir (previous));
  g_assert_no_errno (g_rmdir (folder));
  g_assert_cmpuint (fixture->fake->calls->len, ==, 0);
}

static void
finish (InfFakeNode *fake)
{
  inf_fake_node_transfer (fake, "fetching", "'ended-unix': <@x 0>");
  inf_fake_node_transfer (fake, "done", "'ended-unix': <@x 5>");
}

static void
test_get_waits_for_the_end (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL, list = NULL;

  fixture->fake->on_fetching = finish;
  run = inf_cli_run (fixture->dir, "files", "get", "--to", "/tmp/x", "--name", "n", "abcdef", NULL);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Fetch “abcdef” “n” “/tmp/x”"));
  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpstr (run->out->str, ==, "");
  inf_cli_assert_contains (run->err->str, "Saved as ");
  list = inf_cli_run (fixture->dir, "files", "transfers", NULL);
  inf_cli_assert_contains (list->out->str, "numbers.txt");
  inf_cli_assert_contains (list->out->str, "done");
}

static void
fail (InfFakeNode *fake)
{
  inf_fake_node_transfer (fake, "failed",
                          "'ended-unix': <@x 5>, 'message': <'nobody has it\\u001b[2J'>");
}

static void
test_get_reports_failure (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->on_fetching = fail;
  run = inf_cli_run (fixture->dir, "files", "get", "abcdef", NULL);
  g_assert_cmpint (run->status, ==, 1);
  inf_cli_assert_contains (run->err->str, "nobody has it");
  g_assert_null (strchr (run->err->str, '\x1b'));
}

static void
end_in_unknown_state (InfFakeNode *fake)
{
  inf_fake_node_transfer (fake, "melted", "'ended-unix': <@x 5>");
}

static void
test_get_fails_on_an_invalid_update (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->on_fetching = end_in_unknown_state;
  run = inf_cli_run (fixture->dir, "files", "get", "abcdef", NULL);
  g_assert_cmpint (run->status, ==, 1);
  inf_cli_assert_contains (run->err->str, "'state' must be one of");
}

static gboolean
is_looking (gpointer user_data)
{
  return strstr (((InfCliRun *)user_data)->err->str, "searching") != NULL;
}

static void
test_a_signal_cancels (Fixture *fixture, gconstpointer data)
{
  const char *const words[] = { "files", "get", "abcdef", NULL };
  g_autoptr (InfCliRun) run = inf_cli_run_start (fixture->dir, words);

  inf_cli_run_wait_for (run, is_looking, run);
  g_subprocess_send_signal (run->process, SIGINT);
  inf_cli_run_wait (run);
  g_assert_cmpint (run->status, ==, -SIGINT);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "CancelTransfer 7"));
}

static gboolean
is_copying (gpointer user_data)
{
  return strstr (((InfCliRun *)user_data)->err->str, "copying 50%") != NULL;
}

static void
interrupt (Fixture *fixture, const char *const *words)
{
  g_autoptr (InfCliRun) run = inf_cli_run_start (fixture->dir, words);

  inf_cli_run_wait_for (run, is_copying, run);
  g_subprocess_send_signal (run->process, SIGINT);
  inf_cli_run_wait (run);
  g_assert_cmpint (run->status, ==, -SIGINT);
  g_assert_cmpstr (run->out->str, ==, "");
  inf_cli_assert_contains (run->err->str, "ancelled");
  g_assert_true (inf_fake_node_was_called (fixture->fake, "CancelCopy copy"));
  g_ptr_array_set_size (fixture->fake->calls, 0);
}

static void
test_a_signal_cancels_a_copy (Fixture *fixture, gconstpointer data)
{
  const char *const commands[][8] = {
    { "files", "add", "/a", "/b" },
    { "results", "sum-1", "--to", "/tmp/x" },
    { "results", "sum-1", "a.txt", "--to", "/tmp/x" },
  };

  fixture->fake->copies_slowly = TRUE;
  for (guint i = 0; i < G_N_ELEMENTS (commands); i++)
    interrupt (fixture, commands[i]);
}

#define ADD(name, func) g_test_add ("/cli/files/" name, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("list", test_list);
  ADD ("simple-commands", test_simple_commands);
  ADD ("destination-must-be-utf8", test_destination_must_be_utf8);
  ADD ("get-waits-for-the-end", test_get_waits_for_the_end);
  ADD ("get-reports-failure", test_get_reports_failure);
  ADD ("get-fails-on-an-invalid-update", test_get_fails_on_an_invalid_update);
  ADD ("a-signal-cancels", test_a_signal_cancels);
  ADD ("a-signal-cancels-a-copy", test_a_signal_cancels_a_copy);
  return g_test_run ();
}
