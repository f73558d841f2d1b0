#include "libinfinity/spec/inf-unsent-arguments.h"

#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Finds the arguments that name a local file that the job won't have. Cluster users expect a shared
 * file system, but a job has only its inputs. */

/* The software that a job without its own gets from its host. */
#define HOST_SOFTWARE "^/(usr|s?bin|lib\\w*)/"
/* The paths that every sandbox has. */
#define SANDBOX_PATHS                                                                              \
  "^/(proc|sys|dev(?!/shm/))/|^/(tmp|var/tmp|usr|etc|dev|proc|sys)$|^/etc/(passwd|group|hosts)$"
/* The text before the name of an output, such as "-o", "--log-file" or "out=". */
#define OUTPUT_OPTION                                                                              \
  "^-o$|^of=$|^(-+([\\w-]*[-_])?|(?=.*=$))"                                                        \
  "(out(put)?|log|save|screen|results?)([-_]?(file|path|name|to))?=?$"

typedef struct
{
  const char *local_dir;
  const char *working_dir;
  /* The job has the links in these two, so they lead to the same folders. Either may be NULL. */
  const char *shell_dir;
  const char *home_dir;
  gboolean uses_host_software;
  const char *inside; /* the folder of inf_arguments_name_path_in(), or NULL */
  GPtrArray *present; /* the absolute paths of the inputs and programs in the job */
  GPtrArray *outputs; /* those of the output patterns */
  GPtrArray *unsent;
} Search;

/* If *@place starts with @alias (nullable), replaces that part by its real path. */
static void
resolve_alias (char **place, const char *alias)
{
  if (!alias || *alias != '/')
    return;
  const char *below = inf_path_get_below (*place, alias);
  if (!below)
    return;
  g_autofree char *real = realpath (alias, NULL);
  if (real)
    inf_set_string (place, g_build_filename (real, below, NULL));
}

/* Returns: (transfer full): the canonical path that the job reaches through @path */
static char *
locate (const Search *search, const char *path)
{
  char *place = g_canonicalize_filename (path, search->working_dir);

  resolve_alias (&place, search->shell_dir);
  resolve_alias (&place, search->home_dir);
  return place;
}

/* Returns: whether the job has something at @place */
static gboolean
is_present (const Search *search, const char *place)
{
  for (guint i = 0; i < search->present->len; i++)
    if (inf_path_is_within (place, search->present->pdata[i])
        || inf_path_is_within (search->present->pdata[i], place))
      return TRUE;
  if (search->uses_host_software && g_regex_match_simple (HOST_SOFTWARE, place, G_REGEX_RAW, 0))
    return TRUE;
  if (inf_path_is_within (search->working_dir, place)
      || inf_path_is_within (INF_JOB_FOLDER_SCRATCH, place))
    return TRUE;
  if (g_regex_match_simple (SANDBOX_PATHS, place, G_REGEX_RAW, 0))
    return TRUE;

  g_autofree char *home = search->home_dir ? locate (search, search->home_dir) : NULL;
  return g_strcmp0 (place, home) == 0;
}

/* An output file of an earlier run is not worth a warning. */
static gboolean
is_output (const Search *search, const char *option, const char *place)
{
  for (guint i = 0; i < search->outputs->len; i++)
    if (g_str_equal (search->outputs->pdata[i], place))
      return TRUE;
  return g_regex_match_simple (OUTPUT_OPTION, option, G_REGEX_RAW, 0);
}

/* @option: the text before @value: the previous argument, or "NAME=" */
static void
check_value (Search *search, const char *option, const char *value)
{
  g_autofree char *local = g_canonicalize_filename (value, search->local_dir);
  g_autofree char *place = locate (search, value);
  struct stat info;

  /* The job always has its working directory, but not the files in it. */
  if (search->inside && g_str_equal (place, search->working_dir) && *value == '.')
    g_ptr_array_add (search->unsent, g_strdup ("."));
  if (!*value || stat (local, &info) != 0)
    return;
  if (!S_ISDIR (info.st_mode) && !S_ISREG (info.st_mode))
    return;
  if (is_present (search, place))
    return;
  if (search->inside)
    value = inf_path_get_below (place, search->inside);
  else if (S_ISREG (info.st_mode) && is_output (search, option, place))
    return;
  if (value && !g_ptr_array_find_with_equal_func (search->unsent, value, g_str_equal, NULL))
    g_ptr_array_add (search->unsent, g_strdup (value));
}

/* "python3 -m a.b" runs the package a/b or the file a/b.py. */
static void
check_module (Search *search, const char *name)
{
  g_autofree char *package = g_strdelimit (g_strdup (name), ".", '/');
  g_autofree char *file = g_strconcat (package, ".py", NULL);

  check_value (search, "", package);
  check_value (search, "", file);
}

/* Checks the value of an argument NAME=VALUE, and each item of a list such as "a:b". */
static void
check_parts (Search *search, const char *arg)
{
  const char *equals = strchr (arg, '=');
  const char *value = equals ? equals + 1 : arg;

  if (equals)
    {
      g_autofree char *option = g_strndup (arg, (gsize)(value - arg));

      if (!strchr (option, ' '))
        check_value (search, option, value);
    }
  if (!strchr (value, ':') || strchr (arg, ' '))
    return;
  g_auto (GStrv) list = g_strsplit (value, ":", -1);
  for (char **item = list; *item; item++)
    check_value (search, "", *item);
}

