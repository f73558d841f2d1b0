#include "libinfinity/spec/inf-job-spec.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-name-list.h"
#include "common/inf-slurm-syntax.h"
#include "libinfinity/spec/inf-array-parameters.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-decimal-range.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-host-slots.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-workflow-files.h"

#include <limits.h>
#include <string.h>

/* The rules for a complete job spec that its field table cannot express. */

/* The smallest memory limit that a job may request. With less, the sandbox may be killed as it
 * starts. A smaller value usually means that the user mistook the unit. */
#define MIN_MEMORY_BYTES (16 << 20)
/* A Debian package's name, optionally with its architecture. */
#define PACKAGE_NAME "^[a-z0-9][a-z0-9+.-]{0,200}(:[a-z0-9-]{1,32})?$"

static gboolean
is_absolute_path (const char *text)
{
  return g_path_is_absolute (text) && strlen (text) < PATH_MAX;
}

static gboolean
validate_program (InfProgramKind kind, const char *program, GError **error)
{
  switch (kind)
    {
    case INF_PROGRAM_BUILTIN:
      if (inf_job_name_is_safe (program))
        return TRUE;
      return inf_error_set (error, INF_ERROR_INVALID, "invalid built-in task name '%s'", program);
    case INF_PROGRAM_OWN:
      if (is_absolute_path (program))
        {
          g_autofree char *base = g_path_get_basename (program);
          if (inf_job_name_is_safe (base))
            return TRUE;
        }
      return inf_error_set (
          error, INF_ERROR_INVALID,
          "invalid program '%s': expected an absolute path whose file name is printable "
          "and does not start with '.' or '-'",
          program);
    default:
      if (inf_job_name_is_safe (program))
        return TRUE;
      return inf_error_set (error, INF_ERROR_INVALID,
                            "invalid installed program '%s': expected a plain name without '/'",
                            program);
    }
}

static gboolean
validate_args (const InfJobSpec *spec, char **args, GError **error)
{
  gsize size = 0;

  for (; *args; args++)
    size += strlen (*args) + 1;
  for (char **variable = spec->env; *variable; variable++)
    size += strlen (*variable) + 1;
  if (size > INF_JOB_SPEC_MAX_ARGS_BYTES)
    return inf_error_set (error, INF_ERROR_TOO_LARGE,
                          "argument list too long: %zu bytes with the environment (limit: %d)",
                          size, INF_JOB_SPEC_MAX_ARGS_BYTES);
  return TRUE;
}

static gboolean
validate_env (char **env, GError **error)
{
  for (char **variable = env; *variable; variable++)
    if (!inf_environment_is_variable (*variable))
      return inf_error_set (error, INF_ERROR_INVALID,
                            "invalid environment variable '%s': expected NAME=VALUE", *variable);
  return TRUE;
}

static gboolean
is_valid_input_name (const char *name)
{
  if (*name == '/')
    return inf_job_folder_can_hold (name);
  return inf_job_path_is_safe (name) || g_str_equal (name, INF_JOB_INPUT_TOP);
}

static gboolean
validate_input (const InfJobInput *input, GHashTable *names, GError **error)
{
  if (!input->name)
    return inf_error_set (error, INF_ERROR_INVALID, "input '%s' has no name",
                          input->path ? input->path : "");
  if (!is_valid_input_name (input->name))
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "invalid input name '%s': expected a printable path without '..', outside "
        "/proc, /dev, /sys and /infinity, with at most %d names and %d bytes",
        input->name, INF_JOB_PATH_MAX_DEPTH, INF_JOB_PATH_MAX_BYTES);
  if (!input->path || !is_absolute_path (input->path))
    return inf_error_set (error, INF_ERROR_INVALID, "input '%s' needs an absolute path, not '%s'",
                          input->name, input->path ? input->path : "");
  if (!g_hash_table_add (names, input->name))
    return inf_error_set (error, INF_ERROR_INVALID, "two inputs are named '%s'; rename one of them",
                          input->name);
  return TRUE;
}

static gboolean
validate_dir (const char *label, const char *dir, GError **error)
{
  if (!dir || (inf_job_folder_can_cover (dir) && inf_job_path_is_safe (dir + 1)))
    return TRUE;
  return inf_error_set (
      error, INF_ERROR_INVALID,
      "invalid %s '%s': expected a printable absolute path that is not a system directory", label,
      dir);
}

