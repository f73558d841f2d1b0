#include "grid/submit/stage/inf-input-names.h"

#include "common/inf-error.h"
#include "grid/software/detect/inf-script-scan.h"
#include "grid/software/detect/inf-source-file.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-script-text.h"

#include <string.h>

struct _InfInputNames
{
  const InfJobSpec *spec;
  InfProvenance *provenance;
  GHashTable *paths;      /* a local path → InfNaming */
  GHashTable *scripts;    /* the paths that were read */
  const char *job_file;   /* a job's output that would have named files, or NULL */
  gboolean ignores_modes; /* the user's files are all owner-only, as with umask 077 */
};

void
inf_input_names_free (InfInputNames *self)
{
  g_hash_table_unref (self->paths);
  g_hash_table_unref (self->scripts);
  g_free (self);
}

InfNaming
inf_input_names_lookup (const InfInputNames *self, const char *path)
{
  return GPOINTER_TO_UINT (g_hash_table_lookup (self->paths, path));
}

/* Returns: whether @path is named, leads to a named path, or is an unchanged output */
gboolean
inf_input_names_allows (const InfInputNames *self, const char *path)
{
  return g_hash_table_contains (self->paths, path)
         || inf_provenance_is_delivered (self->provenance, path);
}

gboolean
inf_input_names_is_from_job (const InfInputNames *self, const char *path)
{
  return inf_provenance_is_delivered (self->provenance, path)
         || inf_provenance_is_job_file (self->provenance, path, NULL);
}

gboolean
inf_input_names_has_secret_mode (const InfInputNames *self, const struct stat *info)
{
  return !self->ignores_modes && inf_file_mode_is_private (info->st_mode, (guint64)info->st_size);
}

/* Returns: whether @name exists among the inputs */
static gboolean
add_name (InfInputNames *self, const char *name, InfNaming naming)
{
  g_autofree char *path = inf_job_spec_find_local_path (self->spec, name);
  g_autofree char *top = path ? inf_job_spec_find_local_path (self->spec, ".") : NULL;

  if (!path || !g_file_test (path, G_FILE_TEST_EXISTS) || (top && inf_path_is_within (top, path)))
    return FALSE;
  for (; *path; *strrchr (path, '/') = '\0', naming = INF_NAMED_AS_PARENT)
    if (naming > inf_input_names_lookup (self, path))
      g_hash_table_insert (self->paths, g_strdup (path), GUINT_TO_POINTER (naming));
  return TRUE;
}

static void add_script (InfInputNames *self, const char *path);

/* Takes @words. */
static void
add_words (InfInputNames *self, char **words)
{
  for (char **word = words; *word; word++)
    {
      if (self->spec->project_dir && **word != '/')
        {
          g_autofree char *near = inf_job_spec_find_local_path (self->spec, *word);

          /* The script may have changed to the project directory. */
          if (near && !g_file_test (near, G_FILE_TEST_EXISTS))
            inf_set_string (word, g_canonicalize_filename (*word, self->spec->project_dir));
        }
      if (add_name (self, *word, INF_NAMED_IN_TEXT)
          && g_regex_match_simple (INF_SCRIPT_NAME, *word, G_REGEX_RAW, 0))
        {
          g_autofree char *path = inf_job_spec_find_local_path (self->spec, *word);

          add_script (self, path);
        }
    }
  g_strfreev (words);
}

static void
add_script (InfInputNames *self, const char *path)
{
  if (g_hash_table_add (self->scripts, g_strdup (path))
      && !inf_input_names_is_from_job (self, path))
    add_words (self, inf_script_text_read_paths (path));
}

/* A file's name is not split into words, because "*" may have matched a name that a host chose. */
static void
add_argument (InfInputNames *self, const char *arg)
{
  g_autofree char *path = g_canonicalize_filename (arg, inf_job_spec_get_working_dir (self->spec));

  if (!add_name (self, arg, INF_NAMED_AS_ARGUMENT)
      && !g_file_test (path, G_FILE_TEST_EXISTS | G_FILE_TEST_IS_SYMLINK))
    add_words (self, inf_script_text_find_paths (arg, TRUE));
}

