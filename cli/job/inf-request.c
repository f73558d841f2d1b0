#include "cli/job/inf-request.h"

#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "cli/job/inf-input-options.h"
#include "cli/job/inf-inspection.h"
#include "cli/job/inf-local-path.h"
#include "cli/job/inf-software-request.h"
#include "common/inf-error.h"
#include "common/inf-slurm-variables.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-script.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/views/inf-notices.h"

/* Converts a command line into a job spec for Jobs1.Submit. Arguments after PROGRAM pass through
 * unchanged, with one exception: a file given to a built-in task is sent to the hosts, and the
 * argument is replaced by the file's name there. */

/* Consumes one program's arguments from @words, up to the ":" that starts the next program.
 * After a "--", a ":" is an ordinary argument. */
static char **
take_arguments (char ***words, gboolean is_literal)
{
  g_autoptr (GStrvBuilder) args = g_strv_builder_new ();

  for (; **words && (is_literal || !g_str_equal (**words, ":")); (*words)++)
    {
      is_literal = is_literal || g_str_equal (**words, "--");
      g_strv_builder_add (args, **words);
    }
  return g_strv_builder_end (args);
}

/* Parses the additional programs in @words, each of the form ": -n N PROGRAM ARGUMENT…". */
static gboolean
add_commands (InfJobSpec *spec, char **words, gboolean has_ranks, GError **error)
{
  static const char *const rank_options[] = { "-n", "-np", "--np", "--ranks", NULL };

  while (*words)
    {
      guint64 ranks;

      if (!has_ranks || g_strv_length (words) < 4 || !g_strv_contains (rank_options, words[1]))
        {
          g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                               "':' starts another program, as in '-n 1 ./a : -n 7 ./b'; to pass "
                               "':' as an argument, write '--' before the program");
          return FALSE;
        }
      if (!g_ascii_string_to_unsigned (words[2], 10, 1, G_MAXINT32, &ranks, NULL))
        {
          g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                       "invalid number of ranks '%s': use a whole number of at least 1", words[2]);
          return FALSE;
        }
      InfJobCommand *command = inf_record_new (&inf_job_command_type);
      command->ranks = (guint)ranks;
      inf_set_string (&command->program, g_strdup (words[3]));
      words += 4;
      inf_set_strv (&command->args, take_arguments (&words, FALSE));
      g_ptr_array_add (spec->commands, command);
    }
  return TRUE;
}

/* infinityd checks these limits too, but its messages name the keys of the spec. */
static gboolean
check_programs (const InfJobSpec *spec, GError **error)
{
  if (spec->commands->len > INF_JOB_SPEC_MAX_COMMANDS)
    return inf_error_set (error, INF_ERROR_TOO_LARGE,
                          "too many additional programs: %u (limit: %d)", spec->commands->len,
                          INF_JOB_SPEC_MAX_COMMANDS);
  for (guint i = 0; i < spec->commands->len; i++)
    if (((InfJobCommand *)spec->commands->pdata[i])->ranks > INF_JOB_SPEC_MAX_RANKS)
      return inf_error_set (error, INF_ERROR_INVALID, "the number of ranks must be at most %d",
                            INF_JOB_SPEC_MAX_RANKS);
  return TRUE;
}

/* If the shell has expanded the pattern of --each, its second match is in the program's place. */
static gboolean
check_quoted (const InfJobOptions *options, const char *program, GError **error)
{
  char **patterns = inf_record_options_get (&options->fields, "each");
  g_autofree char *path = inf_local_path_make_absolute (program);

  if (!patterns || !g_file_test (*patterns, G_FILE_TEST_EXISTS)
      || !g_file_test (path, G_FILE_TEST_EXISTS))
    return TRUE;
  if (g_strcmp0 (strrchr (*patterns, '.'), strrchr (program, '.')) != 0
      && g_file_test (path, G_FILE_TEST_IS_REGULAR)
      && (g_file_test (path, G_FILE_TEST_IS_EXECUTABLE)
          || inf_job_script_classify (path) != INF_SCRIPT_NONE))
    return TRUE;
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
               "the shell seems to have expanded the pattern to '%s', '%s'…; quote it, as in "
               "--each 'data/*.fa'",
               *patterns, program);
  return FALSE;
}

