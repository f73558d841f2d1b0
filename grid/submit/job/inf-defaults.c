#include "grid/submit/job/inf-defaults.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-name-list.h"
#include "grid/software/inf-executable.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>

/* The defaults of a job spec that depend on its other fields, or on its built-in task. */

static gboolean
refuse_builtin (const char *program, const InfBuiltinCatalog *builtins, GError **error)
{
  g_autofree char *names = builtins ? inf_builtin_catalog_dup_names (builtins) : g_strdup ("");

  return inf_error_set (error, INF_ERROR_INVALID, "unknown built-in task '%s'; available tasks: %s",
                        program, *names ? names : "none");
}

static InfProgramKind
detect_kind (const InfJobSpec *spec, gboolean is_builtin)
{
  if (strchr (spec->program, '/') && !(spec->image && inf_activation_is_image_path (spec->program)))
    return INF_PROGRAM_OWN;
  return is_builtin ? INF_PROGRAM_BUILTIN : INF_PROGRAM_INSTALLED;
}

static gboolean
uses_mpi_io (const char *program)
{
  g_autoptr (InfExecutable) executable
      = g_path_is_absolute (program) ? inf_executable_read_path (program) : NULL;

  return executable && executable->uses_mpi_io;
}

static gboolean
has_separate_folders_by_default (InfProgramKind kind, const char *program)
{
  /* Built-in tasks exchange messages rather than files, so they need no shared folder. */
  if (kind == INF_PROGRAM_BUILTIN)
    return TRUE;
  /* MPI-IO errors are not fatal by default, so a program that ignores them would report success
   * without its output. Such programs therefore always require the shared folder. */
  return g_strcmp0 (g_getenv ("INFINITY_SEPARATE_FOLDERS"), "1") == 0 && !uses_mpi_io (program);
}

static gboolean
complete_internet (InfJobSpec *spec, const InfBuiltin *builtin, GError **error)
{
  gboolean is_implied = !spec->has_internet && builtin && builtin->uses_internet;
  g_autofree char *names = inf_name_list_parse (is_implied ? INF_NAME_LIST_ALL : spec->internet ?: "", error);

  if (!names)
    return FALSE;
  spec->has_internet = *names != '\0';
  inf_set_string (&spec->internet, *names ? g_strdup (names) : NULL);
  return TRUE;
}

/* Derives omitted node and slot counts from the other values, as mpirun and srun do. */
static void
complete_nodes_and_slots (InfJobSpec *spec)
{
  if (spec->ranks == 0 && spec->commands->len == 0)
    spec->ranks = inf_job_spec_fit_listed_ranks (spec);

  guint ranks = spec->ranks > 0 ? inf_job_spec_count_ranks (spec) : 0;
  guint n_named = g_strv_length (spec->hosts);

  if (!spec->has_slots)
    spec->slots = ranks > 0 || spec->all_slots ? 0 : MAX (spec->cpus_per_rank, 1);
  if (spec->has_nodes && (spec->nodes > 0 || ranks == 0))
    return;
  spec->nodes = ranks > 0 ? 0 : 1;
  /* A job with GPUs gets one of the hosts that it names. */
  if (spec->gpus > 0 && spec->slots == 0)
    spec->nodes = 1;
  else if (n_named > 0 && spec->gpus == 0)
    spec->nodes = spec->slots > 0 || spec->all_slots ? n_named : MIN (n_named, ranks);
  else if (ranks > 0 && spec->slots > 0)
    spec->nodes = (ranks - 1) / MAX (inf_job_spec_fit_ranks (spec, spec->slots), 1) + 1;
}

/* Returns whether an argument is @name or a path below it, either alone or after a prefix such
 * as "--option=" or "-o". */
static gboolean
has_argument_for (char **args, const char *name)
{
  for (; *args; args++)
    {
      const char *value = *args;

      if (g_str_has_prefix (value, "--") && strchr (value, '='))
        value = strchr (value, '=') + 1;
      else if (value[0] == '-' && value[1])
        value += 2;
      if (*value
          && inf_job_pattern_matches (name, value + (g_str_has_prefix (value, "./") ? 2 : 0)))
        return TRUE;
    }
  return FALSE;
}

static gboolean
is_input_used (const InfJobSpec *spec, const InfJobInput *input)
{
  for (guint i = 0; i <= spec->commands->len; i++)
    if (has_argument_for (inf_job_spec_get_args (spec, i), input->name))
      return TRUE;
  return inf_job_spec_is_checkpoint_file (spec, input->name);
}

/* Passes each input of a built-in task to the task as its input file argument, or rejects the
 * input. A task reads only the files that its arguments name, so any other input would be
 * ignored silently. */
