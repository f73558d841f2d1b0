#include "libinfinity/spec/inf-sbatch-directives.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-slurm-options.h"
#include "libinfinity/spec/inf-array-range.h"
#include "libinfinity/spec/inf-decimal-range.h"
#include "libinfinity/spec/inf-dependency.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-gpus.h"
#include "libinfinity/spec/inf-job-name.h"

#include <string.h>

/* Turns the options of an #SBATCH line into fields of a job spec. common/inf-slurm-options.c reads
 * them; this file adds only what is specific to a job, such as its limits. */

#define MAX_IGNORED 32

/* Adds @what to the notice about ignored directives. */
void
inf_script_request_ignore (InfScriptRequest *request, const char *what)
{
  if (request->ignored->len == MAX_IGNORED)
    return;
  if (!g_ptr_array_find_with_equal_func (request->ignored, what, g_str_equal, NULL))
    g_ptr_array_add (request->ignored, g_strdup (what));
}

static void
ignore_option (InfScriptRequest *request, const char *name)
{
  g_autofree char *option = g_strconcat ("--", name, NULL);

  inf_script_request_ignore (request, option);
}

/* Stores @count, unless it is 0 because @option was not given. */
static gboolean
apply_count (const char *option, guint count, guint max, guint *field, GError **error)
{
  if (count > max)
    return inf_error_set (error, INF_ERROR_INVALID, "%s: '%u' is not a whole number from 1 to %u",
                          option, count, max);
  if (count > 0)
    *field = count;
  return TRUE;
}

static gboolean
apply_counts (InfScriptRequest *request, const InfSlurmOptions *options, GError **error)
{
  InfJobSpec *wanted = request->wanted;

  if (options->min_nodes > 0)
    {
      wanted->has_nodes = TRUE;
      request->max_nodes = options->max_nodes;
    }
  if (options->is_exclusive != INF_SLURM_UNSET)
    request->is_exclusive = options->is_exclusive == INF_SLURM_YES;
  return apply_count ("--nodes", options->min_nodes, INF_JOB_SPEC_MAX_NODES, &wanted->nodes, error)
         && apply_count ("--ntasks", options->n_ranks, INF_JOB_SPEC_MAX_RANKS, &wanted->ranks,
                         error)
         && apply_count ("--ntasks-per-node", options->ranks_per_node, INF_JOB_SPEC_MAX_SLOTS,
                         &request->ranks_per_node, error)
         && apply_count ("--cpus-per-gpu", options->cpus_per_gpu, INF_JOB_SPEC_MAX_SLOTS,
                         &request->cpus_per_gpu, error)
         && apply_count ("--cpus-per-task", options->cpus_per_rank, INF_JOB_SPEC_MAX_SLOTS,
                         &wanted->cpus_per_rank, error);
}

static gboolean
apply_time_limit (InfScriptRequest *request, const InfSlurmOptions *options, GError **error)
{
  if (!options->has_time_limit || request->given->has_time_limit)
    return TRUE;
  g_autoptr (GVariant) limit_us = inf_job_spec_new_time_limit (options->limit_s, error);
  if (!limit_us)
    {
      g_prefix_error (error, "--time: ");
      return FALSE;
    }
  inf_job_spec_set_time_limit (request->wanted, g_variant_get_uint64 (limit_us));
  return TRUE;
}

static void
apply_gpus (InfScriptRequest *request, const InfSlurmOptions *options)
{
  if (options->memory_per_gpu_bytes > 0)
    request->memory_per_gpu_bytes = options->memory_per_gpu_bytes;
  if (options->partition)
    request->names_gpu_partition = inf_job_gpus_is_partition (options->partition);
  if (request->given->ignores_gpus && inf_slurm_gpus_are_requested (&options->gpus))
    ignore_option (request, options->gpus.option);
  else
    request->gpus = options->gpus;
}

static void
apply_mail (InfScriptRequest *request, const InfSlurmOptions *options)
{
  if (options->mail_type)
    {
      request->has_mail_type = TRUE;
      request->wanted->notifies = g_ascii_strcasecmp (options->mail_type, "NONE") != 0;
    }
  else if (options->mail_user && !request->has_mail_type)
    request->wanted->notifies = TRUE;
}