static gboolean
validate_inputs (const InfJobSpec *spec, GError **error)
{
  g_autoptr (GHashTable) names = g_hash_table_new (g_str_hash, g_str_equal);

  for (guint i = 0; i < spec->inputs->len; i++)
    if (!validate_input (spec->inputs->pdata[i], names, error))
      return FALSE;
  return validate_dir ("working directory", spec->working_dir, error)
         && validate_dir ("project directory", spec->project_dir, error)
         && validate_dir ("home directory", spec->home_dir, error);
}

static gboolean
validate_patterns (char **patterns, GError **error)
{
  for (char **pattern = patterns; *pattern; pattern++)
    if (!**pattern || strlen (*pattern) > INF_JOB_PATH_MAX_BYTES)
      return inf_error_set (error, INF_ERROR_INVALID,
                            "invalid output pattern '%s': the length must be 1 to %d bytes",
                            *pattern, INF_JOB_PATH_MAX_BYTES);
  return TRUE;
}

static gboolean
validate_number (const char *label, guint64 value, guint64 min, guint64 max, GError **error)
{
  if (value >= min && value <= max)
    return TRUE;
  return inf_error_set (error, INF_ERROR_INVALID,
                        "%s is %" G_GUINT64_FORMAT ", but must be between %" G_GUINT64_FORMAT
                        " and %" G_GUINT64_FORMAT,
                        label, value, min, max);
}

static gboolean
validate_further_commands (const InfJobSpec *spec, GError **error)
{
  for (guint i = 0; i < spec->commands->len; i++)
    {
      const InfJobCommand *command = spec->commands->pdata[i];

      if (!validate_args (spec, command->args, error))
        return FALSE;
      /* The first program has been checked, and may be of another kind. */
      if (g_str_equal (command->program, spec->program))
        continue;
      if (!validate_program (INF_PROGRAM_OWN, command->program, error))
        return FALSE;
    }
  return TRUE;
}

static gboolean
validate_ranks (const InfJobSpec *spec, GError **error)
{
  if (spec->slots > 0 && spec->slots < spec->cpus_per_rank)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "a rank with %u CPUs does not fit in %u slots" INF_HINT "omit --slots",
                          spec->cpus_per_rank, spec->slots);
  if (spec->all_slots && (spec->slots > 0 || spec->ranks > 0 || spec->commands->len > 0))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "a job that uses all free slots cannot set a number of ranks or slots");
  if (spec->all_slots)
    return validate_number ("the number of nodes", spec->nodes, 1, INF_JOB_SPEC_MAX_NODES, error);

  /* A count may be 0 if it follows from another one. */
  guint min_ranks = spec->commands->len > 0 ? 1 : 0;
  guint min_slots = spec->ranks > 0 ? 0 : 1;
  guint min_nodes = spec->slots > 0 ? 1 : 0;
  if (!validate_number ("the number of ranks", spec->ranks, min_ranks, INF_JOB_SPEC_MAX_RANKS,
                        error))
    return FALSE;
  if (!validate_number ("the number of slots per node", spec->slots, min_slots,
                        INF_JOB_SPEC_MAX_SLOTS, error))
    return FALSE;
  if (!validate_number ("the number of nodes", spec->nodes, min_nodes, INF_JOB_SPEC_MAX_NODES,
                        error))
    return FALSE;

  guint ranks = inf_job_spec_count_ranks (spec);
  if (spec->slots > 0 && ranks > spec->nodes * inf_job_spec_fit_ranks (spec, spec->slots))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "%u ranks do not fit in %u × %u slots" INF_HINT "omit --slots", ranks,
                          spec->nodes, spec->slots);
  if (spec->slots == 0 && ranks < spec->nodes)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "more hosts (%u) than ranks; use fewer hosts" INF_HINT
                          "pass --slots to lease them anyway",
                          spec->nodes);
  return TRUE;
}

static gboolean
validate_names (char **names, GError **error)
{
  if (!validate_number ("the number of named hosts", g_strv_length (names), 0,
                        INF_JOB_SPEC_MAX_NODES, error))
    return FALSE;
  for (; *names; names++)
    if (!**names || g_strv_contains ((const char *const *)names + 1, *names))
      return inf_error_set (error, INF_ERROR_INVALID, "empty or duplicate host name '%s'", *names);
  return TRUE;
}

/* Validates a host list of the form NAME:SLOTS. Such a list determines the hosts and their slots
 * completely, so the other counts must agree with it. */
