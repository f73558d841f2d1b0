#include "cli/job/inf-input-options.h"

#include "cli/job/inf-local-path.h"
#include "cli/job/inf-submit-options.h"
#include "common/inf-error.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>
#include <unistd.h>

/* Collects the files that a job sends: from --input, from a job file, and from the arguments of a
 * built-in task. */

static const InfJobInput *
find_input (const InfJobSpec *spec, const char *name, guint n_inputs)
{
  for (guint i = 0; i < n_inputs; i++)
    if (g_str_equal (((InfJobInput *)spec->inputs->pdata[i])->name, name))
      return spec->inputs->pdata[i];
  return NULL;
}

/* Adds the file at the absolute @path, which is called @name on the hosts. */
static gboolean
add_input (InfJobSpec *spec, const char *name, const char *path, GError **error)
{
  const InfJobInput *other = find_input (spec, name, spec->inputs->len);

  if (!other)
    inf_job_spec_add_input (spec, name, path);
  else if (!g_str_equal (other->path, path))
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "the inputs '%s' and '%s' would both be named '%s' on the hosts; rename one "
        "with --input FILE=NAME",
        other->path, path, name);
  return TRUE;
}

static gboolean
check_input (const InfJobSpec *spec, const char *path, GError **error)
{
  return inf_local_path_may_appear (spec, path) || inf_local_path_check_input (path, error);
}

/**
 * inf_job_inputs_split:
 * @text: the FILE[=NAME] argument of --input; "." means the contents of the current directory
 * @ret_name: (out) (optional): the name on the hosts, or %NULL for the default
 *
 * Returns: (transfer full): the absolute path of FILE
 */
char *
inf_job_inputs_split (const char *text, const char **ret_name)
{
  const char *equals = g_file_test (text, G_FILE_TEST_EXISTS) ? NULL : strrchr (text, '=');
  g_autofree char *path = equals ? g_strndup (text, (gsize)(equals - text)) : g_strdup (text);

  if (ret_name)
    *ret_name = equals ? equals + 1 : g_str_equal (path, ".") ? "." : NULL;
  return inf_local_path_make_absolute (path);
}

/**
 * inf_job_inputs_add:
 * @spec: its inputs are checked, and replaced by those in @given that have the same name
 * @given: (nullable): the arguments of --input
 * @top: (nullable): the local directory that is the job's working directory. Without one, as for a
 *   built-in task, an input is named after its base name.
 * @error: a #GFileError or %INF_ERROR_INVALID
 */
gboolean
inf_job_inputs_add (InfJobSpec *spec, char **given, const char *top, GError **error)
{
  g_autoptr (GPtrArray) listed = spec->inputs;

  spec->inputs = inf_record_list_new ();
  for (; given && *given; given++)
    {
      const char *name;
      g_autofree char *path = inf_job_inputs_split (*given, &name);
      g_autofree char *usual
          = top ? inf_job_folder_name_input (top, path) : g_path_get_basename (path);

      if (!check_input (spec, path, error) || !add_input (spec, name ?: usual, path, error))
        return FALSE;
    }
  for (guint i = 0, n_given = spec->inputs->len; i < listed->len; i++)
    {
      const InfJobInput *input = listed->pdata[i];
      g_autofree char *path = inf_local_path_make_absolute (input->path);

      if (!find_input (spec, input->name, n_given)
          && (!check_input (spec, input->path, error)
              || !add_input (spec, input->name, path, error)))
        return FALSE;
    }
  return TRUE;
}

/* Returns: (nullable): the parameter of @builtin that has the long or short @option */
static const InfBuiltinParameter *
find_option (const InfBuiltin *builtin, const char *option)
{
  for (guint i = 0; i < builtin->parameters->len; i++)
    if (inf_builtin_parameter_has_option (builtin->parameters->pdata[i], option))
      return builtin->parameters->pdata[i];
  return NULL;
}

/* Checks whether @builtin treats positional arguments as files: it has a file parameter and no
 * positional parameter of another type. */
