#include "libinfinity/spec/inf-infinity-directives.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/record/inf-record-options.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-gpus.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-project-folder.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Reads the #INFINITY lines of a job script, which have the options of `infinity submit`. A script
 * may come from someone else, so its lines can name no file outside the job's folders, and no
 * variable that the job would not get anyway.
 *
 * In this file, @given has the user's own choices, and @wanted has the script's. */

static gboolean
is_listed (char **list, const char *item)
{
  return g_strv_contains ((const char *const *)list, item);
}

/* Returns: (transfer full): the longest start of the absolute @path that exists */
static char *
find_existing_part (const char *path)
{
  char *part = g_strdup (path);

  while (*part && !g_file_test (part, G_FILE_TEST_EXISTS)
         && !g_file_test (part, G_FILE_TEST_IS_SYMLINK))
    *strrchr (part, '/') = '\0';
  return part;
}

/* Returns whether the absolute @path is in @dir even after following links, and has no hidden part
 * there. It need not exist, because an earlier job may still create it. */
static gboolean
is_visible_in (const char *dir, const char *path)
{
  g_autofree char *existing = find_existing_part (path);
  const char *missing = path + strlen (existing);
  g_autofree char *real = realpath (existing, NULL);
  g_autofree char *real_dir = realpath (dir, NULL);
  g_autofree char *home = realpath (g_get_home_dir (), NULL);

  if (!real || !real_dir)
    return FALSE;
  /* The home directory and its parents contain much that belongs to no job. */
  if (home && inf_path_is_within (home, real_dir))
    return FALSE;
  const char *below = inf_path_get_below (real, real_dir);
  if (!below)
    return FALSE;
  gboolean is_hidden = *below == '.' || strstr (below, "/.") || strstr (missing, "/.");
  return !is_hidden;
}

/* Returns: (transfer full) (nullable): the absolute @path, if a script may name it */
static char *
approve_path (const InfJobSpec *given, const char *path, GError **error)
{
  const char *dir = inf_job_spec_get_working_dir (given);
  g_autofree char *absolute = g_canonicalize_filename (path, dir);
  gboolean is_given = inf_job_spec_has_input (given, absolute) || is_listed (given->with, absolute);

  if (is_given || is_visible_in (dir, absolute))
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
  g_autofree char *dir = inf_path_resolve (inf_job_spec_get_working_dir (given));
  g_autofree char *real = inf_path_resolve (path);

  if (inf_path_is_private (dir, real,
                           inf_umask_hides_file (inf_umask_is_strict (), given->program)))
    return TRUE;
  return g_file_test (real, G_FILE_TEST_EXISTS) && inf_project_folder_ignores (dir, real);
}

/* Like approve_path(), for a path that is sent. */
static char *
approve_sent_path (const InfJobSpec *given, const char *path, GError **error)
{
  g_autofree char *absolute = approve_path (given, path, error);

  if (!absolute)
    return NULL;
  if (inf_job_spec_has_input (given, absolute))
    return g_steal_pointer (&absolute);
  if (given->no_project || inf_project_folder_is_general (inf_job_spec_get_working_dir (given)))
    {
      inf_error_set (error, INF_ERROR_DENIED,
                     "a script can send only files of its project, and this job has none; give the "
                     "option for '%s' on the command line",
                     path);
      return NULL;
    }
  if (is_skipped (given, absolute))
    {
      inf_error_set (error, INF_ERROR_DENIED,
                     "a script cannot send ignored or private files; give the option for '%s' on "
                     "the command line",
                     path);
      return NULL;
    }
  return g_steal_pointer (&absolute);
}

static gboolean
is_environment (const char *dir)
{
  return inf_dir_has_marker (dir, "pyvenv.cfg") || inf_dir_has_marker (dir, "conda-meta/");
}

/* Approves a folder for --with. Any other than an environment would be sent as software, and so
 * with its ignored files. */
static char *
approve_environment (const InfJobSpec *given, const char *path, GError **error)
{
  g_autofree char *absolute = approve_path (given, path, error);

  if (!absolute)
    return NULL;
  if (is_listed (given->with, absolute) || is_environment (absolute))
    return g_steal_pointer (&absolute);
  inf_error_set (error, INF_ERROR_DENIED,
                 "a script can add only packages and environments" INF_HINT
                 "give '--with %s' on the "
                 "command line",
                 path);
  return NULL;
}

/* Checks "--input PATH=NAME". The job's outputs may replace the local file @name, so the script
 * must be allowed to send that too. A folder keeps its name: if an argument of the job were @name,
 * it would count as naming @path, and that sends a folder's private files. */
static gboolean
check_new_name (const InfJobSpec *given, const char *path, const char *name, GError **error)
{
  g_autofree char *place = approve_sent_path (given, name, error);

  if (!place)
    return FALSE;
  if (g_file_test (path, G_FILE_TEST_IS_DIR) && !g_str_equal (place, path))
    return inf_error_set (error, INF_ERROR_DENIED,
                          "a script cannot rename a folder; give the option for '%s' on the "
                          "command line",
                          name);
  return TRUE;
}

