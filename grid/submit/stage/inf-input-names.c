#include "grid/submit/stage/inf-input-names.h"

#include "common/inf-symlink.h"
#include "grid/detect/inf-script-scan.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-file-arguments.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-script-text.h"
#include "libinfinity/spec/inf-workflow-files.h"

#include <string.h>

/* Later tasks rarely name other folders, and reading them would delay the submission. */
#define MAX_READ_TASKS 10000
/* The variables with which the tasks of an array can find different work. */
#define TASK_VARIABLE "SLURM_ARRAY_TASK_ID|INFINITY_VALUE"

struct _InfInputNames
{
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  InfProvenance *provenance; /* nullable */
  GHashTable *paths;         /* a path on the command line, or a parent → InfNaming */
  GPtrArray *mentions;       /* InfMention */
  GHashTable *mentioned;     /* a path among those, or a parent → its highest InfNaming */
  GHashTable *linked;        /* the real paths of the folders that arguments name through links */
  GHashTable *scripts;       /* the paths that were read */
  gboolean ignores_modes;    /* the user's files are all owner-only, as with umask 077 */
  gboolean ignores_number;   /* of an array's tasks, as far as the texts read so far show */
};

static void
mention_free (gpointer data)
{
  InfMention *mention = data;

  g_free (mention->path);
  g_free (mention->source);
  g_free (mention);
}

void
inf_input_names_free (InfInputNames *self)
{
  g_hash_table_unref (self->paths);
  g_ptr_array_unref (self->mentions);
  g_hash_table_unref (self->mentioned);
  g_hash_table_unref (self->linked);
  g_hash_table_unref (self->scripts);
  g_free (self);
}

/* Returns: how the command line names @path */
InfNaming
inf_input_names_lookup (const InfInputNames *self, const char *path)
{
  return GPOINTER_TO_UINT (g_hash_table_lookup (self->paths, path));
}

/* Returns: (transfer none) (element-type InfMention): a list that only grows */
const GPtrArray *
inf_input_names_get_mentions (const InfInputNames *self)
{
  return self->mentions;
}

/* Returns: whether anything names @path, or a path in it */
gboolean
inf_input_names_is_mentioned (const InfInputNames *self, const char *path)
{
  return g_hash_table_contains (self->mentioned, path);
}

/* Returns: whether @path is a visible entry of a folder that is named, so that "*" matches it */
gboolean
inf_input_names_is_in_mentioned_folder (const InfInputNames *self, const char *path)
{
  g_autofree char *folder = g_path_get_dirname (path);
  InfNaming naming = GPOINTER_TO_UINT (g_hash_table_lookup (self->mentioned, folder));

  /* Scripts say "." and ".." for many reasons. */
  if (inf_path_is_within (inf_job_spec_get_working_dir (self->spec), folder))
    return FALSE;
  g_autofree char *real = inf_path_resolve (folder);
  gboolean is_named = naming != INF_NAMED_NOWHERE || g_hash_table_contains (self->linked, real);
  return is_named && strrchr (path, '/')[1] != '.';
}

/* Returns: whether the job is an array of numbers, but neither its command nor a script that was
 *   added uses the number. A compiled program or an imported module still may */
gboolean
inf_input_names_ignore_number (const InfInputNames *self)
{
  return self->ignores_number;
}

static void
look_for_number (InfInputNames *self, const char *text)
{
  if (self->ignores_number && g_regex_match_simple (TASK_VARIABLE, text, G_REGEX_RAW, 0))
    self->ignores_number = FALSE;
}

gboolean
inf_input_names_has_secret_mode (const InfInputNames *self, const struct stat *info)
{
  return !self->ignores_modes && inf_file_mode_is_private (info->st_mode, (guint64)info->st_size);
}

/* Returns: whether the job is a workflow whose tool needs @path to resume, or a file in it */
gboolean
inf_input_names_is_record (const InfInputNames *self, const char *path, gboolean is_directory)
{
  InfWorkflowFile kind = is_directory ? INF_WORKFLOW_FILE_GENERATED : INF_WORKFLOW_FILE_RECORD;

  if (!self->spec->is_workflow)
    return FALSE;
  g_autofree char *job_path = inf_job_spec_to_job_path (self->spec, path);
  return inf_workflow_file_classify (job_path) == kind;
}

