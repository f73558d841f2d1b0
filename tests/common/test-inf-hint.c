#include "common/inf-hint.h"

#include <string.h>

/* Adjacent string literals, on one or several lines. */
#define LITERALS "(?:\"(?:[^\"\\\\\\n]|\\\\.)*\"\\s*)+"
/* The start of an error, of a problem that a check returns, or of a text for translation. */
#define MESSAGE "(?:INF_ERROR_\\w+,|return|return g_strdup(?:_printf)? \\(|_ \\()\\s*(" LITERALS ")"
#define OPTION_OR_COMMAND "(^|[ '(])(--[a-z]|infinity [a-z])"

static void
test_advice_is_left_out (void)
{
  static const char *const cases[][2] = {
    { "no such file", "no such file" },
    { "it calls sbatch; add --workflow, or use 'infinity submit'", "it calls sbatch" },
    { "it is missing; create it, or send it with --input", "it is missing; create it" },
    { "it changed; run 'infinity job retry', or submit it again", "it changed; submit it again" },
    { "Not copied: a. To copy it, run: infinity results a-1\nWarning: b.",
      "Not copied: a.\nWarning: b." },
    { "It failed; see 'infinity status'. Try again.", "It failed. Try again." },
    { "It failed. Use --exclude elm.", "It failed." },
    { "job.sh:2: --gpus is not supported; give '--gpus 0'", "job.sh:2: --gpus is not supported" },
    { "bad line; write @infinity answer in a--b", "bad line; write @infinity answer in a--b" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *text = inf_hint_remove (cases[i][0]);

      g_assert_cmpstr (text, ==, cases[i][1]);
    }
}

static gboolean
is_exempt (const char *path, const char *text)
{
  /* These name the directives of the user's script. */
  if (g_str_has_suffix (path, "-directives.c") || strstr (text, "--chdir: "))
    return TRUE;
  /* The styles for the apps leave out the advice of a cause. */
  if (g_str_has_suffix (path, "/inf-cause.c"))
    return TRUE;
  /* This is a whole command, which follows other text or administers the system. */
  return g_str_has_prefix (text, "infinity ") || strstr (text, "sudo ");
}

/* Returns: the number of messages in the file that have advice for the command line */
static guint
check_file (const char *path)
{
  g_autoptr (GRegex) regex = g_regex_new (MESSAGE, G_REGEX_RAW, 0, NULL);
  g_autoptr (GRegex) joints = g_regex_new ("\"\\s*\"|^\"|\"\\s*$", G_REGEX_RAW, 0, NULL);
  g_autoptr (GMatchInfo) match = NULL;
  g_autofree char *source = NULL;
  guint n_messages = 0;

  g_assert_true (g_file_get_contents (path, &source, NULL, NULL));
  for (g_regex_match (regex, source, 0, &match); g_match_info_matches (match);
       g_match_info_next (match, NULL))
    {
      g_autofree char *literals = g_match_info_fetch (match, 1);
      g_autofree char *message = g_regex_replace_literal (joints, literals, -1, 0, "", 0, NULL);

      if (!g_regex_match_simple (OPTION_OR_COMMAND, message, G_REGEX_RAW, 0))
        continue;
      n_messages++;
      g_autofree char *text = inf_hint_remove (message);
      if (!is_exempt (path, text) && g_regex_match_simple (OPTION_OR_COMMAND, text, G_REGEX_RAW, 0))
        {
          g_test_message ("%s: the apps would show \"%s\"", path, text);
          g_test_fail ();
        }
    }
  return n_messages;
}

static guint
check_folder (const char *path)
{
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);
  guint n_messages = 0;

  for (const char *name = g_dir_read_name (dir); name; name = g_dir_read_name (dir))
    {
      g_autofree char *child = g_build_filename (path, name, NULL);

      if (g_file_test (child, G_FILE_TEST_IS_DIR))
        n_messages += check_folder (child);
      else if (g_str_has_suffix (name, ".c"))
        n_messages += check_file (child);
    }
  return n_messages;
}

/* If this fails, say what went wrong first, and name the option after a semicolon. */
static void
test_no_message_starts_with_an_option (void)
{
  static const char *const folders[]
      = { "client-app",  "host-app",       "widgets",   "libinfinity", "results",   "discovery",
          "daemon/node", "daemon/api/ops", "grid/chat", "grid/detect", "grid/host", "grid/submit" };
  guint n_messages = 0;

  for (guint i = 0; i < G_N_ELEMENTS (folders); i++)
    {
      g_autofree char *path = g_test_build_filename (G_TEST_DIST, "..", folders[i], NULL);

      n_messages += check_folder (path);
    }
  g_assert_cmpuint (n_messages, >, 50);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/message-text/advice-is-left-out", test_advice_is_left_out);
  g_test_add_func ("/message-text/no-message-starts-with-an-option",
                   test_no_message_starts_with_an_option);
  return g_test_run ();
}