static gboolean
validate_host_slots (const InfJobSpec *spec, GError **error)
{
  guint n_slots = inf_host_slots_count ((const char *const *)spec->hosts);

  if (n_slots == 0)
    return TRUE;
  for (char **entry = spec->hosts; *entry; entry++)
    {
      guint slots;
      g_autofree char *name = inf_host_slots_parse (*entry, &slots);
      gboolean has_valid_slots
          = inf_job_spec_fit_ranks (spec, slots) > 0 && slots <= INF_JOB_SPEC_MAX_SLOTS;
      gboolean is_repeated = inf_host_slots_lookup ((const char *const *)entry + 1, name, NULL);

      if (!has_valid_slots || is_repeated)
        return inf_error_set (error, INF_ERROR_INVALID,
                              "invalid host '%s': list each host once, with %u to %d slots", *entry,
                              MAX (spec->cpus_per_rank, 1), INF_JOB_SPEC_MAX_SLOTS);
    }
  if (spec->slots > 0 || spec->nodes != g_strv_length (spec->hosts))
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "a host list with slot counts conflicts with the number of nodes or slots");
  if (inf_job_spec_count_ranks (spec) > inf_job_spec_fit_listed_ranks (spec))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "%u ranks do not fit in the %u slots of the host list",
                          inf_job_spec_count_ranks (spec), n_slots);
  return TRUE;
}

static gboolean
validate_memory (guint64 size_bytes, GError **error)
{
  if (size_bytes == 0 || size_bytes >= MIN_MEMORY_BYTES)
    return TRUE;
  return inf_error_set (error, INF_ERROR_INVALID,
                        "a job needs at least %d MiB of memory, not %" G_GUINT64_FORMAT
                        " bytes; check the unit",
                        MIN_MEMORY_BYTES >> 20, size_bytes);
}

static const char *
find_workflow_conflict (const InfJobSpec *spec)
{
  if (spec->kind == INF_PROGRAM_BUILTIN || spec->commands->len > 0)
    return "a workflow must be the job's only program, and not a built-in task";
  if (inf_job_spec_is_array (spec))
    return "a workflow cannot be an array; call 'sbatch --array' in it instead";
  if (spec->separate_folders)
    return "the steps of a workflow need a shared folder" INF_HINT "omit --separate-folders";
  if (inf_program_is_from_slurm (spec->program))
    return "a workflow has its own Slurm commands; call them from a script, or with sh -c";
  return NULL;
}

/* See inf_script_logs_place() for a @path outside the working directory. */
static gboolean
is_valid_log (const char *path)
{
  if (*path == '/')
    return inf_job_path_is_safe (path + 1);
  while (g_str_has_prefix (path, "../"))
    path += strlen ("../");
  return inf_job_path_is_safe (path);
}

/* @path: (nullable) */
static gboolean
validate_log (const InfJobSpec *spec, const char *path, GError **error)
{
  if (!path)
    return TRUE;
  if (!spec->is_script)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "only a job script can have an output or error file");
  if (!is_valid_log (path))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid output file '%s': expected the path of a file", path);
  return TRUE;
}

/* Returns: the slots that the job has on all its hosts together, unless it takes whole hosts */
static guint
count_slots (const InfJobSpec *spec)
{
  if (spec->slots > 0)
    return spec->nodes * spec->slots;

  guint n_listed = inf_host_slots_count ((const char *const *)spec->hosts);
  guint n_for_ranks = spec->ranks * MAX (spec->cpus_per_rank, 1);
  return MAX (n_listed, n_for_ranks);
}

static gboolean
validate_script (const InfJobSpec *spec, GError **error)
{
  const char *conflict = spec->is_workflow ? find_workflow_conflict (spec) : NULL;

  if (conflict)
    return inf_error_set (error, INF_ERROR_INVALID, "%s", conflict);
  if (spec->is_script && (spec->commands->len > 0 || spec->kind == INF_PROGRAM_BUILTIN))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "a job script must be the job's only program, and not a built-in task");
  if (spec->is_exclusive && !spec->is_script)
    return inf_error_set (error, INF_ERROR_INVALID, "only a job script can lease whole hosts");
  if ((spec->script_dir || spec->signal) && !spec->is_script)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "only a job script can have a start folder or a signal" INF_HINT
                          "remove --chdir and --signal");
  InfSlurmSignal signal;
  if (spec->signal && !inf_slurm_parse_signal (spec->signal, &signal))
    return inf_error_set (error, INF_ERROR_INVALID, "invalid signal '%s': " INF_SLURM_SIGNAL_ADVICE,
                          spec->signal);
  guint n_slots = count_slots (spec);
  /* The size of whole hosts is known only to the planner. */
  if (spec->step_slots > n_slots && !spec->all_slots && !spec->is_exclusive)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the script calls srun or mpirun with tasks for %u slots, but the job "
                          "has %u; raise --ntasks, or lower the -n of that call",
                          spec->step_slots, n_slots);
  return validate_log (spec, spec->output_file, error)
         && validate_log (spec, spec->error_file, error);
}

