#include "libinfinity/spec/inf-directives.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "common/inf-quantity.h"
#include "common/inf-slurm-syntax.h"
#include "common/record/inf-record-options.h"
#include "libinfinity/spec/inf-array-range.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-dependency.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-project-folder.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Reads the #SBATCH and #INFINITY lines of a job script. The syntax is that of sbatch(1), Slurm
 * 24.05. A script may come from someone else, so its lines can name no file outside the job's
 * folders, and no variable that the job would not get anyway. */

#define MAX_LINE_BYTES 8192
#define MAX_IGNORED 32

typedef struct
{
  const InfJobSpec *given; /* the user's own choices, which override the script's */
  InfJobSpec *wanted;      /* the script's */
  guint ranks_per_node;
  guint max_nodes;
  gboolean is_exclusive;
  GPtrArray *ignored; /* the names of options */
} Reader;

typedef struct _Option Option;

struct _Option
{
  const char *names; /* long names, separated by spaces */
  const char *letters;
  enum
  {
    FLAG,
    VALUE,
    OPTIONAL_VALUE,
  } syntax;
  /* An option without either of these has no meaning here, and is ignored. */
  gboolean (*read) (Reader *reader, const char *value, GError **error);
  const char *refusal;
};

static gboolean
ignore (Reader *reader, const char *what)
{
  if (reader->ignored->len < MAX_IGNORED
      && !g_ptr_array_find_with_equal_func (reader->ignored, what, g_str_equal, NULL))
    g_ptr_array_add (reader->ignored, g_strdup (what));
  return TRUE;
}

static gboolean
read_count (const char *text, guint max, guint *ret_count, GError **error)
{
  guint64 count;

  if (!g_ascii_string_to_unsigned (text, 10, 1, max, &count, NULL))
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not a whole number from 1 to %u", text,
                          max);
  *ret_count = (guint)count;
  return TRUE;
}

static gboolean
read_nodes (Reader *reader, const char *value, GError **error)
{
  g_auto (GStrv) range = g_strsplit (value, "-", 2);

  reader->wanted->has_nodes = TRUE;
  if (!read_count (range[0] ?: "", INF_JOB_SPEC_MAX_NODES, &reader->wanted->nodes, error)
      || !read_count (range[1] ?: range[0], G_MAXINT32, &reader->max_nodes, error))
    return FALSE;
  return reader->max_nodes >= reader->wanted->nodes
         || inf_error_set (error, INF_ERROR_INVALID, "invalid range '%s': write MIN-MAX", value);
}

static gboolean
read_ranks (Reader *reader, const char *value, GError **error)
{
  return read_count (value, INF_JOB_SPEC_MAX_RANKS, &reader->wanted->ranks, error);
}

static gboolean
read_ranks_per_node (Reader *reader, const char *value, GError **error)
{
  return read_count (value, INF_JOB_SPEC_MAX_SLOTS, &reader->ranks_per_node, error);
}

static gboolean
read_cpus (Reader *reader, const char *value, GError **error)
{
  return read_count (value, INF_JOB_SPEC_MAX_SLOTS, &reader->wanted->cpus_per_rank, error);
}

static gboolean
read_time (Reader *reader, const char *value, GError **error)
{
  gboolean is_unlimited = g_regex_match_simple ("^(unlimited|infinite|-1)$", value,
                                                G_REGEX_RAW | G_REGEX_CASELESS, 0);
  guint64 seconds = 0;

  if (!is_unlimited && !inf_quantity_parse_slurm_time (value, &seconds, error))
    return FALSE;
  if (reader->given->has_time_limit)
    return TRUE;
  g_autoptr (GVariant) limit_us = inf_job_spec_new_time_limit (seconds, error);
  if (limit_us)
    reader->wanted->time_limit_us = g_variant_get_uint64 (limit_us);
  return limit_us != NULL;
}

/* Zero means all of a node's memory, but a job gets only its share of a host. */
static gboolean
read_size (Reader *reader, const char *value, guint64 *ret_size_bytes, GError **error)
{
  reader->wanted->memory_bytes = reader->wanted->memory_per_slot_bytes = 0;
  if (g_regex_match_simple ("^0+([KMGT]B?)?$", value, G_REGEX_RAW | G_REGEX_CASELESS, 0))
    return ignore (reader, "--mem=0");
  return inf_quantity_parse_slurm_memory (value, ret_size_bytes, error);
}

