#include "grid/detect/inf-input-names.h"

#include "common/inf-symlink.h"
#include "grid/detect/inf-bounded-glob.h"
#include "grid/detect/inf-main-script.h"
#include "grid/detect/script/inf-container-script.h"
#include "grid/detect/script/inf-shell-paths.h"
#include "grid/detect/script/inf-wrappers.h"
#include "libinfinity/spec/inf-arguments.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-script-text.h"

#include <string.h>

/* Later tasks rarely name other folders, and reading them would delay the submission. */
#define MAX_READ_TASKS 10000
/* More than a job can get, so one whose patterns match still more files is refused. */
#define MAX_GUESSES (3 * INF_JOB_SPEC_MAX_INPUTS)
/* The work for all patterns, which is enough for several hundred thousand paths. */
#define MAX_SEARCHED_BYTES (32 << 20)
/* For this many matches of a pattern, the user is asked about their folder. */
#define MIN_MERGED_MATCHES 10
/* The variables with which the tasks of an array can find different work. */
#define TASK_VARIABLE "SLURM_ARRAY_TASK_ID|INFINITY_VALUE"

struct _InfInputNames
{
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  GHashTable *matches;      /* the paths that an array's pattern matches */
  GHashTable *own_ways;     /* the links through which the user's shell reaches its own folders */
  GPtrArray *mentions;      /* InfMention */
  GHashTable *mentioned;    /* a path among those, or a parent → its highest InfNaming */
  GPtrArray *guesses;       /* InfMention */
  GHashTable *scripts;      /* the paths that were read */
  GPtrArray *shell_scripts; /* those of them that only the evaluator reads */
  GPtrArray *withheld;      /* the scripts that it was not allowed to read */
  GPtrArray *partly_read;   /* the scripts that have exceeded a limit of size or work */
  gboolean are_calls_read;  /* since the last of @shell_scripts was added */
  gboolean ignores_number;  /* of an array's tasks, as far as the texts read so far show */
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
  g_ptr_array_unref (self->guesses);
  g_ptr_array_unref (self->shell_scripts);
  g_ptr_array_unref (self->withheld);
  g_ptr_array_unref (self->partly_read);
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

/* Returns: (transfer none) (element-type InfMention): the paths that the job may not need */
const GPtrArray *
inf_input_names_get_guesses (const InfInputNames *self)
{
  return self->guesses;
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

static void
add_guess (InfInputNames *self, const char *path, InfNaming naming, const char *source)
{
  if (self->guesses->len >= MAX_GUESSES)
    return;
  for (guint i = 0; i < self->guesses->len; i++)
    if (g_str_equal (((InfMention *)self->guesses->pdata[i])->path, path))
      return;
  InfMention *mention = g_new (InfMention, 1);
  *mention = (InfMention){ g_strdup (path), naming, g_strdup (source), .is_guess = TRUE };
  g_ptr_array_add (self->guesses, mention);
  if (!g_hash_table_lookup (self->mentioned, path))
    insert_with_parents (self->mentioned, path, INF_NAMED_BY_LINK);
}

/* Like inf_input_names_mention(), for a folder that the job may not need. */
void
inf_input_names_guess (InfInputNames *self, const char *path, InfNaming naming, const char *source)
{
  /* Scripts say "." and ".." for many reasons. */
  if (inf_path_is_within (inf_job_spec_get_working_dir (self->spec), path))
    return;
  if (g_file_test (path, G_FILE_TEST_IS_DIR))
    add_guess (self, path, naming, source);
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

/* Returns: (transfer full) (nullable): like locate() */
static char *
locate_in_project (const InfInputNames *self, const char *name)
{
  const char *project = self->spec->project_dir;
  char *path = *name ? locate (self, name) : NULL;

  /* A script may have changed to the top of the project. */
  if (path && project && !g_file_test (path, G_FILE_TEST_EXISTS) && !g_str_has_prefix (name, ".."))
    inf_set_string (&path, g_canonicalize_filename (name, project));
  return path;
}

static void
add_name (InfInputNames *self, const char *name, InfNaming naming, const char *source)
{
  g_autofree char *path = locate_in_project (self, name);

  if (path)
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

static void
note_partly_read (InfInputNames *self, const char *path)
{
  g_autofree char *real = inf_path_resolve (path);

  if (!g_ptr_array_find_with_equal_func (self->partly_read, real, g_str_equal, NULL))
    g_ptr_array_add (self->partly_read, g_steal_pointer (&real));
}

/* Returns: (transfer full) (element-type filename): the scripts whose paths may not all be known */
GPtrArray *
inf_input_names_list_partly_read (const InfInputNames *self)
{
  return g_ptr_array_ref (self->partly_read);
}

/* Adds the paths that the script at @path names. Those of a shell script are added by the next
 * inf_input_names_read_calls(). */
void
inf_input_names_add_script (InfInputNames *self, const char *path)
{
  if (!g_hash_table_add (self->scripts, g_strdup (path)))
    return;
  g_autofree char *text = inf_script_text_read (path) ?: g_strdup ("");
  if (inf_script_text_is_too_long (path))
    note_partly_read (self, path);
  look_for_number (self, text);
  if (*text && inf_script_text_is_shell_file (text, path))
    {
      g_ptr_array_add (self->shell_scripts, g_strdup (path));
      self->are_calls_read = FALSE;
      return;
    }
  g_auto (GStrv) words = inf_script_text_find_paths (text, FALSE);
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
  gboolean is_shell = inf_wrapper_is_shell (basename (program));

  for (char **arg = inf_job_spec_get_args (spec, command); *arg; arg++)
    {
      /* The evaluator reads a shell's code. */
      if (!is_shell || *previous != '-' || !strchr (previous, 'c') || previous[1] == '-')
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
  const char *list = spec->sweep[0] ? "--sweep" : spec->each ?: inf_job_spec_get_list_file (spec);

  for (guint i = 0; i <= spec->commands->len; i++)
    for (char **arg = inf_job_spec_get_args (spec, i); *arg; arg++)
      {
        g_autofree char *expanded = inf_array_expand_task (spec, *arg, value, number);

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
  self->guesses = g_ptr_array_new_with_free_func (mention_free);
  self->shell_scripts = g_ptr_array_new_with_free_func (g_free);
  self->withheld = g_ptr_array_new_with_free_func (g_free);
  self->partly_read = g_ptr_array_new_with_free_func (g_free);
  self->ignores_number = task_values && task_values->len > 1 && !has_values;

  add_own_ways (self);
  for (guint i = 0; i <= spec->commands->len; i++)
    add_command (self, i);
  add_variables (self);
  if (spec->script_dir)
    add_name (self, spec->script_dir, INF_NAMED_IN_SCRIPT, spec->program);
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

/* One reading of the job's shell scripts. */
typedef struct
{
  InfInputNames *names;
  InfFileTest gets_file;
  InfFileTest may_offer;
  gpointer user_data;
  GHashTable *reached;  /* the set of the real paths of the scripts */
  GHashTable *patterns; /* the set of those that were seen */
  gsize search_bytes_left;
  InfContainerUse container;
  const InfShellCommand *command;
} Reading;

static bool
may_read (const char *real, gpointer user_data)
{
  Reading *reading = user_data;
  InfInputNames *self = reading->names;
  g_autofree char *program = inf_path_resolve (self->spec->program);
  bool is_allowed = g_str_equal (real, program)
                        ? !is_installed (self->spec, self->findings, self->spec->program)
                        : g_hash_table_contains (self->scripts, real)
                              || reading->gets_file (real, reading->user_data);

  if (is_allowed && inf_script_text_is_too_long (real))
    note_partly_read (self, real);
  if (is_allowed)
    g_hash_table_add (reading->reached, g_strdup (real));
  else if (!g_ptr_array_find_with_equal_func (self->withheld, real, g_str_equal, NULL))
    g_ptr_array_add (self->withheld, g_strdup (real));
  return is_allowed;
}

static InfNaming
get_naming (const InfShellCommand *command)
{
  return command->file ? INF_NAMED_IN_SCRIPT : INF_NAMED_IN_ARGUMENT;
}

/* A relative name that is missing in the command's folder may be in the job's. Scripts copy their
 * files to a folder that only the job has. */
static void
add_path (const char *name, bool is_guess, gpointer user_data)
{
  const Reading *reading = user_data;
  const InfShellCommand *command = reading->command;
  InfNaming naming = get_naming (command);
  g_autofree char *in_dir
      = *command->dir == '/' ? g_canonicalize_filename (name, command->dir) : NULL;
  g_autofree char *path = in_dir ? locate (reading->names, in_dir) : NULL;

  if (in_dir && inf_container_use_renames (&reading->container, in_dir))
    return;
  if (!path || !g_file_test (path, G_FILE_TEST_EXISTS))
    inf_set_string (&path, locate_in_project (reading->names, name));
  if (path && is_guess)
    inf_input_names_guess (reading->names, path, naming, command->file);
  else if (path)
    inf_input_names_mention (reading->names, path, naming, command->file);
}

/* Returns: (transfer full) (nullable): the deepest folder that contains @pattern, among the home
 *   directory, the working directory and its parents below "/" */
static char *
find_surrounding_folder (const InfJobSpec *spec, const char *pattern)
{
  g_autofree char *dir = g_strdup (spec->working_dir ?: "");

  while (*dir && !inf_path_get_below (pattern, dir))
    *strrchr (dir, '/') = '\0';
  if (spec->home_dir && inf_path_get_below (pattern, spec->home_dir)
      && strlen (spec->home_dir) > strlen (dir))
    return g_strdup (spec->home_dir);
  return *dir ? g_steal_pointer (&dir) : NULL;
}

/* Guesses the @matches of a pattern for the entries of @dir, or @dir if there are many. */
static void
guess_matches (const Reading *reading, const char *dir, char **matches)
{
  const InfShellCommand *command = reading->command;
  g_autofree char *real = inf_path_resolve (dir);

  if (g_strv_length (matches) >= MIN_MERGED_MATCHES
      && reading->may_offer (real, reading->user_data))
    {
      add_guess (reading->names, dir, get_naming (command), command->file);
      return;
    }
  for (; *matches; matches++)
    {
      g_autofree char *path = g_canonicalize_filename (*matches, "/");

      add_guess (reading->names, path, get_naming (command), command->file);
    }
}

/* A job has only some entries of the home directory, the working directory and its parents. So a
 * @pattern in one of those would silently match fewer files. */
static void
add_pattern (Reading *reading, const char *pattern)
{
  g_autofree char *dir = find_surrounding_folder (reading->names->spec, pattern);
  const char *below = dir ? inf_path_get_below (pattern, dir) : NULL;

  if (!below || strcspn (below, "*?[") >= strcspn (below, "/")
      || reading->gets_file (dir, reading->user_data)
      || !g_hash_table_add (reading->patterns, g_strdup (pattern)))
    return;
  g_autofree char *anchored = inf_array_anchor_pattern (dir, below);
  g_auto (GStrv) matches = inf_bounded_glob (anchored, &reading->search_bytes_left);
  if (matches)
    guess_matches (reading, dir, matches);
  else
    note_partly_read (reading->names, reading->command->file ?: reading->names->spec->program);
}

static void
add_patterns (Reading *reading)
{
  const InfShellCommand *command = reading->command;

  /* A job file lists its inputs, and the patterns of "[[" are for text. */
  if (reading->names->spec->job_file || g_strcmp0 (command->argv[0], "[[") == 0)
    return;
  for (char **word = command->patterns; *word; word++)
    {
      if (**word != '/' && *command->dir != '/')
        continue;
      g_autofree char *pattern
          = g_canonicalize_filename (*word, **word == '/' ? "/" : command->dir);
      if (g_str_has_suffix (*word, "/"))
        inf_set_string (&pattern, g_strconcat (pattern, "/", NULL));
      add_pattern (reading, pattern);
    }
}

static void
on_call (const InfJobCall *call, gpointer user_data)
{
  Reading *reading = user_data;
  const InfJobSpec *spec = reading->names->spec;
  /* add_command() has the words of the command line. */
  bool is_command_line
      = !call->command->file && g_strcmp0 (call->command->argv[0], spec->program) == 0;

  if (call->text)
    look_for_number (reading->names, call->text);
  if (spec->image)
    inf_container_use_add_call (&reading->container, spec, call);
  if (call->argv != call->command->argv || is_command_line)
    return;
  reading->command = call->command;
  inf_shell_paths_find (call->command, add_path, reading);
  add_patterns (reading);
}

static gboolean
may_read_more (const Reading *reading)
{
  const GPtrArray *withheld = reading->names->withheld;

  for (guint i = 0; i < withheld->len; i++)
    if (reading->gets_file (withheld->pdata[i], reading->user_data))
      return TRUE;
  return FALSE;
}

/**
 * inf_input_names_read_calls:
 * @gets_file: whether the job gets a real path. No other script is read
 * @may_offer: whether a guess of a real path would lead to a question
 *
 * Adds the paths in the commands of the job's shell scripts, and replaces the guesses, if there is
 * a new script to read. One that the job's commands don't reach is read by itself.
 *
 * Returns: whether it has read the scripts
 */
gboolean
inf_input_names_read_calls (InfInputNames *self, InfFileTest gets_file, InfFileTest may_offer,
                            gpointer user_data)
{
  static const InfJobCallFuncs funcs = { may_read, on_call };
  g_autoptr (GHashTable) reached = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GHashTable) patterns = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  Reading reading
      = { self, gets_file, may_offer, user_data, reached, patterns, MAX_SEARCHED_BYTES };

  if (self->are_calls_read && !may_read_more (&reading))
    return FALSE;
  self->are_calls_read = TRUE;
  g_ptr_array_set_size (self->guesses, 0);
  g_ptr_array_set_size (self->withheld, 0);
  inf_container_use_init (&reading.container);
  gboolean has_time = inf_job_calls_walk (self->spec, NULL, &funcs, &reading);
  if (!has_time)
    note_partly_read (self, self->spec->program);
  for (guint i = 0; has_time && i < self->shell_scripts->len; i++)
    {
      g_autofree char *real = inf_path_resolve (self->shell_scripts->pdata[i]);

      if (!g_hash_table_contains (reached, real))
        has_time = inf_job_calls_walk (self->spec, real, &funcs, &reading);
    }
  inf_container_use_clear (&reading.container);
  return TRUE;
}