/* inf_array_list_values() checks the tasks themselves. */
static const char *
find_array_conflict (const InfJobSpec *spec)
{
  if (!inf_job_spec_is_array (spec))
    return spec->max_fails > 0 ? "only an array can limit its failed tasks" INF_HINT
                                 "--max-fails needs "
                                 "--array, --sweep, --each, --each-line or --each-row"
                               : NULL;
  if (spec->each && spec->each_line)
    return "an array runs for files or for lines, but not for both" INF_HINT
           "use either --each or --each-line";
  if (inf_job_spec_has_parameters (spec)
      && (spec->each || spec->each_line || (spec->each_row && spec->sweep[0])))
    return "an array runs for files, lines, rows or a sweep, but for only one of them" INF_HINT
           "use one of --each, --each-line, --each-row and --sweep";
  if (inf_job_spec_has_parameters (spec) && inf_decimal_range_is_meant (spec->array))
    return "rows and combinations are selected by whole numbers, counting from 1" INF_HINT
           "give each parameter its own --sweep NAME=VALUES";
  if ((spec->each || spec->each_line) && inf_decimal_range_is_meant (spec->array))
    return "files and lines are selected by whole numbers, counting from 1" INF_HINT
           "to vary two parameters, give each its own --sweep NAME=VALUES";
  /* A path such as /dev/fd/63 would name one of infinityd's own files. */
  if (spec->each_line && !inf_job_folder_can_hold (spec->each_line))
    return "the lines need the full path of a regular file; save piped lines to a file first";
  if (spec->each_row && !inf_job_folder_can_hold (spec->each_row))
    return "the rows need the full path of a regular file; save a piped table to a file first";
  if (spec->kind == INF_PROGRAM_BUILTIN)
    return "a built-in task cannot run as an array";
  if (spec->checkpoint_files[0])
    return "an array cannot have checkpoint files, because an interrupted task starts over";
  return NULL;
}

static const char *
find_gpu_conflict (const InfJobSpec *spec)
{
  if (spec->gpus == 0)
    return spec->gpu_memory_bytes > 0 && !spec->ignores_gpus
               ? "the job requests video memory, but no GPU" INF_HINT "add --gpus 1"
               : NULL;
  if (spec->nodes > 1)
    return "a job with GPUs runs on one host, but this one requests several" INF_HINT
           "use --nodes 1, or run on processors with --gpus 0";
  if (spec->kind == INF_PROGRAM_BUILTIN)
    return "a built-in task cannot use GPUs";
  return NULL;
}

static const char *
find_software_conflict (const InfJobSpec *spec)
{
  if (spec->no_software && (spec->image || spec->with[0]))
    return "the job cannot both send software and use the hosts'" INF_HINT
           "--no-software cannot be combined "
           "with --with or --image";
  if (inf_job_spec_uses_host_software (spec) && spec->with[0])
    return "cannot add software to a program that is installed on the hosts" INF_HINT
           "remove --with";
  if (spec->image && spec->with[0])
    return "cannot add software to an image; send the files as inputs, or rebuild the "
           "image" INF_HINT "use --input instead of --with";
  if (spec->image && spec->kind == INF_PROGRAM_BUILTIN)
    return "a built-in task cannot run in an image" INF_HINT "remove --image";
  return NULL;
}

static gboolean
validate_with (const char *item, GError **error)
{
  if (g_regex_match_simple (PACKAGE_NAME, item, G_REGEX_RAW | G_REGEX_DOLLAR_ENDONLY, 0))
    return TRUE;
  if (!is_absolute_path (item))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid software '%s': expected a Debian package or a path", item);

  g_autofree char *folder = g_canonicalize_filename (item, "/");
  if (inf_path_is_within (g_get_home_dir (), folder))
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "cannot send '%s': it contains your whole home directory; choose a subfolder", item);
  return TRUE;
}