/* The name becomes that of a folder. */
static gboolean
apply_name (InfScriptRequest *request, const InfSlurmOptions *options, GError **error)
{
  if (!options->name || request->given->name)
    return TRUE;
  if (!inf_job_name_is_safe (options->name))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "--job-name: a name cannot contain '/', or start with '.' or '-'");
  inf_set_string (&request->wanted->name, g_strdup (options->name));
  return TRUE;
}

/* Returns: (transfer full) (nullable): @path relative to the working directory, if it is inside */
static char *
find_inside (const InfJobSpec *spec, const char *path)
{
  g_autofree char *absolute = g_canonicalize_filename (path, inf_job_spec_get_working_dir (spec));
  InfJobSpec without_project = *spec;

  without_project.project_dir = NULL;
  g_autofree char *job_path = inf_job_spec_to_job_path (&without_project, absolute);
  return inf_job_path_is_outside (job_path) ? NULL : g_steal_pointer (&job_path);
}

static gboolean
refuse_directory (const char *option, const char *path, GError **error)
{
  return inf_error_set (error, INF_ERROR_INVALID, "%s: '%s' is a directory; name a file", option,
                        path);
}

/* @pattern: (nullable): the value of @option, which must not obviously be a directory */
static gboolean
check_log (const InfJobSpec *spec, const char *option, const char *pattern, GError **error)
{
  if (!pattern)
    return TRUE;
  g_autofree char *inside = find_inside (spec, pattern);
  g_autofree char *name = g_path_get_basename (pattern);
  gboolean is_working_dir = g_strcmp0 (inside, ".") == 0;
  gboolean is_parent = !inside && strspn (name, "./") == strlen (name);
  if (is_working_dir || is_parent || g_str_has_suffix (pattern, "/"))
    return refuse_directory (option, pattern, error);
  return TRUE;
}

static void
set_if_given (char **field, const char *value)
{
  if (value)
    inf_set_string (field, g_strdup (value));
}

/* The paths stay as they were written until inf_sbatch_directives_place_paths(). */
static gboolean
apply_paths (InfScriptRequest *request, const InfSlurmOptions *options, GError **error)
{
  if (!check_log (request->given, "--output", options->output, error)
      || !check_log (request->given, "--error", options->error, error))
    return FALSE;
  set_if_given (&request->wanted->output_file, options->output);
  set_if_given (&request->wanted->error_file, options->error);
  set_if_given (&request->wanted->script_dir, options->dir);
  return TRUE;
}

/* As in Slurm, the user's --export replaces the script's. The client checks the names against the
 * user's environment, in inf_activation_pass_variables(). */
static gboolean
apply_export (InfScriptRequest *request, const InfSlurmOptions *options, GError **error)
{
  InfJobSpec *wanted = request->wanted;
  g_auto (GStrv) assignments = NULL;

  if (!options->exported || request->given->exported[0])
    return TRUE;
  char **names = inf_environment_parse_export (options->exported, &assignments, error);
  if (!names)
    {
      g_prefix_error (error, "--export: ");
      return FALSE;
    }
  inf_set_strv (&wanted->exported, names);
  for (char **entry = assignments; *entry; entry++)
    {
      g_auto (GStrv) pair = g_strsplit (*entry, "=", 2);

      wanted->env = g_environ_setenv (wanted->env, pair[0], pair[1], TRUE);
    }
  return TRUE;
}

static gboolean
apply_dependency (InfScriptRequest *request, const InfSlurmOptions *options, GError **error)
{
  if (!options->dependency)
    return TRUE;
  char **after = inf_dependency_parse (options->dependency, error);
  if (!after)
    {
      g_prefix_error (error, "--dependency: ");
      return FALSE;
    }
  inf_set_strv (&request->wanted->after, after);
  return TRUE;
}

/* Scripts often have a placeholder here, and get their range on the command line. */
static gboolean
apply_array (InfScriptRequest *request, const InfSlurmOptions *options, GError **error)
{
  g_auto (InfArrayRange) range = { 0 };

  if (!options->array || request->given->array)
    return TRUE;
  /* Slurm refuses them too, and the script would expect them in SLURM_ARRAY_TASK_ID. */
  if (inf_decimal_range_is_meant (options->array))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "--array: Slurm's indices are whole numbers from 0" INF_HINT
                          "write #INFINITY instead of #SBATCH, and read the number from $1");
  if (!inf_array_range_parse_or_all (&range, options->array, 1, error))
    {
      g_prefix_error (error, "--array: ");
      return FALSE;
    }
  inf_set_string (&request->wanted->array, g_strdup (options->array));
  return TRUE;
}