/* Starts the job in the local directory @dir. The shell's $PWD may lead there through symbolic
 * links; passing it on makes infinityd recreate them. */
static void
set_working_dir (InfJobSpec *spec, const char *dir)
{
  g_autofree char *real_dir = inf_local_path_dup_current_dir (), *shell_dir = g_get_current_dir ();

  inf_job_spec_set_dirs (spec, dir);
  if (g_str_equal (dir, real_dir) && !g_str_equal (dir, shell_dir) && inf_job_folder_can_cover (dir)
      && inf_job_folder_can_hold (shell_dir))
    spec->env = g_environ_setenv (spec->env, "PWD", shell_dir, FALSE);
}

/* Returns: (transfer full) (nullable): the path of the job's program, if that is a job script. As
 *   for sbatch, a name is looked up in the current directory first. */
static char *
find_script (const InfJobSpec *spec)
{
  g_autofree char *path = inf_local_path_make_absolute (spec->program);

  if (spec->is_script || spec->kind != INF_PROGRAM_OWN || spec->commands->len > 0
      || (spec->image && inf_activation_is_image_path (spec->program)))
    return NULL;
  if (!strchr (spec->program, '/') && !g_file_test (path, G_FILE_TEST_IS_REGULAR)
      && inf_activation_is_used (spec))
    inf_set_string (&path, g_find_program_in_path (spec->program));
  return path && g_utf8_validate (path, -1, NULL) && inf_job_inspection_finds_script (spec, path)
             ? g_steal_pointer (&path)
             : NULL;
}

/* Returns: (transfer full) (nullable): the options that the user's SBATCH_* variables stand for */
char **
inf_job_request_read_variables (bool is_sbatch, GError **error)
{
  g_auto (GStrv) env = g_get_environ ();
  InfSlurmReader reader = { .context = INF_SLURM_IN_JOB, .is_sbatch = is_sbatch };
  g_autofree char **words = inf_slurm_variables_read (&reader, env);

  if (!words)
    {
      g_autofree char *problem = g_utf8_make_valid (reader.problem, -1);

      inf_error_set (error, INF_ERROR_INVALID, "%s", problem);
      return NULL;
    }
  for (char **word = words; *word; word++)
    if (!g_utf8_validate (*word, -1, NULL))
      {
        inf_error_set (error, INF_ERROR_INVALID, "an SBATCH_* variable is not valid UTF-8");
        return NULL;
      }
  return g_strdupv (words);
}

/* In a workflow, the SBATCH_* variables are meant for the steps. */
static void
pass_sbatch_variables (InfJobSpec *spec)
{
  g_auto (GStrv) names = g_listenv ();

  for (char **name = names; *name; name++)
    {
      const char *value = g_getenv (*name);

      if (!inf_slurm_variable_is_read (*name) || g_environ_getenv (spec->env, *name)
          || !g_utf8_validate (value, -1, NULL))
        continue;
      spec->env = g_environ_setenv (spec->env, *name, value, TRUE);
      inf_job_spec_mark_script_variable (spec, *name);
    }
}