static gboolean
read_memory (Reader *reader, const char *value, GError **error)
{
  return read_size (reader, value, &reader->wanted->memory_bytes, error);
}

static gboolean
read_memory_per_cpu (Reader *reader, const char *value, GError **error)
{
  return read_size (reader, value, &reader->wanted->memory_per_slot_bytes, error);
}

static gboolean
read_name (Reader *reader, const char *value, GError **error)
{
  if (!inf_job_name_is_safe (value) && !reader->given->name)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "a name cannot contain '/', or start with '.' or '-'");
  inf_set_string (&reader->wanted->name, g_strdup (value));
  return TRUE;
}

/* Returns: (transfer full) (nullable): @path relative to the working directory, if it is inside */
static char *
find_inside (const Reader *reader, const char *path)
{
  const char *dir = inf_job_spec_get_working_dir (reader->given);
  g_autofree char *absolute = g_canonicalize_filename (path, dir);
  InfJobSpec spec = *reader->given;

  spec.project_dir = NULL;
  g_autofree char *job_path = inf_job_spec_to_job_path (&spec, absolute);
  return inf_job_path_is_outside (job_path) ? NULL : g_steal_pointer (&job_path);
}

/* A log outside the working directory keeps its absolute path; see inf_script_logs_place(). */
static gboolean
read_file_pattern (Reader *reader, const char *value, char **pattern, GError **error)
{
  const char *dir = inf_job_spec_get_working_dir (reader->given);
  g_autofree char *inside = find_inside (reader, value);
  g_autofree char *name = g_path_get_basename (value);

  if (g_strcmp0 (inside, ".") == 0 || (!inside && !name[strspn (name, "./")]))
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is a directory; name a file", value);
  inf_set_string (pattern, inside ? g_strdup (inside) : g_canonicalize_filename (value, dir));
  return TRUE;
}

static gboolean
read_output (Reader *reader, const char *value, GError **error)
{
  return read_file_pattern (reader, value, &reader->wanted->output_file, error);
}

static gboolean
read_error (Reader *reader, const char *value, GError **error)
{
  return read_file_pattern (reader, value, &reader->wanted->error_file, error);
}

static gboolean
read_chdir (Reader *reader, const char *value, GError **error)
{
  g_autofree char *inside = find_inside (reader, value);

  return g_strcmp0 (inside, ".") == 0
         || inf_error_set (error, INF_ERROR_INVALID,
                           "a job starts in the current directory; submit it from '%s' with an "
                           "absolute path here, or use cd in the script",
                           value);
}

/* As in Slurm, the variable applies to the script and to srun. */
static gboolean
read_open_mode (Reader *reader, const char *value, GError **error)
{
  if (!g_str_equal (value, "append") && !g_str_equal (value, "truncate"))
    return inf_error_set (error, INF_ERROR_INVALID, "expected append or truncate, not '%s'", value);
  reader->wanted->env
      = g_environ_setenv (reader->wanted->env, "SLURM_OPEN_MODE", *value == 'a' ? "a" : "t", TRUE);
  return TRUE;
}

static gboolean
add_variable (Reader *reader, const char *entry, GError **error)
{
  g_autofree char *name = g_strndup (entry, strcspn (entry, "="));

  if (!*name)
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' has no variable name", entry);
  if (entry[strlen (name)])
    reader->wanted->env
        = g_environ_setenv (reader->wanted->env, name, entry + strlen (name) + 1, TRUE);
  else if (!g_environ_getenv (reader->given->env, name)
           && !g_environ_getenv (reader->given->software_env, name)
           && !g_strv_contains ((const char *[]){ "PATH", "HOME", "LD_LIBRARY_PATH", NULL }, name))
    return inf_error_set (error, INF_ERROR_DENIED,
                          "a script cannot send your variable %s to the hosts; write %s=VALUE, or "
                          "submit it with '--env %s'",
                          name, name, name);
  return TRUE;
}

/* As in Slurm, the user's --export replaces the script's. The client checks the names against the
 * user's environment, in inf_activation_pass_variables(). */
static gboolean
read_export (Reader *reader, const char *value, GError **error)
{
  g_auto (GStrv) assignments = NULL;

  if (reader->given->exported[0])
    return TRUE;
  char **names = inf_environment_parse_export (value, &assignments, error);
  if (!names)
    return FALSE;
  inf_set_strv (&reader->wanted->exported, names);
  for (char **entry = assignments; *entry; entry++)
    add_variable (reader, *entry, NULL);
  return TRUE;
}

