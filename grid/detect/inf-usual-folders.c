#include "grid/detect/inf-usual-folders.h"

#include <glob.h>
#include <string.h>

/* Locates the folders in which interpreters keep the user's packages, as the table of tools gives
 * them. A value there has one place: "${NAME:-DEFAULT}", which stands for each entry of the search
 * path NAME, or else "~". DEFAULT replaces an empty entry and an unset variable. */

/* The groups are the text before the place, NAME, DEFAULT, and the text after it. */
#define VALUE_PARTS "^([^$~]*)(?:\\$\\{(\\w+):-([^}]*)\\}|~)(.*)$"
#define MAX_ENTRIES 32

typedef struct
{
  char *before;
  char **entries; /* those that the place stands for */
  char *after;
} Value;

static void
value_clear (Value *value)
{
  g_free (value->before);
  g_strfreev (value->entries);
  g_free (value->after);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Value, value_clear)

static void
value_init (Value *value, const char *text, char **env, const char *home)
{
  g_autoptr (GRegex) regex = g_regex_new (VALUE_PARTS, G_REGEX_RAW, 0, NULL);
  g_autoptr (GMatchInfo) match = NULL;
  gboolean is_valid = g_regex_match (regex, text, 0, &match);

  g_assert (is_valid);
  g_autofree char *name = g_match_info_fetch (match, 2);
  g_autofree char *fallback = *name ? g_match_info_fetch (match, 3) : g_strdup ("~");
  const char *search_path = *name ? g_environ_getenv (env, name) : NULL;

  value->before = g_match_info_fetch (match, 1);
  value->after = g_match_info_fetch (match, 4);
  if (search_path && *search_path)
    value->entries = g_strsplit (search_path, ":", MAX_ENTRIES);
  else
    value->entries = g_strdupv ((char *[]){ fallback, NULL });
  for (char **entry = value->entries; *entry; entry++)
    {
      g_autofree char *written = *entry;
      const char *path = *written ? written : fallback;
      gboolean is_in_home = g_str_equal (path, "~") || g_str_has_prefix (path, "~/");

      *entry = is_in_home ? g_strconcat (home, path + 1, NULL) : g_strdup (path);
    }
}

/* Appends the paths that match the shell pattern @below in the folder @dir. */
static void
add_matches (GPtrArray *paths, const char *dir, const char *below)
{
  g_autoptr (GString) pattern = g_string_new (NULL);
  glob_t matches = { 0 };

  for (const char *c = dir; *c; c++)
    g_string_append_printf (pattern, strchr ("\\*?[]{},", *c) ? "\\%c" : "%c", *c);
  g_string_append (pattern, below);
  if (glob (pattern->str, GLOB_BRACE, NULL, &matches) == 0)
    for (gsize i = 0; i < matches.gl_pathc; i++)
      g_ptr_array_add (paths, g_canonicalize_filename (matches.gl_pathv[i], NULL));
  globfree (&matches);
}

/**
 * inf_usual_folders_list:
 * @key: %INF_TOOL_USUAL_FOLDERS or %INF_TOOL_STARTUP_FILES
 * @env: (nullable): the variables that the tool would start with. Relative entries are left out
 *
 * Returns: (transfer full) (element-type filename): the absolute paths of the tool's usual folders
 *   and files that exist
 */
GPtrArray *
inf_usual_folders_list (const InfTool *tool, InfToolKey key, char **env, const char *home)
{
  GPtrArray *paths = g_ptr_array_new_with_free_func (g_free);

  for (const char *const *text = tool->values[key]; *text; text++)
    {
      g_auto (Value) value = { 0 };

      value_init (&value, *text, env, home);
      for (char **entry = value.entries; *entry; entry++)
        if (g_path_is_absolute (*entry))
          add_matches (paths, *entry, value.after);
    }
  return paths;
}

/**
 * inf_usual_folders_put_settings:
 * @job_env: (transfer full) (nullable)
 * @env: (nullable): the user's variables
 *
 * Returns: (transfer full) (nullable): @job_env, with the variables that the tool needs in a job
 */
char **
inf_usual_folders_put_settings (char **job_env, const InfTool *tool, char **env, const char *home)
{
  for (const char *const *text = tool->values[INF_TOOL_USUAL_SETTINGS]; *text; text++)
    {
      g_auto (GStrv) pair = g_strsplit (*text, "=", 2);
      g_auto (Value) value = { 0 };

      value_init (&value, pair[1], env, home);
      g_autofree char *entries = g_strjoinv (":", value.entries);
      g_autofree char *joined = g_strconcat (value.before, entries, value.after, NULL);
      job_env = g_environ_setenv (job_env, pair[0], joined, TRUE);
    }
  return job_env;
}