/* Makes the script at @path the job's program. @call: (nullable) */
static gboolean
read_script (InfJobSpec *spec, const char *path, InfSbatchCall *call, const char *working_dir,
             GError **error)
{
  g_autoptr (GPtrArray) notices = inf_record_list_new ();

  inf_set_string (&spec->program, g_strdup (path));
  spec->has_kind = TRUE;
  set_working_dir (spec, working_dir);
  /* It may be a directory that the job cannot start in. */
  inf_set_string (&spec->working_dir, g_strdup (working_dir));
  spec->sbatch_call = call;
  gboolean is_applied = inf_job_inspection_apply_script (spec, notices, error);
  spec->sbatch_call = NULL;
  if (!is_applied)
    return FALSE;
  g_autofree char *text
      = inf_notices_explain (notices, INF_TOPIC_SUBMISSION, INF_CAUSE_STYLE_TERMINAL);
  if (*text && !(call && call->is_quiet))
    inf_terminal_message ("%s", text);
  return TRUE;
}

static gboolean
apply_script (InfJobSpec *spec, const char *working_dir, GError **error)
{
  g_autofree char *path = find_script (spec);

  if (path && !spec->is_workflow)
    {
      g_auto (GStrv) words = inf_job_request_read_variables (false, error);

      if (!words || !read_script (spec, path, &(InfSbatchCall){ words }, working_dir, error))
        return FALSE;
    }
  else if (path && !read_script (spec, path, NULL, working_dir, error))
    return FALSE;
  if (spec->is_workflow)
    pass_sbatch_variables (spec);
  return TRUE;
}

static gboolean
apply_requeue (const InfJobOptions *options, InfJobSpec *spec, GError **error)
{
  gboolean has_count = inf_record_options_get (&options->fields, "retries") != NULL;

  if (!options->requeues && !options->never_requeues)
    return TRUE;
  if (options->never_requeues && (options->requeues || (has_count && spec->retries > 0)))
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "--no-requeue cannot be combined with --requeue or --retries");
      return FALSE;
    }
  spec->requeue = options->requeues;
  spec->has_retries = TRUE;
  if (options->never_requeues)
    spec->retries = 0;
  else if (!has_count) /* This keeps a number from the script or the job file. */
    spec->retries = spec->retries ?: INF_JOB_SPEC_DEFAULT_RETRIES;
  return TRUE;
}

/* Records the paths that @options name, because those of the job file need the user's approval. */
static void
add_own_paths (const InfJobOptions *options, InfJobSpec *spec)
{
  const struct
  {
    const char *option;
    const char *path;
  } singles[] = { { "image", spec->image },
                  { "to", spec->to },
                  { "each", spec->each },
                  { "each-line", spec->each_line },
                  { "each-row", spec->each_row } };

  for (guint i = 0; i < G_N_ELEMENTS (singles); i++)
    if (singles[i].path && inf_record_options_get (&options->fields, singles[i].option))
      inf_job_spec_add_own_path (spec, singles[i].path);
  for (char **input = inf_record_options_get (&options->fields, "input"); input && *input; input++)
    {
      g_autofree char *path = inf_job_inputs_split (*input, NULL);

      inf_job_spec_add_own_path (spec, path);
    }
  for (char **item = inf_record_options_get (&options->fields, "with"); item && *item; item++)
    {
      g_autofree char *path = inf_software_request_resolve_with (*item);

      if (g_path_is_absolute (path))
        inf_job_spec_add_own_path (spec, path);
    }
}

/**
 * inf_job_request_override:
 * @spec: from a job file
 * @is_builtin: whether its program is a built-in task
 * @error: as for inf_job_request_build()
 *
 * Applies @options to @spec and checks its paths. See inf_job_options_apply(); like --env, --input
 * replaces only the input of the same name.
 */
gboolean
inf_job_request_override (const InfJobOptions *options, InfJobSpec *spec, gboolean is_builtin,
                          GError **error)
{
  /* The user's environment is read in the current directory, not in the job file's. */
  g_autofree char *working_dir = g_steal_pointer (&spec->working_dir);

  if (!inf_job_options_apply (options, spec, error)
      || !inf_job_inputs_add (spec, inf_record_options_get (&options->fields, "input"),
                              is_builtin ? NULL : working_dir, error))
    return FALSE;
  if (spec->job_file)
    add_own_paths (options, spec);
  if ((!is_builtin && !apply_script (spec, working_dir, error))
      || !inf_job_options_check_script (options, spec, error)
      || !inf_software_request_complete (spec, is_builtin, error)
      || (spec->to && !inf_local_path_check_destination (spec->to, error)))
    return FALSE;
  if (!is_builtin)
    set_working_dir (spec, working_dir);
  inf_array_complete_args (spec);
  return apply_requeue (options, spec, error);
}