static gboolean
read_names (const char *value, char ***names, GError **error)
{
  if (strpbrk (value, "[/"))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "list the names from 'infinity peers', without ranges or files");
  inf_set_strv (names, g_strsplit (value, ",", -1));
  return TRUE;
}

static gboolean
read_hosts (Reader *reader, const char *value, GError **error)
{
  return read_names (value, &reader->wanted->hosts, error);
}

static gboolean
read_excluded (Reader *reader, const char *value, GError **error)
{
  return read_names (value, &reader->wanted->excluded, error);
}

static gboolean
read_dependency (Reader *reader, const char *value, GError **error)
{
  char **after = inf_dependency_parse (value, error);

  if (after)
    inf_set_strv (&reader->wanted->after, after);
  return after != NULL;
}

/* This keeps the number from an "#INFINITY --retries" line. */
static gboolean
read_requeue (Reader *reader, const char *value, GError **error)
{
  reader->wanted->retries = reader->wanted->retries ?: INF_JOB_SPEC_DEFAULT_RETRIES;
  reader->wanted->requeue = TRUE;
  reader->wanted->has_retries = TRUE;
  return TRUE;
}

static gboolean
read_no_requeue (Reader *reader, const char *value, GError **error)
{
  reader->wanted->retries = 0;
  reader->wanted->requeue = FALSE;
  reader->wanted->has_retries = TRUE;
  return TRUE;
}

/* With a value such as "user", the job would share its hosts with some other jobs. */
static gboolean
read_exclusive (Reader *reader, const char *value, GError **error)
{
  reader->is_exclusive = !value;
  return !value || ignore (reader, "--exclusive with a value");
}

/* Scripts often have a placeholder here, and get their range on the command line. */
static gboolean
read_array (Reader *reader, const char *value, GError **error)
{
  g_auto (InfArrayRange) range = { 0 };

  if (reader->given->array)
    return TRUE;
  inf_set_string (&reader->wanted->array, g_strdup (value));
  return inf_array_range_parse_or_all (&range, value, 1, error);
}

static const Option options[] = {
  { "nodes", "N", VALUE, read_nodes },
  { "ntasks", "n", VALUE, read_ranks },
  { "ntasks-per-node tasks-per-node", "", VALUE, read_ranks_per_node },
  { "cpus-per-task", "c", VALUE, read_cpus },
  { "time", "t", VALUE, read_time },
  { "mem", "", VALUE, read_memory },
  { "mem-per-cpu", "", VALUE, read_memory_per_cpu },
  { "job-name", "J", VALUE, read_name },
  { "output", "o", VALUE, read_output },
  { "error", "e", VALUE, read_error },
  { "open-mode", "", VALUE, read_open_mode },
  { "chdir workdir", "D", VALUE, read_chdir },
  { "export", "", VALUE, read_export },
  { "dependency", "d", VALUE, read_dependency },
  { "nodelist", "w", VALUE, read_hosts },
  { "exclude", "x", VALUE, read_excluded },
  { "exclusive", "", OPTIONAL_VALUE, read_exclusive },
  { "array", "a", VALUE, read_array },
  { "requeue", "", FLAG, read_requeue },
  { "no-requeue", "", FLAG, read_no_requeue },

  /* The letters of a row belong to its first names. */
  { INF_SLURM_IGNORED_WITH_VALUE, "pAqCMLmBS", VALUE },
  { INF_SLURM_IGNORED_WITH_OPTIONAL_VALUE, "k", OPTIONAL_VALUE },
  { INF_SLURM_IGNORED_FLAGS, "sOQv", FLAG },

  { "gpus gres gres-flags gpus-per-node gpus-per-task gpus-per-socket gpu-bind gpu-freq "
    "cpus-per-gpu mem-per-gpu ntasks-per-gpu tres-per-task",
    "G", .refusal = "jobs cannot use GPUs or other generic resources" },
  { "begin hold deadline", "bH", .refusal = "a job starts as soon as it has hosts" },
  { "signal", "", .refusal = "a job gets SIGTERM shortly before its time limit; trap that signal" },
  { "input", "i", .refusal = "redirect the input in the script, as in './a <FILE'" },
  { "wait", "W", .refusal = "use 'infinity run' to wait for the job" },
  { "nodefile", "F", .refusal = "use --nodelist" },
  { "container", "", .refusal = "use '#INFINITY --image FILE'" },
};

