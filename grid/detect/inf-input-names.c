#include "grid/detect/inf-input-names.h"

#include "common/inf-symlink.h"
#include "grid/detect/inf-main-script.h"
#include "libinfinity/spec/inf-arguments.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-script-text.h"

#include <string.h>

/* Later tasks rarely name other folders, and reading them would delay the submission. */
#define MAX_READ_TASKS 10000
/* The variables with which the tasks of an array can find different work. */
#define TASK_VARIABLE "SLURM_ARRAY_TASK_ID|INFINITY_VALUE"

struct _InfInputNames
{
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  GHashTable *matches;     /* the paths that an array's pattern matches */
  GHashTable *own_ways;    /* the links through which the user's shell reaches its own folders */
  GPtrArray *mentions;     /* InfMention */
  GHashTable *mentioned;   /* a path among those, or a parent → its highest InfNaming */
  GHashTable *scripts;     /* the paths that were read */
  gboolean ignores_number; /* of an array's tasks, as far as the texts read so far show */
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
  g_hash_table_unref (self->matches);
  g_hash_table_unref (self->own_ways);
  g_ptr_array_unref (self->mentions);
  g_hash_table_unref (self->mentioned);
  g_hash_table_unref (self->scripts);
  g_free (self);
}

/* Returns: (transfer none) (nullable): the match of --each that is or contains @path */
const char *
inf_input_names_find_match (const InfInputNames *self, const char *path)
{
  g_autofree char *part = g_strdup (path);

  for (; *part; *strrchr (part, '/') = '\0')
    {
      const char *match = g_hash_table_lookup (self->matches, part);

      if (match)
        return match;
    }
  return NULL;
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
  gboolean is_named = naming != INF_NAMED_NOWHERE || g_hash_table_contains (self->matches, folder);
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

typedef struct
{
  GPtrArray *links;
  char *target; /* of the last link that was read */
} LinkSearch;

/* See #InfReadLinkFunc. */
static const char *
read_link (const char *path, gboolean is_parent, gpointer user_data)
{
  LinkSearch *search = user_data;
  struct stat info;

  if (lstat (path, &info) != 0 || !S_ISLNK (info.st_mode))
    return NULL;
  if (inf_symlink_is_users (info.st_uid))
    g_ptr_array_add (search->links, g_strdup (path));
  inf_set_string (&search->target, g_file_read_link (path, NULL));
  return search->target;
}

/* Returns: (transfer full): the users' links on the way to the absolute @path */
static GPtrArray *
list_users_links (const char *path)
{
  LinkSearch search = { .links = g_ptr_array_new_with_free_func (g_free) };

  g_free (inf_symlink_resolve (path, read_link, &search, NULL));
  g_free (search.target);
  return search.links;
}

/**
 * inf_input_names_find_users_link:
 * @path: an absolute path
 *
 * The user need not know where a link leads; see inf_symlink_is_users(). Those to the working, home
 * and temporary directories don't count.
 *
 * Returns: (transfer full) (nullable): the first such link on the way to @path. Its parents are no
 *   links
 */
char *
inf_input_names_find_users_link (const InfInputNames *self, const char *path)
{
  g_autoptr (GPtrArray) links = list_users_links (path);

  for (guint i = 0; i < links->len; i++)
    if (!g_hash_table_contains (self->own_ways, links->pdata[i]))
      return g_strdup (links->pdata[i]);
  return NULL;
}

/* Returns: whether inf_input_names_find_users_link() finds none */
gboolean
inf_input_names_is_direct (const InfInputNames *self, const char *path)
{
  g_autofree char *link = inf_input_names_find_users_link (self, path);

  return link == NULL;
}

static void
add_own_way (InfInputNames *self, const char *dir)
{
  g_autoptr (GPtrArray) links = list_users_links (dir);

  for (guint i = 0; i < links->len; i++)
    g_hash_table_add (self->own_ways, g_strdup (links->pdata[i]));
}

static void
add_own_ways (InfInputNames *self)
{
  const InfJobSpec *spec = self->spec;
  const char *shell_dir = g_environ_getenv (spec->env, "PWD");
  g_autofree char *real_shell_dir = shell_dir ? inf_path_resolve (shell_dir) : NULL;
  gboolean is_from_script = g_strv_contains ((const char *const *)spec->script_variables, "PWD");

  add_own_way (self, inf_job_spec_get_working_dir (spec));
  add_own_way (self, spec->home_dir ?: g_get_home_dir ());
  /* Uploads and the saved copies of job scripts are there. */
  add_own_way (self, g_get_tmp_dir ());
  if (shell_dir && !is_from_script && g_strcmp0 (real_shell_dir, spec->working_dir) == 0)
    add_own_way (self, shell_dir);
}

/* Sets the entry of @path in @table to @value, and adds its parents with the value 0. */
static void
insert_with_parents (GHashTable *table, const char *path, guint value)
{
  g_autofree char *part = g_strdup (path);

  g_hash_table_insert (table, g_strdup (path), GUINT_TO_POINTER (value));
  for (; *part; *strrchr (part, '/') = '\0')
    if (!g_hash_table_contains (table, part))
      g_hash_table_insert (table, g_strdup (part), NULL);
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
  insert_with_parents (self->mentioned, path, naming);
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

static void
add_name (InfInputNames *self, const char *name, InfNaming naming, const char *source)
{
  const char *project = self->spec->project_dir;
  g_autofree char *path = *name ? locate (self, name) : NULL;

  if (!path)
    return;
  /* A script may have changed to the top of the project. */
  if (project && !g_file_test (path, G_FILE_TEST_EXISTS) && !g_str_has_prefix (name, ".."))
    inf_set_string (&path, g_canonicalize_filename (name, project));
  inf_input_names_mention (self, path, naming, source);
}

static void
add_words (InfInputNames *self, const char *text, InfNaming naming, const char *source)
{
  g_auto (GStrv) words = inf_script_text_find_paths (text, TRUE);

  for (char **word = words; *word; word++)
    add_name (self, *word, naming, source);
}

/* @list: (nullable): the array's pattern or file, if that has supplied a part of @arg */
static void
add_argument (InfInputNames *self, const char *arg, const char *list)
{
  g_auto (GStrv) values = inf_argument_list_values (arg);

  for (char **value = values; *value; value++)
    {
      g_autofree char *path = **value ? locate (self, *value) : NULL;

      if (!path || !g_file_test (path, G_FILE_TEST_EXISTS))
        continue;
      inf_input_names_mention (self, path, INF_NAMED_AS_ARGUMENT, list);
      /* The words of a file's name are not further names. */
      if (g_str_equal (*value, arg) || strchr (arg, ' '))
        return;
    }
  add_words (self, arg, INF_NAMED_IN_ARGUMENT, list);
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

  add_name (self, file, INF_NAMED_IN_ARGUMENT, NULL);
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
  const char *previous = "";

  for (char **arg = inf_job_spec_get_args (spec, command); *arg; arg++)
    {
      add_argument (self, *arg, NULL);
      look_for_number (self, *arg);
      if (inf_array_find_placeholder (*arg))
        self->ignores_number = FALSE;
      if (g_str_equal (previous, "-m"))
        add_module (self, *arg);
      previous = *arg;
    }
  if (inf_job_spec_is_local_program (spec, program)
      && !is_installed (spec, self->findings, program))
    inf_input_names_add_script (self, program);
}

static void
add_variables (InfInputNames *self)
{
  const InfJobSpec *spec = self->spec;

  for (char **entry = spec->env; *entry; entry++)
    {
      g_autofree char *name = g_strndup (*entry, strcspn (*entry, "="));
      g_autofree char *variable = g_strconcat ("$", name, NULL);

      if (g_strv_contains ((const char *const *)spec->script_variables, name))
        add_words (self, *entry, INF_NAMED_IN_SCRIPT, spec->program);
      else
        add_words (self, *entry, INF_NAMED_IN_VARIABLE, variable);
    }
}

/* @value, @number: as for inf_array_expand() */
static void
add_task (InfInputNames *self, const char *value, guint number)
{
  const InfJobSpec *spec = self->spec;
  const char *list = spec->each ?: spec->each_line;

  for (guint i = 0; i <= spec->commands->len; i++)
    for (char **arg = inf_job_spec_get_args (spec, i); *arg; arg++)
      {
        g_autofree char *expanded = inf_array_expand (*arg, value, number);

        if (!g_str_equal (expanded, *arg))
          add_argument (self, expanded, list);
      }
}

/* @task_values: (nullable): from inf_array_list_values() */
InfInputNames *
inf_input_names_new (const InfJobSpec *spec, const InfJobFindings *findings,
                     const GPtrArray *task_values)
{
  InfInputNames *self = g_new0 (InfInputNames, 1);
  gboolean has_values = inf_array_has_values (spec);

  self->spec = spec;
  self->findings = findings;
  self->matches = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->own_ways = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->mentions = g_ptr_array_new_with_free_func (mention_free);
  self->mentioned = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->scripts = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->ignores_number = task_values && task_values->len > 1 && !has_values;

  add_own_ways (self);
  for (guint i = 0; i <= spec->commands->len; i++)
    add_command (self, i);
  add_variables (self);
  for (guint i = 0; task_values && i < task_values->len; i++)
    {
      g_autofree char *match = spec->each ? locate (self, task_values->pdata[i]) : NULL;

      if (match)
        g_hash_table_add (self->matches, g_steal_pointer (&match));
      if (i < MAX_READ_TASKS)
        add_task (self, task_values->pdata[i], has_values ? i + 1 : 0);
    }
  return self;
}
