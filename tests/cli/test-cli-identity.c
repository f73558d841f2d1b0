#include "tests/cli/inf-cli-run.h"
#include "tests/cli/inf-fake-node.h"

#include "common/inf-error.h"

#include <glib/gstdio.h>
#include <string.h>

typedef struct
{
  char *dir;
  char *file;
  InfFakeNode *fake;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = inf_cli_make_state_dir ();
  fixture->file = g_build_filename (fixture->dir, "moved", NULL);
  fixture->fake = inf_fake_node_new (fixture->dir);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_unlink (fixture->file);
  inf_fake_node_free (fixture->fake);
  inf_cli_remove_state_dir (fixture->dir);
  g_free (fixture->file);
}

static const char *
last_call (Fixture *fixture)
{
  GPtrArray *calls = fixture->fake->calls;

  return calls->len > 0 ? calls->pdata[calls->len - 1] : "";
}

/* Writes @input to standard input, which the tests select with --passphrase-fd=0. */
static InfCliRun *
run_with_input (Fixture *fixture, const char *input, const char *const *arguments)
{
  InfCliRun *run = inf_cli_run_start_with_input (fixture->dir, input, arguments);

  inf_cli_run_wait (run);
  return run;
}

static void
test_passphrase_from_descriptor (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "identity", "unlock", "--passphrase-fd=0", NULL };
  g_autoptr (InfCliRun) run = run_with_input (fixture, "correct horse\n", arguments);

  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpstr (last_call (fixture), ==, "Unlock ('correct horse', {})");
}

static void
test_change_passphrase (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "identity", "passphrase", "--passphrase-fd=0", NULL };
  g_autoptr (InfCliRun) run = run_with_input (fixture, "old one\nnew one\n", arguments);

  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpstr (last_call (fixture), ==, "ChangePassphrase ('old one', 'new one')");
}

static void
test_create_reads_passphrase (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "identity", "create", "--name=elm", "--passphrase-fd=0", NULL };
  g_autoptr (InfCliRun) run = run_with_input (fixture, "new one\n", arguments);

  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpstr (last_call (fixture), ==, "Register ('elm', 'new one')");
}

static void
test_empty_input_makes_no_call (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "identity", "unlock", "--passphrase-fd=0", NULL };
  g_autoptr (InfCliRun) run = run_with_input (fixture, "", arguments);

  g_assert_cmpint (run->status, ==, 2);
  g_assert_cmpuint (fixture->fake->calls->len, ==, 0);
}

static void
test_a_wrong_passphrase_is_a_failure (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "identity", "unlock", "--passphrase-fd=0", NULL };
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->failure = g_error_new_literal (INF_ERROR, INF_ERROR_DENIED, "wrong passphrase");
  run = run_with_input (fixture, "correct horse\n", arguments);
  g_assert_cmpint (run->status, ==, 1);
  g_assert_cmpstr (run->err->str, ==, "infinity: wrong passphrase\n");
}

static void
test_export_file_is_private (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[]
      = { "identity", "export", "--move", "--passphrase-fd=0", fixture->file, NULL };
  g_autoptr (InfCliRun) run = run_with_input (fixture, "correct horse\n", arguments);
  g_autofree char *content = NULL;
  GStatBuf info;

  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpstr (last_call (fixture), ==, "Export correct horse {'move': <true>}");
  g_assert_true (g_file_get_contents (fixture->file, &content, NULL, NULL));
  g_assert_cmpstr (content, ==, "sealed");
  g_assert_cmpint (g_stat (fixture->file, &info), ==, 0);
  g_assert_cmpuint (info.st_mode & 0777, ==, 0600);
}

/* Moving an identity to a file that cannot be created would lose the identity. */
static void
test_export_does_not_overwrite (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[]
      = { "identity", "export", "--move", "--passphrase-fd=0", fixture->file, NULL };
  g_autoptr (InfCliRun) run = NULL;
  g_autofree char *content = NULL;

  g_assert_true (g_file_set_contents (fixture->file, "mine", -1, NULL));
  run = run_with_input (fixture, "correct horse\n", arguments);
  g_assert_cmpint (run->status, ==, 1);
  g_assert_cmpuint (fixture->fake->calls->len, ==, 0);
  g_assert_true (g_file_get_contents (fixture->file, &content, NULL, NULL));
  g_assert_cmpstr (content, ==, "mine");
}

static void
test_an_import_sends_the_file (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[]
      = { "identity", "import", "--passphrase-fd=0", fixture->file, NULL };
  g_autoptr (InfCliRun) run = NULL;

  g_assert_true (g_file_set_contents (fixture->file, "AB", -1, NULL));
  run = run_with_input (fixture, "correct horse\n", arguments);
  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpstr (last_call (fixture), ==, "Import ([0x41, 0x42], 'correct horse')");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(path, func) g_test_add ("/cli-identity/" path, Fixture, NULL, set_up, func, tear_down)
  ADD ("passphrase-from-descriptor", test_passphrase_from_descriptor);
  ADD ("change-passphrase", test_change_passphrase);
  ADD ("create-reads-passphrase", test_create_reads_passphrase);
  ADD ("empty-input-makes-no-call", test_empty_input_makes_no_call);
  ADD ("a-wrong-passphrase-is-a-failure", test_a_wrong_passphrase_is_a_failure);
  ADD ("export-file-is-private", test_export_file_is_private);
  ADD ("export-does-not-overwrite", test_export_does_not_overwrite);
  ADD ("an-import-sends-the-file", test_an_import_sends_the_file);
  return g_test_run ();
}