/* Like getopt_long(), accepts an abbreviation that matches only one row.
 *
 * @ret_name: (out): the option's full name, with its dashes */
static const Option *
find_option (const char *name, gboolean is_letter, char **ret_name)
{
  const Option *found = NULL;
  g_autofree char *full_name = NULL;
  gboolean is_ambiguous = FALSE;

  for (const Option *option = options; option < options + G_N_ELEMENTS (options); option++)
    {
      g_auto (GStrv) names = g_strsplit (option->names, " ", -1);

      for (guint i = 0; names[i]; i++)
        if (is_letter ? i < strlen (option->letters) && option->letters[i] == *name
                      : g_str_equal (names[i], name))
          {
            *ret_name = g_strconcat ("--", names[i], NULL);
            return option;
          }
        else if (!is_letter && g_str_has_prefix (names[i], name))
          {
            is_ambiguous |= found && found != option;
            found = option;
            inf_set_string (&full_name, g_strconcat ("--", names[i], NULL));
          }
    }
  *ret_name = g_steal_pointer (&full_name);
  return is_ambiguous ? NULL : found;
}

/* @value: (nullable): the value that is attached to the option
 * @rest: (inout): the words after the option */
static gboolean
read_option (Reader *reader, const Option *option, const char *name, const char *value,
             char ***rest, GError **error)
{
  if (option->refusal)
    return inf_error_set (error, INF_ERROR_INVALID, "%s is not supported: %s", name,
                          option->refusal);
  if (option->syntax == FLAG && value)
    return inf_error_set (error, INF_ERROR_INVALID, "%s takes no value", name);
  if (option->syntax == VALUE && !value && !**rest)
    return inf_error_set (error, INF_ERROR_INVALID, "%s needs a value", name);
  if (option->syntax == VALUE && !value)
    value = *(*rest)++;
  if (!option->read)
    return ignore (reader, name);
  if (option->read (reader, value, error))
    return TRUE;
  g_prefix_error (error, "%s: ", name);
  return FALSE;
}

static gboolean
read_sbatch_words (Reader *reader, char **words, GError **error)
{
  while (*words)
    {
      const char *word = *words++;
      gboolean is_long = g_str_has_prefix (word, "--");

      if (word[0] != '-' || !word[1])
        return inf_error_set (error, INF_ERROR_INVALID, "expected an option, not '%s'", word);
      /* Short flags can be grouped, as in -Ov. */
      for (const char *at = word + 1 + is_long; at;)
        {
          gsize length = is_long ? strcspn (at, "=") : 1;
          g_autofree char *written = g_strndup (at, length), *name = NULL;
          const Option *option = find_option (written, !is_long, &name);
          const char *tail = at[length] ? at + length + is_long : NULL;

          if (!option)
            return inf_error_set (error, INF_ERROR_INVALID,
                                  "unknown option '%s'; remove it if the job doesn't need it",
                                  word);
          at = !is_long && option->syntax == FLAG ? tail : NULL;
          if (!read_option (reader, option, name, at ? NULL : tail, &words, error))
            return FALSE;
        }
    }
  return TRUE;
}

/* Returns: (transfer full) (nullable): the absolute @path, if a script may name it */
static char *
approve_path (const Reader *reader, const char *path, GError **error)
{
  const InfJobSpec *given = reader->given;
  const char *dir = inf_job_spec_get_working_dir (given);
  g_autofree char *absolute = g_canonicalize_filename (path, dir);
  g_autofree char *parent = g_strdup (absolute), *real = NULL;
  g_autofree char *real_dir = realpath (dir, NULL), *home = realpath (g_get_home_dir (), NULL);

  for (guint i = 0; i < given->inputs->len; i++)
    if (g_strcmp0 (((InfJobInput *)given->inputs->pdata[i])->path, absolute) == 0)
      return g_steal_pointer (&absolute);
  if (g_strv_contains ((const char *const *)given->with, absolute))
    return g_steal_pointer (&absolute);

  /* An earlier job may still create it. */
  while (*parent && !g_file_test (parent, G_FILE_TEST_EXISTS)
         && !g_file_test (parent, G_FILE_TEST_IS_SYMLINK))
    *strrchr (parent, '/') = '\0';
  real = realpath (parent, NULL);
  const char *below = real && real_dir ? inf_path_get_below (real, real_dir) : NULL;
  if (below && *below != '.' && !strstr (below, "/.") && !strstr (absolute + strlen (parent), "/.")
      && !(home && inf_path_is_within (home, real_dir)))
    return g_steal_pointer (&absolute);
  inf_error_set (error, INF_ERROR_DENIED,
                 "a script can name only visible files in its own directory; give the option for "
                 "'%s' on the command line",
                 path);
  return NULL;
}