/* @text: PATH or PATH=NAME */
static gboolean
add_input (const InfJobSpec *given, InfJobSpec *wanted, const char *text, GError **error)
{
  g_auto (GStrv) parts = g_strsplit (*text ? text : ".", "=", 2);
  const char *new_name = parts[1];
  g_autofree char *path = approve_sent_path (given, parts[0], error);

  if (!path)
    return FALSE;
  if (new_name && !check_new_name (given, path, new_name, error))
    return FALSE;
  g_autofree char *name = inf_job_folder_name_input (inf_job_spec_get_working_dir (given), path);
  inf_job_spec_add_input (wanted, new_name ? new_name : name, path);
  return TRUE;
}

/* Checks the files that the @pattern of --each would send. */
static gboolean
approve_matches (const InfJobSpec *given, const char *pattern, GError **error)
{
  InfJobSpec array = *given;

  array.each = (char *)pattern;
  g_autoptr (GPtrArray) matches = inf_array_list_values (&array, error);
  if (!matches)
    return FALSE;
  if (inf_array_matches_inputs (&array))
    return TRUE;
  for (guint i = 0; i < matches->len; i++)
    {
      g_autofree char *path = approve_sent_path (given, matches->pdata[i], error);

      if (!path)
        return FALSE;
    }
  return TRUE;
}

/* Returns: (transfer full) (nullable): what the spec stores for one string of @field */
static char *
approve_text (const InfJobSpec *given, const InfField *field, const char *text, GError **error)
{
  gboolean is_with = g_str_equal (field->name, "with");
  gboolean is_package = is_with && !strchr (text, '/');

  if (is_package)
    return g_strdup (text);
  if (is_with)
    return approve_environment (given, text, error);
  if (field->flags & INF_FIELD_PATH)
    return approve_sent_path (given, text, error);
  if (g_str_equal (field->name, "each") && !approve_matches (given, text, error))
    return NULL;
  return g_strdup (text);
}

static gboolean
is_variable_sent (const InfJobSpec *given, const char *name)
{
  static const char *const always_sent[] = { "PATH", "HOME", "LD_LIBRARY_PATH", NULL };

  return g_strv_contains (always_sent, name) || g_environ_getenv (given->env, name)
         || g_environ_getenv (given->software_env, name);
}

/* @entry: NAME=VALUE, or the NAME of a variable that the job gets anyway */
static gboolean
add_variable (const InfJobSpec *given, InfJobSpec *wanted, const char *entry, GError **error)
{
  const char *equals = strchr (entry, '=');
  g_autofree char *name = g_strndup (entry, strcspn (entry, "="));

  if (!*name)
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' has no variable name", entry);
  if (equals)
    wanted->env = g_environ_setenv (wanted->env, name, equals + 1, TRUE);
  else if (!is_variable_sent (given, name))
    return inf_error_set (
        error, INF_ERROR_DENIED,
        "a script cannot send your variable %s to the hosts; write %s=VALUE" INF_HINT
        "or submit it with '--env %s'",
        name, name, name);
  return TRUE;
}

static gboolean
add_variables (const InfJobSpec *given, InfJobSpec *wanted, GVariant *value, GError **error)
{
  g_autofree const char **entries = g_variant_get_strv (value, NULL);

  for (const char **entry = entries; *entry; entry++)
    if (!add_variable (given, wanted, *entry, error))
      return FALSE;
  return TRUE;
}

static gboolean
set_string (const InfJobSpec *given, InfJobSpec *wanted, const InfField *field, GVariant *value,
            GError **error)
{
  /* The script's path is not even checked if the user's replaces it. */
  gboolean is_path = (field->flags & INF_FIELD_PATH) != 0;
  if (is_path && !inf_field_is_omitted (field, given))
    return TRUE;

  g_autofree char *text = approve_text (given, field, g_variant_get_string (value, NULL), error);
  if (!text)
    return FALSE;
  g_autoptr (GVariant) approved = g_variant_ref_sink (g_variant_new_string (text));
  return inf_field_set (field, wanted, approved, error);
}

/* Lists add up over the lines. */
static gboolean
extend_list (const InfJobSpec *given, InfJobSpec *wanted, const InfField *field, GVariant *value,
             GError **error)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  g_autofree const char **items = g_variant_get_strv (value, NULL);

  g_strv_builder_addv (builder, G_STRUCT_MEMBER (const char **, wanted, field->offset));
  for (const char **item = items; *item; item++)
    {
      g_autofree char *text = approve_text (given, field, *item, error);

      if (!text)
        return FALSE;
      g_strv_builder_add (builder, text);
    }
  g_auto (GStrv) list = g_strv_builder_end (builder);
  g_autoptr (GVariant) all
      = g_variant_ref_sink (g_variant_new_strv ((const char *const *)list, -1));
  return inf_field_set (field, wanted, all, error);
}

