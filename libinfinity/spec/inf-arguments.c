#include "libinfinity/spec/inf-arguments.h"

#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <glob.h>
#include <string.h>

/* Later tasks rarely name other folders, and checking them would only cost time. */
#define MAX_CHECKED_TASKS 1000

/* Returns: (transfer full): @arg, the value of NAME=VALUE, and each item of a list such as "a:b" */
char **
inf_argument_list_values (const char *arg)
{
  g_autoptr (GStrvBuilder) values = g_strv_builder_new ();
  const char *equals = strchr (arg, '=');
  const char *space = strchr (arg, ' ');
  const char *value = equals ? equals + 1 : arg;

  g_strv_builder_add (values, arg);
  if (equals && (!space || space > equals))
    g_strv_builder_add (values, value);
  if (!space && strchr (value, ':'))
    {
      g_auto (GStrv) items = g_strsplit (value, ":", -1);

      g_strv_builder_addv (values, (const char **)items);
    }
  return g_strv_builder_end (values);
}

static gboolean
is_path_in (const InfJobSpec *spec, const char *name, const char *dir)
{
  g_autofree char *path = g_canonicalize_filename (name, spec->working_dir);

  if (!*name || !g_file_test (path, G_FILE_TEST_IS_REGULAR | G_FILE_TEST_IS_DIR))
    return FALSE;
  /* The shell's names for the working and the home directory may lead through links. */
  g_autofree char *real = inf_path_resolve (path);
  /* Every job has its working directory, so only "." stands for the files in it. */
  if (inf_path_is_within (spec->working_dir, real))
    return *name == '.' && g_str_equal (path, spec->working_dir);
  return inf_path_is_within (path, dir) || inf_path_is_within (real, dir);
}

/* "python3 -m a.b" runs the package a/b or the file a/b.py. */
static gboolean
is_module_in (const InfJobSpec *spec, const char *name, const char *dir)
{
  g_autofree char *package = g_strdelimit (g_strdup (name), ".", '/');
  g_autofree char *file = g_strconcat (package, ".py", NULL);

  return is_path_in (spec, package, dir) || is_path_in (spec, file, dir);
}

static gboolean
words_name_path_in (const InfJobSpec *spec, char **words, const char *dir)
{
  for (guint i = 0; words[i]; i++)
    {
      g_auto (GStrv) values = inf_argument_list_values (words[i]);
      gboolean is_module = i > 0 && g_str_equal (words[i - 1], "-m");

      if (is_module && is_module_in (spec, words[i], dir))
        return TRUE;
      for (char **value = values; *value; value++)
        if (is_path_in (spec, *value, dir))
          return TRUE;
    }
  return FALSE;
}

static bool
is_pattern_in (const InfJobSpec *spec, const char *word, const char *dir)
{
  g_autofree char *path = g_canonicalize_filename (word, spec->working_dir);

  if (!strpbrk (word, "*?[") || !inf_path_is_within (path, dir))
    return false;
  g_autofree char *pattern = inf_array_anchor_pattern (spec->working_dir, word);
  glob_t found = {};
  bool has_match = glob (pattern, GLOB_BRACE | GLOB_NOSORT, NULL, &found) == 0;
  globfree (&found);
  return has_match;
}

/* Without its folder, a pattern would silently match fewer files in the job. */
static bool
has_pattern_in (const InfJobSpec *spec, guint command, const char *dir)
{
  g_auto (GStrv) words = inf_array_list_words (spec, command, NULL);

  for (char **word = words; *word; word++)
    if (is_pattern_in (spec, *word, dir))
      return true;
  return false;
}

/* In an array, the words of `sh -c` count too. */
static gboolean
task_names_path_in (const InfJobSpec *spec, guint command, const char *value, guint number,
                    const char *dir)
{
  g_auto (GStrv) words = inf_array_list_words (spec, command, spec->each_line ? value : NULL);

  for (char **word = words; *word; word++)
    {
      g_autofree char *folder = inf_array_dup_folder (spec, *word);

      if (folder && is_path_in (spec, folder, dir))
        return TRUE;
      inf_set_string (word, inf_array_expand_task (spec, *word, value, number));
    }
  return words_name_path_in (spec, words, dir);
}

/* Returns: whether an argument names or matches an existing path in @dir, which contains the
 *   working directory. Blocks */
gboolean
inf_arguments_name_path_in (const InfJobSpec *spec, const char *dir)
{
  g_autoptr (GPtrArray) values
      = inf_job_spec_is_array (spec) ? inf_array_list_values (spec, NULL) : NULL;
  guint n_tasks = values ? MIN (values->len, MAX_CHECKED_TASKS) : 0;
  gboolean has_values = inf_array_has_values (spec);

  for (guint command = 0; command <= spec->commands->len; command++)
    {
      if (words_name_path_in (spec, inf_job_spec_get_args (spec, command), dir)
          || has_pattern_in (spec, command, dir))
        return TRUE;
      for (guint i = 0; i < n_tasks; i++)
        {
          const char *value = values->pdata[i];

          if (g_utf8_validate (value, -1, NULL)
              && task_names_path_in (spec, command, value, has_values ? i + 1 : 0, dir))
            return TRUE;
        }
    }
  return FALSE;
}