/* Returns: whether the project is sent without @path, because that is ignored or private */
static gboolean
is_skipped (const InfJobSpec *given, const char *path)
{
  g_autofree char *real = inf_path_resolve (path);
  struct stat script, file;

  if (stat (real, &file) != 0)
    return FALSE;
  gboolean are_all_private = stat (given->program, &script) == 0 && !(script.st_mode & 0044);
  if (inf_file_mode_is_private (file.st_mode, (guint64)file.st_size) && !are_all_private)
    return TRUE;
  return inf_project_folder_ignores (inf_job_spec_get_working_dir (given), real);
}

/* Like approve_path(), for a path that is sent. */
static char *
approve_sent_path (const Reader *reader, const char *path, GError **error)
{
  const InfJobSpec *given = reader->given;
  g_autofree char *absolute = approve_path (reader, path, error);

  if (!absolute || inf_job_spec_has_input (given, absolute))
    return g_steal_pointer (&absolute);
  if (given->no_project || inf_project_folder_is_general (inf_job_spec_get_working_dir (given)))
    inf_error_set (error, INF_ERROR_DENIED,
                   "a script can send only files of its project, and this job has none; give the "
                   "option for '%s' on the command line",
                   path);
  else if (is_skipped (given, absolute))
    inf_error_set (error, INF_ERROR_DENIED,
                   "a script cannot send ignored or private files; give the option for '%s' on the "
                   "command line",
                   path);
  else
    return g_steal_pointer (&absolute);
  return NULL;
}

static gboolean
is_environment (const char *dir)
{
  return inf_dir_has_entry (dir, "pyvenv.cfg") || inf_dir_has_entry (dir, "conda-meta");
}

/* Any other folder would be sent as software with its ignored files. */
static char *
approve_environment (const Reader *reader, const char *path, GError **error)
{
  g_autofree char *absolute = approve_path (reader, path, error);

  if (!absolute || g_strv_contains ((const char *const *)reader->given->with, absolute)
      || is_environment (absolute))
    return g_steal_pointer (&absolute);
  inf_error_set (error, INF_ERROR_DENIED,
                 "a script can add only packages and environments; give '--with %s' on the "
                 "command line",
                 path);
  return NULL;
}

/* The job counts as having got the local file @name, so it could change that. An argument @name
 * would name @path, which sends the private files of a folder. */
static gboolean
check_new_name (const Reader *reader, const char *path, const char *name, GError **error)
{
  g_autofree char *place = approve_sent_path (reader, name, error);

  if (!place)
    return FALSE;
  if (g_file_test (path, G_FILE_TEST_IS_DIR) && !g_str_equal (place, path))
    return inf_error_set (error, INF_ERROR_DENIED,
                          "a script cannot rename a folder; give the option for '%s' on the "
                          "command line",
                          name);
  return TRUE;
}

static gboolean
add_input (Reader *reader, const char *text, GError **error)
{
  g_auto (GStrv) parts = g_strsplit (text, "=", 2);
  g_autofree char *path = approve_sent_path (reader, parts[0] ?: ".", error);

  if (!path)
    return FALSE;
  if (parts[0] && parts[1] && !check_new_name (reader, path, parts[1], error))
    return FALSE;
  g_autofree char *name
      = inf_job_folder_name_input (inf_job_spec_get_working_dir (reader->given), path);
  inf_job_spec_add_input (reader->wanted, parts[0] && parts[1] ? parts[1] : name, path);
  return TRUE;
}

static gboolean
approve_matches (const Reader *reader, const char *pattern, GError **error)
{
  InfJobSpec spec = *reader->given;

  spec.each = (char *)pattern;
  g_autoptr (GPtrArray) matches = inf_array_list_values (&spec, error);
  for (guint i = 0; matches && !inf_array_matches_inputs (&spec) && i < matches->len; i++)
    {
      g_autofree char *path = approve_sent_path (reader, matches->pdata[i], error);

      if (!path)
        return FALSE;
    }
  return matches != NULL;
}