static void
apply_requeue (InfJobSpec *wanted, InfSlurmChoice requeues)
{
  if (requeues == INF_SLURM_UNSET)
    return;
  wanted->has_retries = TRUE;
  wanted->requeue = requeues == INF_SLURM_YES;
  if (!wanted->requeue)
    wanted->retries = 0;
  else if (wanted->retries == 0) /* This keeps the number from an "#INFINITY --retries" line. */
    wanted->retries = INF_JOB_SPEC_DEFAULT_RETRIES;
}

/* Applies the options that need no further check. */
static void
apply_others (InfJobSpec *wanted, const InfSlurmOptions *options)
{
  if (options->has_memory)
    {
      wanted->memory_bytes = options->is_memory_per_cpu ? 0 : options->memory_bytes;
      wanted->memory_per_slot_bytes = options->is_memory_per_cpu ? options->memory_bytes : 0;
    }
  if (options->node_list)
    inf_set_strv (&wanted->hosts, g_strsplit (options->node_list, ",", -1));
  if (options->excluded)
    {
      inf_set_strv (&wanted->excluded, g_strsplit (options->excluded, ",", -1));
      inf_set_strv (&wanted->cluster_nodes, g_strdupv (wanted->excluded));
    }
  /* As in Slurm, the variable applies to the script and to srun. */
  if (options->appends != INF_SLURM_UNSET)
    wanted->env = g_environ_setenv (wanted->env, "SLURM_OPEN_MODE",
                                    options->appends == INF_SLURM_YES ? "a" : "t", TRUE);
  set_if_given (&wanted->signal, options->signal_text);
  apply_requeue (wanted, options->requeues);
}

/* A script may have a placeholder for what its launcher passes to sbatch, as in "--array=1-N". */
static void
drop_overridden (InfSlurmOptions *options, const InfSlurmOptions *later)
{
  if (later->has_time_limit)
    options->has_time_limit = false;
  if (later->name)
    options->name = NULL;
  if (later->exported)
    options->exported = NULL;
  if (later->dependency)
    options->dependency = NULL;
  if (later->array)
    options->array = NULL;
}

static void
apply_to_call (InfSbatchCall *call, const InfSlurmOptions *options)
{
  call->waits |= options->waits;
  call->is_parsable |= options->is_parsable;
  call->is_quiet |= options->is_quiet;
}

/* Adds the @words of one #SBATCH line to @request. They override the earlier lines. */
gboolean
inf_sbatch_directive_read (InfScriptRequest *request, char **words, GError **error)
{
  InfSbatchCall *call = request->given->sbatch_call;
  InfSlurmReader reader = { .context = INF_SLURM_IN_JOB,
                            .is_sbatch = call && call->is_command,
                            .options.gpus = request->gpus };
  const InfSlurmOptions *options = &reader.options;

  if (!inf_slurm_read_directive (&reader, words))
    {
      g_autofree char *problem = g_utf8_make_valid (reader.problem, -1);

      return inf_error_set (error, INF_ERROR_INVALID, "%s", problem);
    }
  if (options->wrapped && words != call->words)
    return inf_error_set (error, INF_ERROR_INVALID, "--wrap is not supported as a directive");
  if (call)
    apply_to_call (call, options);
  drop_overridden (&reader.options, &request->later);
  for (guint i = 0; i < reader.n_ignored; i++)
    ignore_option (request, reader.ignored[i]);
  apply_others (request->wanted, options);
  apply_gpus (request, options);
  apply_mail (request, options);
  return apply_counts (request, options, error) && apply_time_limit (request, options, error)
         && apply_name (request, options, error) && apply_paths (request, options, error)
         && apply_export (request, options, error) && apply_dependency (request, options, error)
         && apply_array (request, options, error);
}

