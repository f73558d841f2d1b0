#include "libinfinity/spec/inf-tools.h"

static gboolean
has (const InfTool *tool, InfToolKey key)
{
  return tool->values[key][0] != NULL;
}

/* A mistake in a pattern would otherwise abort the program that first uses it. */
static void
test_all_patterns_compile (void)
{
  for (InfToolKey key = 0; key < INF_TOOL_N_KEYS; key++)
    {
      g_assert_false (inf_tools_match (key, "data.txt"));
      for (const char *const *value = inf_tools_get (key); *value; value++)
        g_assert_cmpstr (*value, !=, "");
    }
}

static void
test_keys_come_in_pairs (void)
{
  static const InfToolKey pairs[][2] = {
    { INF_TOOL_LOGIN_NAMES, INF_TOOL_LOGIN_NEIGHBORS },
    { INF_TOOL_METADATA_PARTS, INF_TOOL_METADATA },
    { INF_TOOL_MODULES, INF_TOOL_COMMANDS },
    { INF_TOOL_OLD_PROGRAM_TEXTS, INF_TOOL_OLD_WORKFLOW_COMMAND },
    { INF_TOOL_PATH_MARKERS, INF_TOOL_PATH_FOLDERS },
    { INF_TOOL_R_BUILD_NAMES, INF_TOOL_R_BUILD_COMMANDS },
    { INF_TOOL_USUAL_COMMANDS, INF_TOOL_USUAL_FOLDERS },
    { INF_TOOL_USUAL_MARKERS, INF_TOOL_USUAL_COMMANDS },
    { INF_TOOL_USUAL_SETTINGS, INF_TOOL_USUAL_COMMANDS },
    { INF_TOOL_WORKFLOW_FILES, INF_TOOL_WORKFLOW_COMMAND },
  };

  for (const InfTool *tool = inf_tools_list (); tool->name; tool++)
    for (guint i = 0; i < G_N_ELEMENTS (pairs); i++)
      if (has (tool, pairs[i][0]))
        g_assert_true (has (tool, pairs[i][1]));
}

/* The search for these words skips other characters, so such a word would protect nothing. */
static void
test_private_words_start_with_a_letter_or_dot (void)
{
  for (const char *const *word = inf_tools_get (INF_TOOL_PRIVATE_WORDS); *word; word++)
    {
      g_test_message ("%s", *word);
      g_assert_true (g_regex_match_simple ("^(<[([]?)?[a-z.]", *word, 0, 0));
    }
}

static void
test_values_match (void)
{
  static const struct
  {
    InfToolKey key;
    const char *text;
    gboolean matches;
  } cases[] = {
    { INF_TOOL_NEVER_SENT, ".env", TRUE },
    { INF_TOOL_NEVER_SENT, ".env.local", TRUE },
    { INF_TOOL_NEVER_SENT, ".envrc", FALSE },
    { INF_TOOL_NEVER_SENT, "", FALSE },
    { INF_TOOL_CODE, "a/b.PY", TRUE },
    { INF_TOOL_CODE, "a.py/b", FALSE },
    { INF_TOOL_CODE, "happy", FALSE },
    { INF_TOOL_CODE, "libm.so.6.1", TRUE },
    { INF_TOOL_CODE, "a/makefile.in", TRUE },
    { INF_TOOL_CODE, "my-makefile", FALSE },
    { INF_TOOL_CODE, "site-packages/a\n/b.pth", TRUE },
    { INF_TOOL_INTERPRETERS, "/usr/bin/python3.11", TRUE },
    { INF_TOOL_INTERPRETERS, "flash", FALSE },
    { INF_TOOL_SECRETS, "/p/.git/modules/a/b/config.worktree", TRUE },
    { INF_TOOL_SECRETS, "/p/.git/refs/heads/config", FALSE },
    { INF_TOOL_RECORDS, "run/.nextflow.log.1", TRUE },
    { INF_TOOL_RECORDS, ".ssh/.nextflow.log", FALSE },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_test_message ("%s", cases[i].text);
      g_assert_cmpint (inf_tools_match (cases[i].key, cases[i].text), ==, cases[i].matches);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/tools/all-patterns-compile", test_all_patterns_compile);
  g_test_add_func ("/tools/keys-come-in-pairs", test_keys_come_in_pairs);
  g_test_add_func ("/tools/private-words-start-with-a-letter-or-dot",
                   test_private_words_start_with_a_letter_or_dot);
  g_test_add_func ("/tools/values-match", test_values_match);
  return g_test_run ();
}