/* Returns: (transfer full) (nullable): what the spec stores for one string of @field */
static char *
approve_text (const Reader *reader, const InfField *field, const char *text, GError **error)
{
  if (g_str_equal (field->name, "with"))
    return strchr (text, '/') ? approve_environment (reader, text, error) : g_strdup (text);
  if (field->flags & INF_FIELD_PATH)
    return approve_sent_path (reader, text, error);
  if (g_str_equal (field->name, "each") && !approve_matches (reader, text, error))
    return NULL;
  return g_strdup (text);
}

/* Lists add up over the lines. */
static gboolean
set_field (Reader *reader, const InfField *field, GVariant *value, GError **error)
{
  g_autoptr (GVariant) approved = NULL;

  if (g_str_equal (field->name, "replace"))
    return reader->given->replaces
           || inf_error_set (error, INF_ERROR_DENIED,
                             "a script cannot overwrite your files; give --force on the command "
                             "line");
  /* A new destination gets code too, and its own name can make it part of an environment. */
  if (g_str_equal (field->name, "to"))
    return reader->given->to
           || inf_error_set (error, INF_ERROR_DENIED,
                             "a script cannot choose where its outputs go; give --to on the "
                             "command line");
  if (g_str_equal (field->name, "unencrypted"))
    return reader->given->is_unencrypted
           || inf_error_set (error, INF_ERROR_DENIED,
                             "a script cannot turn off encryption; give --unencrypted on the "
                             "command line");
  if ((reader->given->array && g_str_equal (field->name, "array"))
      || ((reader->given->each || reader->given->each_line)
          && g_str_has_prefix (field->name, "each")))
    return TRUE;
  if (field->type == &inf_field_string)
    {
      if (field->flags & INF_FIELD_PATH && !inf_field_is_omitted (field, reader->given))
        return TRUE;
      char *text = approve_text (reader, field, g_variant_get_string (value, NULL), error);
      if (!text)
        return FALSE;
      approved = g_variant_ref_sink (g_variant_new_take_string (text));
    }
  else if (field->type == &inf_field_strv)
    {
      g_autoptr (GStrvBuilder) all = g_strv_builder_new ();
      g_autofree const char **items = g_variant_get_strv (value, NULL);

      g_strv_builder_addv (all, G_STRUCT_MEMBER (const char **, reader->wanted, field->offset));
      for (const char **item = items; *item; item++)
        {
          g_autofree char *text = approve_text (reader, field, *item, error);

          if (!text || (g_str_equal (field->name, "env") && !add_variable (reader, text, error)))
            return FALSE;
          g_strv_builder_add (all, text);
        }
      g_auto (GStrv) list = g_strv_builder_end (all);
      if (g_str_equal (field->name, "env"))
        return TRUE;
      approved = g_variant_ref_sink (g_variant_new_strv ((const char *const *)list, -1));
    }
  return inf_field_set (field, reader->wanted, approved ?: value, error);
}

/* @words: starts with a name, like an argv */
static gboolean
read_infinity_words (Reader *reader, char ***words, GError **error)
{
  g_auto (InfRecordOptions) fields = { &inf_job_spec_type };
  g_autoptr (GOptionContext) context = g_option_context_new (NULL);
  g_autoptr (GVariant) values = NULL;

  for (char **word = *words; *word; word++)
    if (g_str_equal (*word, "--internet"))
      inf_set_string (word, g_strdup ("--internet=*"));
  g_option_context_set_help_enabled (context, FALSE);
  g_option_context_add_main_entries (context, inf_record_options_get_entries (&fields), NULL);
  if (!g_option_context_parse_strv (context, words, error)
      || !(values = inf_record_options_parse (&fields, error)))
    return FALSE;
  if ((*words)[1])
    return inf_error_set (error, INF_ERROR_INVALID, "expected an option, not '%s'", (*words)[1]);
  for (gsize i = 0; i < g_variant_n_children (values); i++)
    {
      g_autoptr (GVariant) value = NULL;
      const char *name;

      g_variant_get_child (values, i, "{&sv}", &name, &value);
      if (!set_field (reader, inf_record_find_field (&inf_job_spec_type, name), value, error))
        return FALSE;
    }
  for (char **input = inf_record_options_get (&fields, "input"); input && *input; input++)
    if (!add_input (reader, *input, error))
      return FALSE;
  return TRUE;
}