/**
 * inf_job_request_build:
 * @builtin: (nullable): the program, if it is a built-in task
 * @arguments: (array zero-terminated=1): the program and its arguments
 * @error: an #InfError, a #GOptionError for invalid usage, a #GFileError for an unreadable
 *   input, or an %INF_EXIT_ERROR if the program cannot be run
 *
 * Returns: (transfer full) (nullable): the spec for Jobs1.Plan and Jobs1.Submit, with absolute
 * paths
 */
InfJobSpec *
inf_job_request_build (const InfJobOptions *options, const InfBuiltin *builtin, char **arguments,
                       GError **error)
{
  g_autoptr (InfJobSpec) spec = inf_record_new (&inf_job_spec_type);
  char **rest = arguments + 1;

  inf_set_string (&spec->program, g_strdup (arguments[0]));
  inf_set_strv (&spec->args, take_arguments (&rest, options->is_literal));
  spec->working_dir = inf_local_path_dup_current_dir ();
  if (!add_commands (spec, rest, inf_record_options_get (&options->fields, "ranks") != NULL, error)
      || !check_programs (spec, error) || !check_quoted (options, spec->program, error)
      || !inf_job_request_override (options, spec, builtin != NULL, error)
      || (builtin && !inf_job_inputs_add_builtin_files (spec, builtin, error)))
    return NULL;
  if (!builtin && spec->is_workflow && spec->inputs->len == 0
      && !(spec->working_dir && inf_project_folder_is_usable (spec->working_dir)))
    {
      inf_error_set (error, INF_ERROR_INVALID,
                     "a workflow is sent with the current directory, which is a system directory "
                     "or holds keys; submit it from a directory of its own");
      return NULL;
    }
  if (!builtin && !spec->is_script)
    inf_project_folder_apply (spec, spec->is_workflow);
  for (char **input = inf_record_options_get (&options->fields, "input"); input && *input; input++)
    {
      g_autofree char *path = inf_job_inputs_split (*input, NULL);

      if (!inf_project_folder_check_input (spec, path, error))
        return NULL;
    }
  /* A relative path is a local file, even if its absolute form looks like the image's. */
  if (spec->image && !g_str_equal (spec->program, arguments[0]))
    {
      spec->kind = INF_PROGRAM_OWN;
      spec->has_kind = TRUE;
    }
  return g_steal_pointer (&spec);
}

/**
 * inf_job_request_build_for_sbatch:
 * @path: the absolute path of a script, which needs no directives to count as a job script
 * @args: (array zero-terminated=1): its arguments
 *
 * Like inf_job_request_build(), but the only options are those of @call.
 */
InfJobSpec *
inf_job_request_build_for_sbatch (InfSbatchCall *call, const char *path, char **args,
                                  GError **error)
{
  g_autoptr (InfJobSpec) spec = inf_record_new (&inf_job_spec_type);
  g_autofree char *working_dir = inf_local_path_dup_current_dir ();

  inf_set_strv (&spec->args, g_strdupv (args));
  spec->wait_for_hosts = TRUE;
  if (!inf_local_path_check_encoding (working_dir, error)
      || !inf_local_path_check_encoding (path, error)
      || !read_script (spec, path, call, working_dir, error)
      || !inf_software_request_complete (spec, FALSE, error)
      || (spec->to && !inf_local_path_check_destination (spec->to, error)))
    return NULL;
  set_working_dir (spec, working_dir);
  inf_array_complete_args (spec);
  return g_steal_pointer (&spec);
}