static void
add_command (InfInputNames *self, guint command)
{
  const char *program = inf_job_spec_get_program (self->spec, command);
  g_autofree char *script = inf_script_find (self->spec, command);
  struct stat info;

  for (char **arg = inf_job_spec_get_args (self->spec, command); *arg; arg++)
    add_argument (self, *arg);
  if (inf_job_spec_is_local_program (self->spec, program))
    {
      add_name (self, program, INF_NAMED_IN_TEXT);
      add_script (self, program);
    }
  if (*script != '/' || stat (script, &info) != 0)
    return;
  add_script (self, script);
  self->ignores_modes
      |= !(info.st_mode & (S_IRGRP | S_IROTH)) && !inf_input_names_is_from_job (self, script);
}

/* Adds the arguments of one array task, unless a job chose its @value. */
static void
add_task (InfInputNames *self, const char *value, guint number)
{
  const InfJobSpec *spec = self->spec;
  g_autofree char *match = g_canonicalize_filename (value, inf_job_spec_get_working_dir (spec));

  for (guint i = 0; i <= spec->commands->len; i++)
    for (char **arg = inf_job_spec_get_args (spec, i); *arg; arg++)
      {
        g_autofree char *expanded = inf_array_expand (*arg, value, number);

        if (g_str_equal (expanded, *arg) || (spec->each && g_str_equal (expanded, value)))
          continue;
        if (spec->each && inf_provenance_was_delivered (self->provenance, match))
          self->job_file = value;
        else
          add_argument (self, expanded);
      }
}

/* In a general folder, clients make an input of each named file, and cannot tell who named it. */
static gboolean
check_general_folder (const InfInputNames *self, GError **error)
{
  const InfJobSpec *spec = self->spec;

  if (!self->job_file || !spec->working_dir || !inf_project_folder_is_general (spec->working_dir))
    return TRUE;
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const char *path = ((InfJobInput *)spec->inputs->pdata[i])->path;

      if (inf_path_is_within (path, spec->working_dir) && !inf_input_names_allows (self, path))
        return inf_error_set (error, INF_ERROR_INVALID,
                              "cannot send '%s', because '%s' came from a job and may have chosen "
                              "it; move the job's files to a directory of their own",
                              path, self->job_file);
    }
  return TRUE;
}

/* Clients apply a script's options, such as --input, and cannot tell that a job wrote it. */
static gboolean
check_directives (const char *script, GError **error)
{
  g_autofree char *text = inf_source_read (script, INF_SOURCE_MAX_SIZE_BYTES);

  return !strstr (text ?: "", "#INFINITY")
         || inf_error_set (error, INF_ERROR_INVALID,
                           "a job wrote '%s', so its #INFINITY lines could send your files; check "
                           "the script, and edit it to make it yours",
                           script);
}

/* @task_values: (nullable): from inf_array_list_values() */
InfInputNames *
inf_input_names_new (const InfJobSpec *spec, const GPtrArray *task_values,
                     InfProvenance *provenance, GError **error)
{
  g_autoptr (InfInputNames) self = g_new (InfInputNames, 1);

  *self = (InfInputNames){ spec, provenance,
                           g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
                           g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL) };
  for (guint i = 0; i <= spec->commands->len; i++)
    add_command (self, i);
  /* Otherwise Git would report changes in a clean tree. */
  if (inf_project_folder_sends_history (spec))
    add_words (self, g_strsplit (".gitignore .gitattributes", " ", -1));
  if (spec->is_script && inf_input_names_is_from_job (self, spec->program))
    self->job_file = spec->program;
  if (self->job_file && !check_directives (spec->program, error))
    return NULL;
  /* A script's directives can set variables. */
  for (char **entry = spec->env; *entry && !self->job_file; entry++)
    add_argument (self, *entry);
  for (char **entry = spec->software_env; *entry; entry++)
    if (g_regex_match_simple ("^(|LD_LIBRARY_|PYTHON)PATH=", *entry, G_REGEX_RAW, 0))
      add_argument (self, *entry);
  if (spec->each_line && inf_input_names_is_from_job (self, spec->each_line))
    self->job_file = spec->each_line;
  else
    for (guint i = 0; task_values && i < task_values->len; i++)
      {
        if (spec->each)
          add_name (self, task_values->pdata[i], INF_NAMED_AS_ARGUMENT);
        /* Clients stop here too. */
        if (i <= INF_JOB_SPEC_MAX_INPUTS)
          add_task (self, task_values->pdata[i], spec->each || spec->each_line ? i + 1 : 0);
      }
  return check_general_folder (self, error) ? g_steal_pointer (&self) : NULL;
}
