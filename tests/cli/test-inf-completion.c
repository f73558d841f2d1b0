#include "cli/inf-cli.h"
#include "cli/inf-completion.h"

#include <glib/gstdio.h>

/* These tests run without infinityd, so only static completions are offered. */

static void
assert_offers (const char *line, const char *expected)
{
  g_auto (GStrv) words = g_strsplit (line, " ", -1);
  g_auto (GStrv) found = inf_completion_find (words);
  g_autofree char *text = g_strjoinv (" ", found);

  g_assert_cmpstr (text, ==, expected);
}

static void
test_commands (void)
{
  assert_offers ("gri", "grid");
  assert_offers ("grid ", "create invite join leave members remove appoint dismiss");
  assert_offers ("job c", "cancel");
  assert_offers ("nothing ", "");
  assert_offers ("credits h", "history");
  assert_offers ("peer", "peers");
  assert_offers ("compl", "completion");
  assert_offers ("lab b", "");
}

static void
test_options (void)
{
  assert_offers ("jobs --", "--all --grid --state --json --columns --quiet --help");
  assert_offers ("run --na", "--name");
  assert_offers ("grid join --", "--node-name --force --help");
}

static void
test_values_are_left_to_the_shell (void)
{
  assert_offers ("run --to ", "");
  assert_offers ("run --input nu", "");
}

static void
test_values_that_are_words (void)
{
  assert_offers ("host set --mains-only ", "yes no");
  assert_offers ("host set --mains-only y", "yes");
}

static void
test_no_options_after_program (void)
{
  assert_offers ("run taskadd --", "");
  assert_offers ("run ./solver ta", "");
}

static void
test_skips_option_values (void)
{
  assert_offers ("run -n 4 --na", "--name");
  assert_offers ("run -np 4 -host elm --na", "--name");
  assert_offers ("run -qn 4 -N2 --ntasks 4 --na", "--name");
  assert_offers ("run --mca btl self,tcp --na", "--name");
  assert_offers ("run --mca btl=self,tcp --na", "--name");
  assert_offers ("run --mca btl -", "");
  assert_offers ("run -x -", "");
  assert_offers ("run -n4 ./solver --na", "");
  assert_offers ("host set -mains-only ", "yes no");
}

static void
test_shells_and_help (void)
{
  assert_offers ("completion ", "bash zsh fish");
  assert_offers ("help cred", "credits");
  assert_offers ("help credits ", "audit history grant");
}

int
main (int argc, char **argv)
{
  g_autofree char *nowhere = g_dir_make_tmp ("inf-cli-XXXXXX", NULL);
  int status;

  g_setenv ("INFINITY_HOME", nowhere, TRUE);
  g_test_init (&argc, &argv, NULL);
  inf_cli_register_commands ();
  g_test_add_func ("/completion/commands", test_commands);
  g_test_add_func ("/completion/options", test_options);
  g_test_add_func ("/completion/values-are-left-to-the-shell", test_values_are_left_to_the_shell);
  g_test_add_func ("/completion/values-that-are-words", test_values_that_are_words);
  g_test_add_func ("/completion/no-options-after-program", test_no_options_after_program);
  g_test_add_func ("/completion/shells-and-help", test_shells_and_help);
  g_test_add_func ("/completion/skips-option-values", test_skips_option_values);
  status = g_test_run ();
  g_assert_cmpint (g_rmdir (nowhere), ==, 0);
  return status;
}