static void
check_arguments (Search *search, char **args)
{
  for (guint i = 0; args[i]; i++)
    {
      const char *previous = i > 0 ? args[i - 1] : "";

      if (!*args[i])
        continue;
      check_value (search, previous, args[i]);
      if (search->inside && g_str_equal (previous, "-m"))
        check_module (search, args[i]);
      /* A host can name an output "a=b", and the shell can match it. */
      g_autofree char *local = g_canonicalize_filename (args[i], search->local_dir);
      if (!g_file_test (local, G_FILE_TEST_EXISTS | G_FILE_TEST_IS_SYMLINK))
        check_parts (search, args[i]);
    }
}

/* Returns: (transfer full): the words to check in the task with @value, before their expansion */
static char **
list_task_words (const Search *search, const InfJobSpec *spec, guint command, const char *value)
{
  if (!search->inside)
    return g_strdupv (inf_job_spec_get_args (spec, command));
  return inf_array_list_words (spec, command, spec->each_line ? value : NULL);
}

/* Checks the arguments of each task, including the words of `sh -c` if they are in the working
 * directory. More tasks than a job can have inputs would only cost time. */
static void
check_tasks (Search *search, const InfJobSpec *spec, guint command)
{
  g_autoptr (GPtrArray) values = inf_array_list_values (spec, NULL);
  g_autoptr (GHashTable) checked = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (guint i = 0; values && i < MIN (values->len, INF_JOB_SPEC_MAX_INPUTS + 1); i++)
    {
      const char *value = values->pdata[i];
      guint number = spec->each || spec->each_line ? i + 1 : 0;
      g_auto (GStrv) args = list_task_words (search, spec, command, value);

      if (!g_utf8_validate (value, -1, NULL))
        continue;
      if (spec->each)
        g_ptr_array_add (search->present, locate (search, value));
      for (char **arg = args; *arg; arg++)
        {
          g_autofree char *folder = inf_array_dup_folder (*arg);

          if (folder && search->inside)
            check_value (search, "", folder);
          inf_set_string (arg, inf_array_expand (*arg, value, number));
          /* Options stay, because they say what the next word is. */
          if (**arg == '-')
            continue;
          /* An empty word is skipped, so tasks do not check the same one again. */
          if (g_hash_table_contains (checked, *arg))
            **arg = '\0';
          else
            g_hash_table_add (checked, g_strdup (*arg));
        }
      check_arguments (search, args);
      if (spec->each)
        g_ptr_array_remove_index (search->present, search->present->len - 1);
    }
}

static void
read_places (Search *search, const InfJobSpec *spec, const InfJobFindings *findings)
{
  for (guint i = 0; i < spec->inputs->len; i++)
    g_ptr_array_add (search->present,
                     locate (search, ((InfJobInput *)spec->inputs->pdata[i])->name ?: "."));
  for (char **input = findings ? findings->chosen_inputs : NULL; input && *input; input++)
    g_ptr_array_add (search->present, g_strdup (*input));
  for (guint i = *spec->program == '/' ? 0 : 1; i <= spec->commands->len; i++)
    g_ptr_array_add (search->present, locate (search, inf_job_spec_get_program (spec, i)));
  for (char **pattern = spec->outputs; *pattern; pattern++)
    g_ptr_array_add (search->outputs, locate (search, *pattern));
}

static char **
list_unsent (const InfJobSpec *spec, const InfJobFindings *findings, const char *local_dir,
             const char *inside)
{
  g_autoptr (GPtrArray) present = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GPtrArray) outputs = g_ptr_array_new_with_free_func (g_free);
  Search search = { .local_dir = local_dir,
                    .working_dir = inf_job_spec_get_working_dir (spec),
                    .shell_dir = g_environ_getenv (spec->env, "PWD"),
                    .home_dir = spec->home_dir,
                    .uses_host_software = spec->no_software,
                    .inside = inside,
                    .present = present,
                    .outputs = outputs,
                    .unsent = g_ptr_array_new () };

  if (!inside)
    read_places (&search, spec, findings);
  for (guint i = 0; i <= spec->commands->len; i++)
    check_arguments (&search, inf_job_spec_get_args (spec, i));
  for (guint i = 0; inf_job_spec_is_array (spec) && i <= spec->commands->len; i++)
    check_tasks (&search, spec, i);
  g_ptr_array_add (search.unsent, NULL);
  return (char **)g_ptr_array_free (search.unsent, FALSE);
}

/**
 * inf_unsent_arguments_list:
 * @findings: (nullable): as for inf_job_spec_sends_path()
 * @local_dir: the real path of the directory that relative arguments refer to on this machine
 *
 * Checks each argument, the value of each NAME=VALUE argument, and each item of a list such as
 * "a:b". The caller must still check whether a file is part of the job's software. Blocks.
 *
 * Returns: (transfer full): the names of local files and directories that are not among the inputs
 */
char **
inf_unsent_arguments_list (const InfJobSpec *spec, const InfJobFindings *findings,
                           const char *local_dir)
{
  return list_unsent (spec, findings, local_dir, NULL);
}

/* Returns: whether an argument names an existing path in @dir, which contains the working
 *   directory. Blocks */
gboolean
inf_arguments_name_path_in (const InfJobSpec *spec, const char *dir)
{
  g_auto (GStrv) names = list_unsent (spec, NULL, spec->working_dir, dir);

  return names[0] != NULL;
}