/* Makes the folder of --chdir relative to the working directory. infinityd asks about it as about
 * any path that the script names, and checks in inf-script-dir.c that the job gets it. */
static void
place_script_dir (InfJobSpec *spec)
{
  const char *working_dir = inf_job_spec_get_working_dir (spec);

  if (!spec->script_dir)
    return;
  /* The round trip removes the links through which the user's shell reaches the project. */
  g_autofree char *written = inf_job_spec_dup_script_dir (spec);
  g_autofree char *job_path = inf_job_spec_to_job_path (spec, written);
  g_autofree char *place = inf_job_path_to_absolute (inf_job_spec_get_project_dir (spec), job_path);
  g_autofree char *dir = g_canonicalize_filename (place, "/");
  g_autofree char *start = g_build_filename (working_dir, "script", NULL);
  if (g_str_equal (dir, working_dir))
    inf_set_string (&spec->script_dir, NULL);
  else
    inf_set_string (&spec->script_dir, inf_path_make_relative (start, dir));
}

/* Returns: (transfer full): @pattern, which starts in the script's folder if it is relative */
static char *
prepend_script_dir (const InfJobSpec *spec, const char *pattern)
{
  if (!spec->script_dir || g_path_is_absolute (pattern))
    return g_strdup (pattern);
  g_autoptr (GString) dir = g_string_new (spec->script_dir);
  g_string_replace (dir, "%", "%%", 0);
  return g_build_filename (dir->str, pattern, NULL);
}

static gboolean
is_project_folder (const InfJobSpec *spec, const char *path)
{
  g_autofree char *absolute = g_canonicalize_filename (path, inf_job_spec_get_working_dir (spec));

  return inf_path_is_within (absolute, inf_job_spec_get_project_dir (spec))
         && g_file_test (absolute, G_FILE_TEST_IS_DIR);
}

/* Returns: (transfer full): @pattern with the values of "%u" and "%x" in its folders, so that these
 *   can be compared with the job's */
static char *
expand_folders (const InfJobSpec *spec, const char *pattern)
{
  g_autofree char *script = g_path_get_basename (spec->program);
  GString *expanded = g_string_new (NULL);
  const char *at = pattern;

  for (; strchr (at, '/'); at++)
    {
      if (*at != '%')
        {
          g_string_append_c (expanded, *at);
          continue;
        }
      at++;
      const char *value = *at == 'u'   ? g_get_user_name ()
                          : *at == 'x' ? spec->name ?: script
                                       : NULL;
      if (value && !strchr (value, '%'))
        g_string_append (expanded, value);
      else
        g_string_append_printf (expanded, "%%%c", *at);
    }
  g_string_append (expanded, at);
  return g_string_free (expanded, FALSE);
}

/* A log outside the working directory gets its absolute path; see inf_script_logs_place(). */
static gboolean
place_log (const InfJobSpec *spec, const char *option, char **pattern, GError **error)
{
  if (!*pattern)
    return TRUE;
  g_autofree char *expanded = expand_folders (spec, *pattern);
  g_autofree char *path = prepend_script_dir (spec, expanded);
  if (!check_log (spec, option, path, error))
    return FALSE;
  if (is_project_folder (spec, path))
    return refuse_directory (option, path, error);
  char *placed = find_inside (spec, path);
  if (!placed)
    placed = g_canonicalize_filename (path, inf_job_spec_get_working_dir (spec));
  inf_set_string (pattern, placed);
  return TRUE;
}

/**
 * inf_sbatch_directives_place_paths:
 * @spec: has its project, and the values of --chdir, --output and --error as they were written
 * @error: %INF_ERROR_INVALID
 *
 * Makes those three paths relative to the working directory. As in Slurm, relative logs start in
 * the folder of --chdir.
 */
gboolean
inf_sbatch_directives_place_paths (InfJobSpec *spec, GError **error)
{
  place_script_dir (spec);
  /* The default log moves too. A workflow has none. */
  if (spec->script_dir && !spec->output_file && !spec->is_workflow)
    spec->output_file
        = g_strdup (inf_job_spec_is_array (spec) ? "slurm-%A_%a.out" : "slurm-%j.out");
  return place_log (spec, "--output", &spec->output_file, error)
         && place_log (spec, "--error", &spec->error_file, error);
}