/* For an option that only the user may give. A script can repeat it, to no effect. */
static gboolean
require_user (gboolean is_given, const char *action, const char *option, GError **error)
{
  if (!is_given)
    return inf_error_set (error, INF_ERROR_DENIED,
                          "a script cannot %s; give %s on the command line", action, option);
  return TRUE;
}

/* Returns whether the user has chosen the tasks that @field would choose. */
static gboolean
has_given_tasks (const InfJobSpec *given, const InfField *field)
{
  if (g_str_equal (field->name, "array"))
    return given->array != NULL;
  if (g_str_equal (field->name, "each") || g_str_equal (field->name, "each-line")
      || g_str_equal (field->name, "each-row") || g_str_equal (field->name, "sweep"))
    return given->each || given->each_line || inf_job_spec_has_parameters (given);
  return FALSE;
}

static gboolean
set_field (const InfJobSpec *given, InfJobSpec *wanted, const InfField *field, GVariant *value,
           GError **error)
{
  if (g_str_equal (field->name, "replace"))
    return require_user (given->replaces, "overwrite your files", "--force", error);
  /* Code is not withheld from a new destination, and its name could put that in an environment. */
  if (g_str_equal (field->name, "to"))
    return require_user (given->to != NULL, "choose where its outputs go", "--to", error);
  if (g_str_equal (field->name, "unencrypted"))
    return require_user (given->is_unencrypted, "turn off encryption", "--unencrypted", error);
  if (has_given_tasks (given, field))
    return TRUE;
  /* Its values would count as the user's arguments, which name the files to send. */
  if (g_str_equal (field->name, "sweep") && given->no_project)
    return require_user (FALSE, "choose the arguments of a job without a project", "--sweep",
                         error);
  if (g_str_equal (field->name, "env"))
    return add_variables (given, wanted, value, error);
  if (field->type == &inf_field_string)
    return set_string (given, wanted, field, value, error);
  if (field->type == &inf_field_strv)
    return extend_list (given, wanted, field, value, error);
  return inf_field_set (field, wanted, value, error);
}

/* Returns: (transfer full): @words as GLib's parser expects them */
static char **
make_argv (char **words)
{
  g_autoptr (GStrvBuilder) argv = g_strv_builder_new ();

  g_strv_builder_add (argv, "#INFINITY");
  for (; *words; words++)
    g_strv_builder_add (argv, g_str_equal (*words, "--internet") ? "--internet=*" : *words);
  return g_strv_builder_end (argv);
}

static gboolean
parse_words (InfRecordOptions *options, InfJobSpec *wanted, char **words, GError **error)
{
  g_autoptr (GOptionContext) context = g_option_context_new (NULL);
  g_auto (GStrv) argv = make_argv (words);
  g_autofree char *gpus = NULL;
  const GOptionEntry misplaced[] = {
    { "gpus", 'G', 0, G_OPTION_ARG_FILENAME, &gpus },
    G_OPTION_ENTRY_NULL,
  };

  g_option_context_set_help_enabled (context, FALSE);
  g_option_context_add_main_entries (context, inf_record_options_get_entries (options), NULL);
  g_option_context_add_main_entries (context, misplaced, NULL);
  if (!g_option_context_parse_strv (context, &argv, error))
    return FALSE;
  if (gpus && !inf_job_gpus_parse (wanted, gpus, error))
    return FALSE;
  if (wanted->ignores_gpus)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "a script cannot turn off its own requests for GPUs" INF_HINT
                          "--gpus 0 works only on the command line, before the script's name");
  if (argv[1])
    return inf_error_set (error, INF_ERROR_INVALID, "expected an option, not '%s'", argv[1]);
  return TRUE;
}

/* Adds the @words of one #INFINITY line to @wanted. Blocks to resolve paths. */
gboolean
inf_infinity_directive_read (const InfJobSpec *given, InfJobSpec *wanted, char **words,
                             GError **error)
{
  g_auto (InfRecordOptions) options = { .type = &inf_job_spec_type };

  if (!parse_words (&options, wanted, words, error))
    return FALSE;
  g_autoptr (GVariant) values = inf_record_options_parse (&options, error);
  if (!values)
    return FALSE;
  for (gsize i = 0; i < g_variant_n_children (values); i++)
    {
      g_autoptr (GVariant) value = NULL;
      const char *name;

      g_variant_get_child (values, i, "{&sv}", &name, &value);
      const InfField *field = inf_record_find_field (&inf_job_spec_type, name);
      if (!set_field (given, wanted, field, value, error))
        return FALSE;
    }

  char **inputs = inf_record_options_get (&options, "input");
  for (guint i = 0; inputs && inputs[i]; i++)
    if (!add_input (given, wanted, inputs[i], error))
      return FALSE;
  return TRUE;
}