/* The user's shell reaches the job's folder and the home directory, whatever links lead there. */
gboolean
inf_input_names_leads_to_own_folder (const InfInputNames *self, const char *path)
{
  return inf_path_is_within (inf_job_spec_get_working_dir (self->spec), path)
         || inf_path_is_within (self->spec->home_dir ?: g_get_home_dir (), path);
}

typedef struct
{
  const InfInputNames *names;
  char *target;   /* of the last link that was read */
  char *returned; /* the first link from a job, or NULL */
} LinkSearch;

/* See #InfReadLinkFunc. */
static const char *
read_link (const char *path, gboolean is_parent, gpointer user_data)
{
  LinkSearch *search = user_data;
  const InfInputNames *names = search->names;

  inf_set_string (&search->target, g_file_read_link (path, NULL));
  if (search->target && !search->returned && !inf_input_names_leads_to_own_folder (names, path)
      && inf_provenance_has_link (names->provenance, search->target))
    search->returned = g_strdup (path);
  return search->target;
}

/* Returns: (transfer full) (nullable): the first link on the way to the absolute @path that a job
 *   has returned. Its parents are no links */
char *
inf_input_names_find_returned_link (const InfInputNames *self, const char *path)
{
  LinkSearch search = { .names = self };

  g_free (inf_symlink_resolve (path, read_link, &search, NULL));
  g_free (search.target);
  return search.returned;
}

/* Returns: whether @path leads through no link that a host could have made or matched */
gboolean
inf_input_names_is_direct (const InfInputNames *self, const char *path)
{
  g_autofree char *returned = inf_input_names_find_returned_link (self, path);
  g_autofree char *part = g_strdup (path);

  if (returned || g_file_test (path, G_FILE_TEST_IS_SYMLINK))
    return FALSE;
  while (!g_str_equal (part, "/"))
    {
      g_autofree char *parent = g_path_get_dirname (part);

      if (g_file_test (part, G_FILE_TEST_IS_SYMLINK))
        {
          g_autofree char *real_parent = inf_path_resolve (parent);

          if (inf_path_is_within (real_parent, inf_job_spec_get_project_dir (self->spec))
              || inf_job_spec_sends_path (self->spec, self->findings, real_parent))
            return FALSE;
        }
      inf_set_string (&part, g_steal_pointer (&parent));
    }
  return TRUE;
}

/* Raises the entry of @path in @table to @naming, and those of its parents to @parent_naming. */
static void
raise_naming (GHashTable *table, const char *path, InfNaming naming, InfNaming parent_naming)
{
  g_autofree char *part = g_strdup (path);

  while (*part)
    {
      gpointer old;

      if (!g_hash_table_lookup_extended (table, part, NULL, &old)
          || naming > GPOINTER_TO_UINT (old))
        g_hash_table_insert (table, g_strdup (part), GUINT_TO_POINTER (naming));
      *strrchr (part, '/') = '\0';
      naming = parent_naming;
    }
}

/* Adds the canonical local @path, unless it is missing. */
void
inf_input_names_mention (InfInputNames *self, const char *path, InfNaming naming,
                         const char *source)
{
  InfNaming known = GPOINTER_TO_UINT (g_hash_table_lookup (self->mentioned, path));

  if (known >= naming || !g_file_test (path, G_FILE_TEST_EXISTS))
    return;
  InfMention *mention = g_new (InfMention, 1);
  *mention = (InfMention){ g_strdup (path), naming, g_strdup (source) };
  g_ptr_array_add (self->mentions, mention);
  raise_naming (self->mentioned, path, naming, INF_NAMED_NOWHERE);
}