static gboolean
connect_builtin_inputs (InfJobSpec *spec, const InfBuiltin *builtin, GError **error)
{
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      InfBuiltinSource source = inf_builtin_find_source (builtin, spec->args, NULL);
      gboolean is_top = g_str_equal (input->name, INF_JOB_INPUT_TOP);

      /* If a folder's contents are placed in the working directory, the argument may name any
       * file in it. */
      if (is_top ? source == INF_BUILTIN_SOURCE_FILE
                 : is_input_used (spec, input)
                       || inf_builtin_names_file (builtin, spec->args, input->name))
        continue;
      if (is_top || source != INF_BUILTIN_SOURCE_MISSING)
        return inf_error_set (
            error, INF_ERROR_INVALID,
            "%s would not read input '%s'; remove it, or pass it as the task's input file",
            spec->program, input->name);
      inf_set_strv (&spec->args, inf_builtin_add_input (builtin, spec->args, input->name));
    }
  return TRUE;
}

/* Converts each of @paths to a job path. */
static void
convert_paths (const InfJobSpec *spec, char **paths)
{
  for (; *paths; paths++)
    inf_set_string (paths, inf_job_spec_to_job_path (spec, *paths));
}

/* Without its markers, a workflow tool would trust the half-written files in a checkpoint. */
static void
add_checkpoint_markers (InfJobSpec *spec)
{
  g_autoptr (GStrvBuilder) patterns = g_strv_builder_new ();

  g_strv_builder_addv (patterns, (const char **)spec->checkpoint_files);
  for (const char *const *folder = inf_tools_get (INF_TOOL_INCOMPLETE_MARKERS); *folder; folder++)
    {
      g_autofree char *path
          = g_build_filename (inf_job_spec_get_start_folder (spec), *folder, NULL);

      if (!inf_job_spec_is_checkpoint_file (spec, path))
        g_strv_builder_add (patterns, path);
    }
  inf_set_strv (&spec->checkpoint_files, g_strv_builder_end (patterns));
}

/**
 * inf_job_spec_complete:
 * @spec: a client's untrusted spec, within the limits of its table
 * @builtins: (nullable): the built-in tasks
 * @error: #INF_ERROR_INVALID for an unknown task or an input that a task would not read; otherwise
 *   as for inf_job_spec_validate()
 *
 * Fills in what the client left out, and validates the result.
 */
gboolean
inf_job_spec_complete (InfJobSpec *spec, const InfBuiltinCatalog *builtins, GError **error)
{
  const InfBuiltin *builtin = builtins ? inf_builtin_catalog_find (builtins, spec->program) : NULL;

  if (spec->needs_stdin)
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "cannot repeat a job that read standard input, which is not stored" INF_HINT
        "use 'infinity run'");
  if (spec->activate)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "Activate cannot be combined with a built-in task, an image or the "
                          "hosts' software");
  if (!spec->has_kind)
    spec->kind = detect_kind (spec, builtin != NULL);
  if (spec->kind != INF_PROGRAM_BUILTIN)
    builtin = NULL;
  else if (!builtin)
    return refuse_builtin (spec->program, builtins, error);
  spec->is_script |= spec->is_workflow;
  spec->requeue |= spec->is_workflow;
  if (!spec->has_separate_folders && !spec->is_workflow)
    spec->separate_folders = has_separate_folders_by_default (spec->kind, spec->program);
  complete_nodes_and_slots (spec);
  inf_array_complete_args (spec);
  /* An array repeats its lost tasks anyway. */
  spec->requeue &= !inf_job_spec_is_array (spec);
  if (spec->no_wait)
    spec->wait_for_hosts = FALSE;
  if (!spec->checkpoint_files[0] && builtin && builtin->checkpoint_files)
    inf_set_strv (&spec->checkpoint_files, g_strsplit (builtin->checkpoint_files, ";", 1));
  if (!spec->has_retries && (!spec->is_attached || inf_job_spec_resumes (spec))
      && !(builtin && inf_builtin_has_side_effects (builtin, spec->args)))
    spec->retries = INF_JOB_SPEC_DEFAULT_RETRIES;
  if (!spec->has_time_limit)
    inf_job_spec_set_time_limit (spec, inf_job_spec_get_default_time_limit (spec));
  spec->has_kind = TRUE;
  spec->has_nodes = TRUE;
  spec->has_slots = TRUE;
  spec->has_retries = TRUE;
  spec->has_separate_folders = spec->separate_folders;
  if (!complete_internet (spec, builtin, error) || !inf_job_spec_check (spec, error)
      || (builtin && !connect_builtin_inputs (spec, builtin, error)))
    return FALSE;
  convert_paths (spec, spec->outputs);
  convert_paths (spec, spec->checkpoint_files);
  if (spec->is_workflow && spec->checkpoint_files[0])
    add_checkpoint_markers (spec);
  /* A job path can be longer than the path that it was made from. */
  return inf_job_spec_validate (spec, error);
}