static gboolean
validate_software (const InfJobSpec *spec, GError **error)
{
  const char *conflict = find_software_conflict (spec);
  g_autofree char *variables = g_strjoinv (" ", spec->software_env);

  if (conflict)
    return inf_error_set (error, INF_ERROR_INVALID, "%s", conflict);
  if (spec->image && !is_absolute_path (spec->image))
    return inf_error_set (error, INF_ERROR_INVALID, "image '%s' is not an absolute path",
                          spec->image);
  for (char **item = spec->with; *item; item++)
    if (!validate_with (*item, error))
      return FALSE;
  return validate_env (spec->software_env, error) && validate_env (spec->tool_env, error)
         && validate_number ("the size in bytes of your environment variables", strlen (variables),
                             0, INF_JOB_SPEC_MAX_ARGS_BYTES, error);
}

/* Validates the first program, its arguments and the variables. */
static gboolean
validate_command (const InfJobSpec *spec, GError **error)
{
  /* An image's program may be named by its path. */
  gboolean is_image_path
      = spec->kind == INF_PROGRAM_INSTALLED && spec->image && g_path_is_absolute (spec->program);
  InfProgramKind kind = is_image_path ? INF_PROGRAM_OWN : spec->kind;

  return validate_program (kind, spec->program, error) && validate_args (spec, spec->args, error)
         && validate_env (spec->env, error);
}

static gboolean
validate_files (const InfJobSpec *spec, GError **error)
{
  return validate_inputs (spec, error) && validate_patterns (spec->outputs, error)
         && validate_patterns (spec->checkpoint_files, error);
}

static gboolean
validate_hosts (const InfJobSpec *spec, GError **error)
{
  return validate_names (spec->hosts, error) && validate_names (spec->excluded, error)
         && validate_host_slots (spec, error);
}

/**
 * inf_job_spec_check:
 * @spec: untrusted, but within the limits of its table
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE, with a message that names the invalid field
 *
 * Validates the spec itself. Does not check whether files exist or hosts offer the program.
 *
 * Returns: whether @spec is valid
 */
gboolean
inf_job_spec_check (const InfJobSpec *spec, GError **error)
{
  const char *conflict = find_array_conflict (spec) ?: find_gpu_conflict (spec);
  gboolean has_parameters = inf_job_spec_has_parameters (spec);
  const char *unsupported
      = inf_job_spec_is_array (spec) && !has_parameters ? inf_array_find_unsupported (spec) : NULL;

  if (unsupported)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "unsupported placeholder in '%s': use {}, {.}, {/}, {/.} or {#}",
                          unsupported);
  if (conflict)
    return inf_error_set (error, INF_ERROR_INVALID, "%s", conflict);
  if (has_parameters && !inf_array_parameters_check (spec, error))
    return FALSE;
  if (spec->name && !inf_job_name_is_safe (spec->name))
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "invalid job name '%s': it must be usable as a folder name, have at most %d bytes, and not "
        "start with '.' or '-'",
        spec->name, INF_JOB_NAME_MAX_BYTES);
  if (spec->to && !is_absolute_path (spec->to))
    return inf_error_set (error, INF_ERROR_INVALID, "output directory '%s' is not an absolute path",
                          spec->to);
  if (spec->internet && !inf_name_list_is_valid (spec->internet))
    return inf_error_set (error, INF_ERROR_INVALID, "invalid list of internet hosts '%s'",
                          spec->internet);
  if (spec->hosts[0] && spec->nodes > g_strv_length (spec->hosts))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "%u hosts requested, but the host list has only %u", spec->nodes,
                          g_strv_length (spec->hosts));
  if (!validate_command (spec, error) || !validate_software (spec, error))
    return FALSE;
  if (!validate_files (spec, error) || !validate_further_commands (spec, error))
    return FALSE;
  if (!validate_ranks (spec, error) || !validate_hosts (spec, error))
    return FALSE;
  if (!validate_script (spec, error))
    return FALSE;
  return validate_memory (inf_job_spec_get_memory_bytes (spec, MAX (spec->cpus_per_rank, 1)),
                          error);
}

/* Like inf_job_spec_check(), for a spec that was changed or made without the codec. */
gboolean
inf_job_spec_validate (const InfJobSpec *spec, GError **error)
{
  g_autoptr (InfJobSpec) copy
      = inf_job_spec_from_dictionary (inf_job_spec_to_dictionary (spec), error);

  return copy && inf_job_spec_check (spec, error);
}