/* Returns: (transfer full) (nullable): the local path of what the job calls @name */
static char *
locate (const InfInputNames *self, const char *name)
{
  const InfJobSpec *spec = self->spec;
  char *path = inf_job_spec_find_local_path (spec, self->findings, name);

  if (path || (*name != '/' && !spec->working_dir))
    return path;
  return g_canonicalize_filename (name, spec->working_dir);
}

/* A folder that is an argument is sent with its private files, unless it is "." or "..", or a host
 * may have linked to it. */
static void
add_exception (InfInputNames *self, const char *path, InfNaming naming)
{
  g_autofree char *top = locate (self, ".");

  if (naming == INF_NAMED_AS_ARGUMENT && g_file_test (path, G_FILE_TEST_IS_DIR)
      && !inf_input_names_is_direct (self, path))
    {
      naming = INF_NAMED_IN_TEXT;
      g_hash_table_add (self->linked, inf_path_resolve (path));
    }
  if (g_file_test (path, G_FILE_TEST_EXISTS) && !(top && inf_path_is_within (top, path)))
    raise_naming (self->paths, path, naming, INF_NAMED_AS_PARENT);
}

static void
add_name (InfInputNames *self, const char *name, InfNaming naming, const char *source)
{
  const char *project = self->spec->project_dir;
  g_autofree char *path = *name ? locate (self, name) : NULL;

  if (!path)
    return;
  /* A script may have changed to the top of the project. */
  if (project && naming != INF_NAMED_AS_ARGUMENT && !g_file_test (path, G_FILE_TEST_EXISTS)
      && !g_str_has_prefix (name, ".."))
    inf_set_string (&path, g_canonicalize_filename (name, project));
  inf_input_names_mention (self, path, naming, source);
  if (naming >= INF_NAMED_IN_TEXT)
    add_exception (self, path, naming);
}

/* @naming: %INF_NAMED_AS_ARGUMENT, or that of an argument which the user has not typed */
static void
add_argument (InfInputNames *self, const char *arg, InfNaming naming, const char *source)
{
  const char *equals = strchr (arg, '=');
  g_auto (GStrv) words = inf_file_arguments_split (self->spec, arg);

  add_name (self, arg, naming, source);
  for (char **word = words; *word; word++)
    {
      gboolean is_value = equals && g_str_equal (*word, equals + 1);

      add_name (self, *word, is_value ? naming : MIN (naming, INF_NAMED_IN_TEXT), source);
    }
}

/* Adds the paths that the script at @path names. */
void
inf_input_names_add_script (InfInputNames *self, const char *path)
{
  if (!g_hash_table_add (self->scripts, g_strdup (path)))
    return;
  g_autofree char *text = self->ignores_number ? inf_script_text_read (path) : NULL;
  if (text)
    look_for_number (self, text);
  g_auto (GStrv) words = inf_script_text_read_paths (path);
  for (char **word = words; *word; word++)
    add_name (self, *word, INF_NAMED_IN_SCRIPT, path);
}

/* "python3 -m a.b" runs the file a/b.py. */
static void
add_module (InfInputNames *self, const char *module)
{
  g_autofree char *stem = g_strdelimit (g_strdup (module), ".", '/');
  g_autofree char *file = g_strconcat (stem, ".py", NULL);

  add_name (self, file, INF_NAMED_IN_TEXT, NULL);
}

/* The paths in an installed script are its own business, and detection follows them. */
static gboolean
is_installed (const InfJobSpec *spec, const InfJobFindings *findings, const char *script)
{
  g_autofree char *dir = g_path_get_dirname (script);

  if (spec->is_script || inf_job_spec_sends_path (spec, findings, script))
    return FALSE;
  return inf_path_is_in_system (script) || g_str_has_suffix (dir, "bin");
}