static gboolean
takes_bare_file (const InfBuiltin *builtin)
{
  for (guint i = 0; i < builtin->parameters->len; i++)
    {
      const InfBuiltinParameter *parameter = builtin->parameters->pdata[i];

      if (!*parameter->option && parameter->type != INF_BUILTIN_FILE)
        return FALSE;
    }
  return builtin->input != NULL;
}

/* Adds the file whose path is the end of @argument, from @offset, to the job's inputs. Replaces
 * that path by the file's name on the hosts. */
static gboolean
send_file (InfJobSpec *spec, char **argument, int offset, GError **error)
{
  const char *written = *argument + offset;
  g_autofree char *path = inf_local_path_make_absolute (written),
                  *name = g_path_get_basename (path);

  if (g_str_equal (written, "-"))
    return TRUE;
  if (!inf_local_path_may_appear (spec, path) && !inf_local_path_check_file (written, R_OK, error))
    return FALSE;
  if (!add_input (spec, name, path, error))
    return FALSE;
  inf_set_string (argument, g_strdup_printf ("%.*s%s", offset, *argument, name));
  return TRUE;
}

/* Sends the file, if any, that the value of @parameter names. The value starts at @offset. */
static gboolean
send_value (InfJobSpec *spec, const InfBuiltinParameter *parameter, char **argument, gsize offset,
            GError **error)
{
  const char *file = inf_builtin_parameter_get_file (parameter, *argument + offset);

  return !file || send_file (spec, argument, (int)(file - *argument), error);
}

/* The task's description need not list short options, so an argument after an unknown option counts
 * as a file if such a file exists. */
static gboolean
send_files (InfJobSpec *spec, const InfBuiltin *builtin, char **arguments, GError **error)
{
  gboolean takes_bare = takes_bare_file (builtin), follows_unknown = FALSE;

  for (; *arguments; arguments++)
    {
      const char *word = *arguments;

      if (*word != '-' || !word[1])
        {
          if ((follows_unknown ? g_file_test (word, G_FILE_TEST_IS_REGULAR) : takes_bare)
              && !send_file (spec, arguments, 0, error))
            return FALSE;
          follows_unknown = FALSE;
          continue;
        }

      gsize length = strcspn (word, "=");
      g_autofree char *option = g_strndup (word, length);
      const InfBuiltinParameter *parameter = find_option (builtin, option);
      gsize offset = word[length] ? length + 1 : 0;

      if (!parameter && inf_job_options_has (option))
        {
          g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                       "arguments after '%s' are passed to the task; write %s before %s",
                       spec->program, option, spec->program);
          return FALSE;
        }
      if (!parameter && word[1] != '-')
        {
          parameter = find_option (builtin, (char[]){ '-', word[1], '\0' });
          if (parameter)
            offset = 2;
        }
      follows_unknown = !parameter && offset == 0;
      if (!parameter || parameter->type == INF_BUILTIN_BOOLEAN || (offset == 0 && !arguments[1]))
        continue;
      if (!send_value (spec, parameter, offset > 0 ? arguments : ++arguments, offset, error))
        return FALSE;
    }
  return TRUE;
}

/**
 * inf_job_inputs_add_builtin_files:
 * @builtin: the job's first program
 * @error: as for inf_job_inputs_add(), or a #GOptionError for an option that belongs before
 * @builtin
 *
 * Sends the local files that the task's arguments name, and changes those arguments to the files'
 * names on the hosts.
 */
gboolean
inf_job_inputs_add_builtin_files (InfJobSpec *spec, const InfBuiltin *builtin, GError **error)
{
  for (guint i = 0; i <= spec->commands->len; i++)
    if (g_str_equal (inf_job_spec_get_program (spec, i), spec->program)
        && !send_files (spec, builtin, inf_job_spec_get_args (spec, i), error))
      return FALSE;
  return TRUE;
}

/* Returns: whether the @arguments after the name of @builtin request its help */
gboolean
inf_job_inputs_is_builtin_help (const InfBuiltin *builtin, char **arguments)
{
  return !find_option (builtin, "--help")
         && (g_strv_contains ((const char *const *)arguments, "--help")
             || g_strv_contains ((const char *const *)arguments, "-h"));
}
