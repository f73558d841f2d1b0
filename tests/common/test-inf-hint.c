#include "common/inf-hint.h"

#include "common/inf-display.h"
#include "common/inf-error.h"

#include <string.h>

/* A comment, a character, the help of a field, or else adjacent string literals with the macros
 * between them. */
#define LITERALS "(?:\"(?:[^\"\\\\\\n]|\\\\.)*+\"\\s*+(?:G_G\\w+_FORMAT\\s*+|INF_HINT\\s*+)?+)++"
#define TOKEN                                                                                      \
  "/\\*.*?\\*/|'(?:[^'\\\\]|\\\\.)'|\\.(?:help|note|default_help)\\s*=\\s*" LITERALS "|(" LITERALS \
  ")"
#define OPTION_OR_COMMAND                                                                          \
  "(^|[ '`(])--[a-z%]|[ '`(\"]infinity [a-z]|(try|with|add|use) '?-[a-zA-Z]\\b"
/* A script's own directive may start a message, as in "--time: invalid time". */
#define DIRECTIVE "^--(%s|[a-z-]+)(: | is not supported| needs a value| takes no value)"

/* Texts that may name an option or a command. An empty text stands for the whole file. */
static const struct
{
  const char *file, *text;
} exceptions[] = {
  /* No app shows these. */
  { "daemon/infinityd.c", "" },
  { "daemon/api/bus/inf-bus.c", "already running" },
  { "daemon/api/http/inf-http-router.c", "a token is required" },
  { "common/record/inf-record-options.c", "" },
  { "libinfinity/spec/inf-time-limit.c", "infinity job extend" },
  /* Only the command line submits a job that waits for the outputs of another. */
  { "grid/submit/inf-job-dependencies.c", "infinity results " },
  { "grid/submit/inf-job-dependencies.c", "if you trust them" },
  /* These are commands: of a job's Git stub, in a log of changes, or to administer the system. */
  { "grid/submit/inputs/inf-git-stub.c", "" },
  { "daemon/api/ops/inf-ops-remote.c", " --%s %s" },
  { "libinfinity/client/inf-warning.c", "sudo " },
  { "libinfinity/client/inf-warning.c", "start the container" },
  /* The apps leave out a fix that is a command of ours. */
  { "libinfinity/client/inf-warning.c", "infinity results rm" },
  { "libinfinity/client/inf-warning.c", "see 'infinity status'" },
  /* These options belong to the user's script or to another program. */
  { "common/inf-quantity.c", "--mem=0" },
  { "common/inf-slurm-options.c", "use --nodelist" },
  { "grid/detect/script/inf-launcher-calls.c", "calls srun with" },
  { "grid/detect/inf-script-scan-activation.c", "|--version|" },
  { "grid/detect/inf-script-scan-project.c", "uv sync --reinstall" },
  { "grid/detect/inf-script-scan-shell.c", "info --base" },
  { "grid/image/inf-image-layout.c", "--format docker-archive" },
  { "libinfinity/spec/inf-infinity-directives.c", "#SBATCH --output" },
  { "libinfinity/spec/inf-spec-validation.c", "sbatch --array" },
  { "libinfinity/spec/inf-spec-validation.c", "raise --ntasks" },
};

static void
assert_text (char *text, const char *expected)
{
  g_assert_cmpstr (text, ==, expected);
  g_free (text);
}

static void
test_removes_hints (void)
{
  assert_text (inf_hint_remove (NULL), NULL);
  assert_text (inf_hint_remove ("no hint: here"), "no hint: here");
  assert_text (inf_hint_remove ("it failed" INF_HINT "add --force"), "it failed");
  assert_text (inf_hint_remove ("a" INF_HINT "b" INF_HINT "c\nd"), "a\nd");
}

static void
test_name_cannot_forge_hint (void)
{
  const char *name = "a" INF_HINT "run it";
  g_autoptr (GError) plain = NULL;
  g_autoptr (GError) hinted = NULL;
  g_autoptr (GError) nested = NULL;

  inf_error_set_message (&plain, INF_ERROR_FAILED, "cannot send '%s'", name);
  g_assert_cmpstr (plain->message, ==, "cannot send 'a?hint: run it'");
  inf_error_set_message (&hinted, INF_ERROR_FAILED, "no '%s'" INF_HINT "add %s", name, name);
  g_assert_cmpstr (hinted->message, ==, "no 'a?hint: run it'\nhint: add a?hint: run it");
  inf_error_set_message (&nested, INF_ERROR_FAILED, "line %d: %s", 2, hinted->message);
  assert_text (inf_hint_remove (nested->message), "line 2: no 'a?hint: run it'");
}