static void
add_command (InfInputNames *self, guint command)
{
  const InfJobSpec *spec = self->spec;
  const char *program = inf_job_spec_get_program (spec, command);
  g_autofree char *script = inf_script_find (spec, self->findings, command);
  const char *previous = "";
  struct stat info;

  for (char **arg = inf_job_spec_get_args (spec, command); *arg; arg++)
    {
      add_argument (self, *arg, INF_NAMED_AS_ARGUMENT, NULL);
      look_for_number (self, *arg);
      if (inf_array_find_placeholder (*arg))
        self->ignores_number = FALSE;
      if (g_str_equal (previous, "-m"))
        add_module (self, *arg);
      previous = *arg;
    }
  if (inf_job_spec_is_local_program (spec, program))
    {
      add_exception (self, program, INF_NAMED_IN_TEXT);
      if (!is_installed (spec, self->findings, program))
        inf_input_names_add_script (self, program);
    }
  /* A host could otherwise return a link to some file that only the user can read. */
  if (*script == '/' && inf_input_names_is_direct (self, script) && stat (script, &info) == 0)
    self->ignores_modes |= !(info.st_mode & (S_IRGRP | S_IROTH));
}

static void
add_variables (InfInputNames *self)
{
  const InfJobSpec *spec = self->spec;

  for (char **entry = spec->env; *entry; entry++)
    {
      g_autofree char *name = g_strndup (*entry, strcspn (*entry, "="));

      if (g_strv_contains ((const char *const *)spec->script_variables, name))
        add_argument (self, *entry, INF_NAMED_IN_SCRIPT, spec->program);
      else
        add_argument (self, *entry, INF_NAMED_IN_TEXT, NULL);
    }
  for (char **entry = spec->software_env; *entry; entry++)
    {
      if (!g_regex_match_simple ("^(|LD_LIBRARY_|PYTHON)PATH=", *entry, G_REGEX_RAW, 0))
        continue;
      g_auto (GStrv) dirs = g_strsplit (strchr (*entry, '=') + 1, ":", -1);
      for (char **dir = dirs; *dir; dir++)
        {
          g_autofree char *path = locate (self, *dir);

          if (path)
            add_exception (self, path, INF_NAMED_IN_TEXT);
        }
    }
}

/* A host may have chosen the name of a match, or written a line. */
static void
add_task (InfInputNames *self, const char *value, guint number)
{
  const InfJobSpec *spec = self->spec;
  const char *list = spec->each ?: spec->each_line;

  for (guint i = 0; i <= spec->commands->len; i++)
    for (char **arg = inf_job_spec_get_args (spec, i); *arg; arg++)
      {
        g_autofree char *expanded = inf_array_expand (*arg, value, list ? number : 0);

        if (!g_str_equal (expanded, *arg) && !inf_file_arguments_contain (spec, *arg))
          add_argument (self, expanded, list ? INF_NAMED_IN_LIST : INF_NAMED_AS_ARGUMENT, list);
      }
}

/* @provenance: (nullable): must outlive the result
 * @task_values: (nullable): from inf_array_list_values() */
InfInputNames *
inf_input_names_new (const InfJobSpec *spec, const InfJobFindings *findings,
                     InfProvenance *provenance, const GPtrArray *task_values)
{
  InfInputNames *self = g_new0 (InfInputNames, 1);

  self->spec = spec;
  self->findings = findings;
  self->provenance = provenance;
  self->paths = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->mentions = g_ptr_array_new_with_free_func (mention_free);
  self->mentioned = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->linked = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->scripts = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->ignores_number = task_values && task_values->len > 1 && !spec->each && !spec->each_line;

  for (guint i = 0; i <= spec->commands->len; i++)
    add_command (self, i);
  add_variables (self);
  /* Otherwise Git would report changes in a clean tree. */
  if (inf_project_folder_sends_history (spec))
    {
      add_name (self, ".gitignore", INF_NAMED_IN_TEXT, NULL);
      add_name (self, ".gitattributes", INF_NAMED_IN_TEXT, NULL);
    }
  for (guint i = 0; task_values && i < task_values->len; i++)
    {
      g_autofree char *match = spec->each ? locate (self, task_values->pdata[i]) : NULL;

      if (match)
        add_exception (self, match, INF_NAMED_AS_ARGUMENT);
      if (i < MAX_READ_TASKS)
        add_task (self, task_values->pdata[i], i + 1);
    }
  return self;
}