static char **
split_words (const char *line, GError **error)
{
  g_autoptr (GStrvBuilder) words = g_strv_builder_new ();
  g_autofree char *word = g_strdup (line);

  for (const char *at = line; *at;)
    {
      gboolean is_open = !inf_slurm_read_word (&at, word);

      if (is_open || !g_utf8_validate (word, -1, NULL) || strlen (line) > MAX_LINE_BYTES)
        {
          inf_error_set (error, INF_ERROR_INVALID, "%s",
                         is_open ? "a quote is not closed" : "the line is too long or not UTF-8");
          return NULL;
        }
      g_strv_builder_add (words, word);
    }
  return g_strv_builder_end (words);
}

static gboolean
read_lines (Reader *reader, const char *text, const char *file_name, GError **error)
{
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);
  gboolean is_header = TRUE;

  for (guint i = 0; lines[i]; i++)
    {
      const char *line = lines[i], *start = line + strspn (line, " \t");
      gboolean is_slurm
          = g_str_has_prefix (line, "#SBATCH ") || g_str_has_prefix (line, "#SBATCH\t");
      gboolean is_own
          = g_str_has_prefix (line, "#INFINITY ") || g_str_has_prefix (line, "#INFINITY\t");
      g_autoptr (GError) problem = NULL;
      g_auto (GStrv) words = NULL;

      is_header = is_header && (!*start || *start == '#');
      if (g_str_has_suffix (line, "\r"))
        inf_error_set (&problem, INF_ERROR_INVALID,
                       "the script has Windows line endings; convert it with dos2unix");
      else if ((is_slurm || is_own) && !is_header)
        ignore (reader, "directives after the first command");
      else if (is_slurm && (words = split_words (line, &problem)))
        read_sbatch_words (reader, words + 1, &problem);
      /* Outputs that start like that are code, which no host can add to an existing folder. */
      else if (is_own && !g_regex_match_simple ("\\A#![ \\t]*/", text, G_REGEX_RAW, 0))
        inf_error_set (&problem, INF_ERROR_INVALID,
                       "a script with #INFINITY lines must start with a line such as '#!/bin/sh'");
      else if (is_own && (words = split_words (line, &problem)))
        read_infinity_words (reader, &words, &problem);
      if (problem)
        return inf_error_set (error, INF_ERROR_INVALID, "%s:%u: %s", file_name, i + 1,
                              problem->message);
    }
  return TRUE;
}

/* Derives the slots from the ranks per node, once the user's own counts are known. */
static gboolean
place_ranks (const Reader *reader, InfJobSpec *spec, gboolean owns_nodes, GError **error)
{
  guint per_node = reader->ranks_per_node;

  /* Slurm leaves out the nodes that would get no rank. */
  if (owns_nodes && spec->ranks > 0)
    spec->nodes = MIN (spec->nodes, spec->ranks);
  if (spec->has_slots || spec->all_slots || inf_job_spec_fit_listed_ranks (spec))
    return TRUE;
  spec->is_exclusive |= reader->is_exclusive;
  if (per_node == 0)
    {
      spec->all_slots = spec->is_exclusive && spec->ranks == 0;
      return TRUE;
    }
  if (spec->ranks > 0)
    {
      guint needed = (spec->ranks - 1) / per_node + 1;

      if (!spec->has_nodes || (owns_nodes && needed > spec->nodes && needed <= reader->max_nodes))
        spec->nodes = needed;
      if (needed > spec->nodes)
        return inf_error_set (error, INF_ERROR_INVALID,
                              "%u tasks need %u nodes at %u tasks per node, but the job has %u",
                              spec->ranks, needed, per_node, spec->nodes);
      spec->has_nodes = TRUE;
      if (needed < spec->nodes || spec->nodes == 1)
        per_node = (spec->ranks - 1) / spec->nodes + 1;
    }
  spec->slots = per_node * MAX (spec->cpus_per_rank, 1);
  spec->has_slots = TRUE;
  return TRUE;
}

static gboolean
is_set (const InfField *field, const InfJobSpec *spec, const InfJobSpec *blank)
{
  if (field->presence)
    return !inf_field_is_omitted (field, spec);
  g_autoptr (GVariant) value = inf_field_get (field, spec), initial = inf_field_get (field, blank);
  return !g_variant_equal (value, initial);
}