static void
test_lists_three_names (void)
{
  const char *const names[] = { "ash", "elm", "fir", "oak", NULL };

  assert_text (inf_display_names (names, 0), "");
  assert_text (inf_display_names (names, 1), "ash");
  assert_text (inf_display_names (names, 3), "ash, elm and fir");
  assert_text (inf_display_strv ((char **)names), "ash, elm, fir and 1 more");
  assert_text (inf_display_names (names + 3, 10), "oak and 9 more");

  g_autofree char *long_name = g_strnfill (4000, 'x');
  g_autofree char *shortened = inf_display_names ((const char *const *)&long_name, 1);
  g_assert_cmpint (g_utf8_strlen (shortened, -1), ==, 161);
}

static void
test_abbreviates_home (void)
{
  g_autofree char *inside = g_strconcat (g_get_home_dir (), "/heat", NULL);
  g_autofree char *beside = g_strconcat (g_get_home_dir (), "2/heat", NULL);

  assert_text (inf_display_path (g_get_home_dir ()), "~");
  assert_text (inf_display_path (inside), "~/heat");
  assert_text (inf_display_path (beside), beside);
}

static gboolean
is_exception (const char *path, const char *text)
{
  for (guint i = 0; i < G_N_ELEMENTS (exceptions); i++)
    if (g_str_has_suffix (path, exceptions[i].file) && strstr (text, exceptions[i].text))
      return TRUE;
  return FALSE;
}

static char *
remove_matches (const char *pattern, const char *text)
{
  g_autoptr (GRegex) regex = g_regex_new (pattern, G_REGEX_RAW | G_REGEX_DOTALL, 0, NULL);

  return g_regex_replace_literal (regex, text, -1, 0, "", 0, NULL);
}

static void
check_literals (const char *path, const char *literals)
{
  g_autofree char *text = remove_matches ("\"\\s*INF_HINT.*|^\"|\"\\s+\"|\"\\s*$", literals);
  g_autofree char *own = remove_matches (DIRECTIVE, text);
  /* A single word is an argument of a program. */
  gboolean is_prose = strchr (g_strchug (own), ' ') != NULL;

  if (is_prose && g_regex_match_simple (OPTION_OR_COMMAND, own, G_REGEX_RAW, 0)
      && !is_exception (path, text))
    {
      g_test_message ("%s: the apps would show \"%s\"", path, text);
      g_test_fail ();
    }
}

/* Returns: the number of hints in the file */
static guint
check_file (const char *path)
{
  g_autoptr (GRegex) regex = g_regex_new (TOKEN, G_REGEX_RAW | G_REGEX_DOTALL, 0, NULL);
  g_autoptr (GMatchInfo) match = NULL;
  g_autofree char *source = NULL;
  guint n_hints = 0;

  g_assert_true (g_file_get_contents (path, &source, NULL, NULL));
  for (g_regex_match (regex, source, 0, &match); g_match_info_matches (match);
       g_match_info_next (match, NULL))
    {
      g_autofree char *literals = g_match_info_fetch (match, 1);

      if (!literals || !*literals)
        continue;
      check_literals (path, literals);
      n_hints += strstr (literals, "INF_HINT") != NULL;
    }
  return n_hints;
}

static guint
check_folder (const char *path)
{
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);
  guint n_hints = 0;

  /* This folder has the programs that run within a job, and write to its output. */
  if (g_str_has_suffix (path, "/grid/runtime"))
    return 0;
  for (const char *name = g_dir_read_name (dir); name; name = g_dir_read_name (dir))
    {
      g_autofree char *child = g_build_filename (path, name, NULL);

      if (g_file_test (child, G_FILE_TEST_IS_DIR))
        n_hints += check_folder (child);
      else if (g_str_has_suffix (name, ".c"))
        n_hints += check_file (child);
    }
  return n_hints;
}

/* If this fails, move the option behind INF_HINT, or say it in plain words. */
static void
test_only_hints_name_options (void)
{
  static const char *const folders[]
      = { "client-app", "host-app", "widgets", "libinfinity", "results",
          "discovery",  "daemon",   "grid",    "common" };
  guint n_hints = 0;

  for (guint i = 0; i < G_N_ELEMENTS (folders); i++)
    {
      g_autofree char *path = g_test_build_filename (G_TEST_DIST, "..", folders[i], NULL);

      n_hints += check_folder (path);
    }
  g_assert_cmpuint (n_hints, >, 50);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/hint/removes-hints", test_removes_hints);
  g_test_add_func ("/hint/name-cannot-forge-hint", test_name_cannot_forge_hint);
  g_test_add_func ("/hint/only-hints-name-options", test_only_hints_name_options);
  g_test_add_func ("/display/lists-three-names", test_lists_three_names);
  g_test_add_func ("/display/abbreviates-home", test_abbreviates_home);
  return g_test_run ();
}