static gboolean
has_input (const InfJobSpec *spec, const char *name)
{
  for (guint i = 0; i < spec->inputs->len; i++)
    if (g_strcmp0 (((InfJobInput *)spec->inputs->pdata[i])->name, name) == 0)
      return TRUE;
  return FALSE;
}

/* As for a job file, the user's variables and inputs replace only those of the same name. */
static void
merge_lists (InfJobSpec *spec, const InfJobSpec *wanted)
{
  g_autoptr (GStrvBuilder) with = g_strv_builder_new (), variables = g_strv_builder_new ();

  for (char **entry = wanted->env; *entry; entry++)
    {
      g_auto (GStrv) pair = g_strsplit (*entry, "=", 2);

      if (g_environ_getenv (spec->env, pair[0]))
        continue;
      spec->env = g_environ_setenv (spec->env, pair[0], pair[1], TRUE);
      g_strv_builder_add (variables, pair[0]);
    }
  inf_set_strv (&spec->script_variables, g_strv_builder_end (variables));
  for (guint i = 0; i < wanted->inputs->len; i++)
    {
      const InfJobInput *input = wanted->inputs->pdata[i];

      if (!has_input (spec, input->name))
        inf_job_spec_add_input (spec, input->name, input->path);
    }
  g_strv_builder_addv (with, (const char **)spec->with);
  g_strv_builder_addv (with, (const char **)wanted->with);
  inf_set_strv (&spec->with, g_strv_builder_end (with));
}

static gboolean
merge (const Reader *reader, InfJobSpec *spec, GError **error)
{
  g_autoptr (InfJobSpec) blank = inf_record_new (&inf_job_spec_type);
  InfJobSpec *wanted = reader->wanted;
  gboolean owns_nodes = wanted->has_nodes && !spec->has_nodes;

  if (spec->has_time_limit)
    wanted->time_limit_us = blank->time_limit_us;
  if (spec->memory_bytes > 0 || wanted->memory_bytes > 0)
    wanted->memory_per_slot_bytes = 0;
  /* "--slots all" is parsed as 0 slots. */
  wanted->all_slots = wanted->has_slots && wanted->slots == 0;
  wanted->has_slots &= !wanted->all_slots && !spec->all_slots;
  wanted->all_slots &= !spec->has_slots && spec->ranks == 0;
  if (spec->all_slots)
    wanted->ranks = 0;
  spec->has_script_outputs = wanted->outputs[0] && !spec->outputs[0];
  merge_lists (spec, wanted);
  for (guint i = 0; i < inf_job_spec_type.n_fields; i++)
    {
      const InfField *field = &inf_job_spec_type.fields[i];

      if (!is_set (field, wanted, blank) || is_set (field, spec, blank))
        continue;
      g_autoptr (GVariant) value = inf_field_get (field, wanted);
      if (!inf_field_set (field, spec, value, error))
        {
          g_prefix_error (error, "'%s' ", field->name);
          return FALSE;
        }
    }
  return place_ranks (reader, spec, owns_nodes, error);
}

/**
 * inf_directives_apply:
 * @spec: what the user chose; its working directory is where relative paths start
 * @text: the untrusted script
 * @file_name: its name in messages
 * @ret_notice: (out) (nullable): one sentence that lists the ignored directives, if there are any
 * @error: %INF_ERROR_INVALID, whose message names the line
 *
 * Sets the fields that @spec leaves unset from the script's directives, and adds the job's
 * project. Blocks to resolve paths.
 */
gboolean
inf_directives_apply (InfJobSpec *spec, const char *text, const char *file_name, char **ret_notice,
                      GError **error)
{
  g_autoptr (InfJobSpec) wanted = inf_record_new (&inf_job_spec_type);
  g_autoptr (GPtrArray) ignored = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  Reader reader = { spec, wanted, .ignored = ignored };

  if (!read_lines (&reader, text, file_name, error))
    return FALSE;
  if (!merge (&reader, spec, error))
    {
      g_prefix_error (error, "%s: ", file_name);
      return FALSE;
    }
  inf_project_folder_apply (spec, TRUE);
  g_autofree char *list = ignored->len > 0 ? g_strjoinv (", ", (char **)ignored->pdata) : NULL;
  *ret_notice = list ? g_strdup_printf ("Ignored in %s: %s.", file_name, list) : NULL;
  return TRUE;
}
