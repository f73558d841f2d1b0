#include "cli/job/inf-submit-options.h"

#include "cli/inf-argv.h"
#include "cli/inf-terminal.h"
#include "cli/job/inf-cluster-options.h"
#include "cli/job/inf-local-path.h"
#include "cli/job/inf-software-request.h"
#include "common/inf-quantity.h"
#include "common/inf-slurm-options.h"
#include "common/inf-text-file.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-host-slots.h"
#include "libinfinity/spec/inf-job-gpus.h"

#include <string.h>
#include <sys/stat.h>

/* Applies the options of `run` and `submit` to a job spec. Most of them come from the spec's table,
 * and need no code here. */

InfJobOptions inf_job_options = { .fields = { &inf_job_spec_type } };

const GOptionEntry inf_job_option_entries[] = {
  { "hostfile", 0, 0, G_OPTION_ARG_FILENAME, &inf_job_options.hostfile,
    "Read the hosts from FILE, with one 'NAME slots=N' per line (default: any host)", "FILE" },
  { "time", 't', 0, G_OPTION_ARG_STRING, &inf_job_options.slurm_time,
    "Set the time limit as in Slurm: minutes, HH:MM:SS or DAYS-HH:MM:SS (default: 60)", "TIME" },
  { "mem", 0, 0, G_OPTION_ARG_STRING, &inf_job_options.slurm_memory,
    "Set the memory per host as in Slurm: MiB, or a size with a unit (default: see --memory)",
    "SIZE" },
  { "export", 0, 0, G_OPTION_ARG_FILENAME, &inf_job_options.export_list,
    "Choose your variables as in Slurm: ALL, NONE, or NAME[=VALUE],… (default: ALL)", "LIST" },
  { "requeue", 0, 0, G_OPTION_ARG_NONE, &inf_job_options.requeues,
    "Retry with all files that the stopped attempt left", NULL },
  { "no-requeue", 0, 0, G_OPTION_ARG_NONE, &inf_job_options.never_requeues,
    "Don't retry after a host or network failure", NULL },
  { "output", 'o', 0, G_OPTION_ARG_STRING, &inf_job_options.output_file,
    "Write a job script's output to FILE, as in Slurm (default: slurm-%j.out)", "FILE" },
  { "error", 'e', 0, G_OPTION_ARG_STRING, &inf_job_options.error_file,
    "Write a job script's standard error to FILE (default: its output file)", "FILE" },
  { "chdir", 'D', 0, G_OPTION_ARG_STRING, &inf_job_options.script_dir,
    "Start a job script in this folder of the project (default: the current one)", "DIR" },
  { "signal", 0, 0, G_OPTION_ARG_STRING, &inf_job_options.signal,
    "Signal a job script before its time limit, as in B:USR1@60 (default: none)", "SIGNAL" },
  { "gpus", 'G', 0, G_OPTION_ARG_STRING_ARRAY, &inf_job_options.gpus,
    "Use N NVIDIA cards of one host (experimental), or 0 to run a GPU script on processors "
    "(default: as its script requests)",
    "[TYPE:]N" },
  { "partition", 'p', 0, G_OPTION_ARG_FILENAME, &inf_job_options.partition,
    "Accept Slurm's partition and ignore it (default: none)", "NAME" },
  { "mca", 0, 0, G_OPTION_ARG_STRING_ARRAY, &inf_job_options.mca,
    "Set an Open MPI parameter in all ranks; may be repeated (default: none)", INF_OPTION_PAIR },
  { "dry-run", 0, 0, G_OPTION_ARG_NONE, &inf_job_options.is_dry_run,
    "List the software, variables and inputs that would be sent, and run nothing", NULL },
  G_OPTION_ENTRY_NULL,
};

static gboolean
has_entry (const GOptionEntry *entry, const char *name)
{
  while (entry->long_name && !g_str_equal (entry->long_name, name))
    entry++;
  return entry->long_name != NULL;
}

/* Returns: whether @word, such as "--nodes", is an option that describes a job. Most single letters
 *   don't count, because a task can have short options that its description doesn't list. */
gboolean
inf_job_options_has (const char *word)
{
  static const char *const others[]
      = { "--wait", "-n", "-np", "--ntasks", "-N", "-host", "-x", NULL };

  return g_strv_contains (others, word)
         || (g_str_has_prefix (word, "--")
             && (has_entry (inf_record_options_get_entries (&inf_job_options.fields), word + 2)
                 || has_entry (inf_job_option_entries, word + 2)));
}

static gboolean
is_given (const InfJobOptions *options, const char *option)
{
  return inf_record_options_get (&options->fields, option) != NULL;
}

static gboolean
check_exclusive (const InfJobOptions *options, const char *option, const char *other,
                 gboolean has_other, GError **error)
{
  if (!has_other || !is_given (options, option))
    return TRUE;
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED, "use either --%s or --%s", option,
               other);
  return FALSE;
}

/* Sets the fields whose options were given, with absolute paths. */
static gboolean
apply_fields (const InfJobOptions *options, InfJobSpec *spec, GError **error)
{
  g_autoptr (GVariant) given = inf_record_options_parse (&options->fields, error);

  for (gsize i = 0; given && i < g_variant_n_children (given); i++)
    {
      g_autoptr (GVariant) value = NULL;
      const char *name;

      g_variant_get_child (given, i, "{&sv}", &name, &value);
      const InfField *field = inf_record_find_field (&inf_job_spec_type, name);
      if (field->flags & INF_FIELD_PATH && field->type == &inf_field_string)
        {
          g_autofree char *path = inf_local_path_make_absolute (g_variant_get_string (value, NULL));

          if (!inf_local_path_check_encoding (path, error))
            return FALSE;
          g_variant_unref (value);
          value = g_variant_ref_sink (g_variant_new_string (path));
        }
      if (!inf_field_set (field, spec, value, error))
        return FALSE;
    }
  return given != NULL;
}

static gboolean
apply_limits (const InfJobOptions *options, InfJobSpec *spec, GError **error)
{
  char **limits = inf_record_options_get (&options->fields, "time-limit");
  const char *limit = limits ? limits[0] : NULL;
  guint64 seconds;

  /* Slurm users expect minutes. */
  if (limit && !limit[strspn (limit, G_CSET_DIGITS)])
    inf_terminal_message ("--time-limit %s means seconds; write %ss, or %sm for minutes.", limit,
                          limit, limit);
  if (options->slurm_time)
    {
      g_autoptr (GVariant) limit_us
          = inf_quantity_parse_slurm_time (options->slurm_time, &seconds, error)
                ? inf_job_spec_new_time_limit (seconds, error)
                : NULL;

      if (!limit_us)
        return FALSE;
      inf_job_spec_set_time_limit (spec, g_variant_get_uint64 (limit_us));
    }
  return !options->slurm_memory
         || inf_quantity_parse_slurm_memory (options->slurm_memory, &spec->memory_bytes, error);
}

/* @values: (nullable): those of --gpus, and of the options that mean the same */
static gboolean
apply_gpus (char **values, InfJobSpec *spec, GError **error)
{
  /* "--gpus 0" overrides the other requests on the command line, as it does those of a script. */
  if (values && g_strv_contains ((const char *const *)values, "0"))
    return inf_job_gpus_parse (spec, "0", error);
  for (guint i = 0; values && values[i]; i++)
    {
      guint earlier_count = spec->gpus;
      g_autofree char *earlier_type = g_strdup (spec->gpu_type);

      if (!inf_job_gpus_parse (spec, values[i], error))
        return FALSE;
      if (i > 0 && (spec->gpus != earlier_count || g_strcmp0 (spec->gpu_type, earlier_type) != 0))
        return inf_argv_refuse_second_value ("gpus", values[i - 1], values[i], error);
    }
  return TRUE;
}

/* The paths stay as they were written, until inf_job_script_apply() has read the script. */
static gboolean
apply_script_options (const InfJobOptions *options, InfJobSpec *spec, GError **error)
{
  InfSlurmSignal signal;

  if (options->signal && !inf_slurm_parse_signal (options->signal, &signal))
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "invalid signal '%s': " INF_SLURM_SIGNAL_ADVICE, options->signal);
      return FALSE;
    }
  if (options->signal)
    inf_set_string (&spec->signal, g_strdup (options->signal));
  if (options->error_file)
    inf_set_string (&spec->error_file, g_strdup (options->error_file));
  if (options->script_dir)
    inf_set_string (&spec->script_dir, g_strdup (options->script_dir));
  if (options->output_file)
    inf_set_string (&spec->output_file, g_strdup (options->output_file));
  return TRUE;
}

static gboolean
refuse_without_script (const char *option, const char *advice, GError **error)
{
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED, "%s needs a job script; %s", option,
               advice);
  return FALSE;
}

/* Returns whether the log of @spec, which the user wrote as @written, would replace a file that is
 * probably not an earlier log. */
static gboolean
overwrites_data (const InfJobSpec *spec, const char *written)
{
  static const char *const log_suffixes[] = { ".out", ".log", ".err", ".txt", NULL };
  const char *suffix = strrchr (written, '.');
  struct stat info;

  if (strchr (written, '%') || (suffix && g_strv_contains (log_suffixes, suffix)))
    return FALSE;
  /* Only the folder of --chdir can have brought these into the pattern. */
  g_autoptr (GString) name = g_string_new (spec->output_file);
  g_string_replace (name, "%%", "%", 0);
  g_autofree char *path = g_canonicalize_filename (name->str, inf_job_spec_get_working_dir (spec));
  return stat (path, &info) == 0 && S_ISREG (info.st_mode) && info.st_size > 0;
}

static gboolean
check_output (const InfJobSpec *spec, const char *written, GError **error)
{
  if (!spec->is_script)
    return refuse_without_script (
        "--output", "to make a script one, add a line such as '#SBATCH --ntasks=1'", error);
  if (!overwrites_data (spec, written))
    return TRUE;
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
               "--output would overwrite an existing file with the script's log; "
               "remove '%s', or choose another name",
               written);
  return FALSE;
}

/* Checks the options for job scripts, once it is known whether @spec has one. */
gboolean
inf_job_options_check_script (const InfJobOptions *options, const InfJobSpec *spec, GError **error)
{
  if (options->output_file && !check_output (spec, options->output_file, error))
    return FALSE;
  if (spec->is_script)
    return TRUE;
  if (options->error_file)
    return refuse_without_script (
        "--error", "redirect the output of 'infinity run', or read it with 'infinity job log'",
        error);
  if (options->script_dir)
    return refuse_without_script (
        "--chdir", "a program starts in the current directory, so change to the folder first",
        error);
  if (options->signal)
    return refuse_without_script ("--signal",
                                  "a program gets SIGTERM shortly before its time limit", error);
  return TRUE;
}

/* Returns NAME=VALUE for an argument of --env. A name alone takes its value from this process. */
static char *
complete_variable (const char *written, GError **error)
{
  if (strchr (written, '='))
    return g_strdup (written);

  const char *value = g_getenv (written);
  if (!value)
    g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                 "the environment variable %s is not set; write '--env %s=VALUE', or use "
                 "--exclude to avoid a host",
                 written, written);
  else if (!g_utf8_validate (value, -1, NULL))
    g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                 "the value of the environment variable %s is not valid UTF-8", written);
  else
    return g_strconcat (written, "=", value, NULL);
  return NULL;
}

static void
unmark_script_variable (InfJobSpec *spec, const char *name)
{
  g_autoptr (GStrvBuilder) others = g_strv_builder_new ();

  for (char **other = spec->script_variables; *other; other++)
    if (!g_str_equal (*other, name))
      g_strv_builder_add (others, *other);
  inf_set_strv (&spec->script_variables, g_strv_builder_end (others));
}

/* Each of @settings replaces the variable of the same name in @spec. */
static gboolean
set_variables (InfJobSpec *spec, char **settings, char *(*parse) (const char *, GError **),
               GError **error)
{
  for (; settings && *settings; settings++)
    {
      g_autofree char *entry = parse (*settings, error);

      if (!entry)
        return FALSE;
      g_autofree char *name = g_strndup (entry, strcspn (entry, "="));
      spec->env = g_environ_setenv (g_environ_unsetenv (spec->env, name), name,
                                    entry + strlen (name) + 1, TRUE);
      unmark_script_variable (spec, name);
    }
  return TRUE;
}

/* Unlike a script, the user may name any variable. As in Slurm, an unset one is left out. */
static gboolean
apply_export (const char *list, InfJobSpec *spec, GError **error)
{
  g_auto (GStrv) assignments = NULL;
  char **names = inf_environment_parse_export (list, &assignments, error);

  if (!names)
    {
      g_prefix_error (error, "--export: ");
      return FALSE;
    }
  inf_set_strv (&spec->exported, names);
  /* infinityd removes the directories that the job cannot see from search paths. */
  for (; *names; names++)
    if (g_getenv (*names)
        && !(inf_activation_is_used (spec) && inf_activation_is_known_variable (*names))
        && !set_variables (spec, (char *[]){ *names, NULL }, complete_variable, error))
      return FALSE;
  return set_variables (spec, assignments, complete_variable, error);
}

/* Reads mpirun's --host and --hostfile. */

#define MAX_HOSTFILE_MIB 1
#define HOSTFILE_COUNT "\\s*=\\s*([1-9]\\d{0,3})"
#define HOSTFILE_LINE                                                                              \
  "^([^\\s=]+)(?:\\s+slots" HOSTFILE_COUNT "|\\s+max[_-]slots" HOSTFILE_COUNT ")*+$"

/**
 * host_list_read_file:
 * @path: a file with lines of "NAME", "NAME:SLOTS" or "NAME slots=SLOTS"; # starts a comment
 * @error: as for inf_text_file_read(), or %G_OPTION_ERROR_BAD_VALUE with the line's number
 *
 * Returns: (transfer full) (nullable): NAME or NAME:SLOTS for each line; at least one
 */
static char **
host_list_read_file (const char *path, GError **error)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  g_autofree char *text = inf_text_file_read (path, MAX_HOSTFILE_MIB, error);
  g_autoptr (GRegex) regex = g_regex_new (HOSTFILE_LINE, 0, 0, NULL);

  if (!text)
    return NULL;
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);
  for (guint i = 0; lines[i]; i++)
    {
      char *line = lines[i];

      line[strcspn (line, "#")] = '\0';
      if (!*g_strstrip (line))
        continue;
      g_autoptr (GMatchInfo) match = NULL;
      if (!g_regex_match (regex, line, 0, &match))
        {
          g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                       "%s, line %u: expected 'NAME' or 'NAME slots=N'", path, i + 1);
          return NULL;
        }
      g_auto (GStrv) parts = g_match_info_fetch_all (match);
      const char *slots = parts[2] && !*parts[2] ? parts[3] : parts[2];
      g_autofree char *entry = g_strconcat (parts[1], slots ? ":" : NULL, slots, NULL);
      g_strv_builder_add (builder, entry);
    }

  g_auto (GStrv) entries = g_strv_builder_end (builder);
  if (entries[0])
    return g_steal_pointer (&entries);
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE, "hostfile '%s' lists no hosts",
               path);
  return NULL;
}

/**
 * host_list_resolve:
 * @entries: (array zero-terminated=1): NAME or NAME:SLOTS; a name may be repeated
 * @n_nodes: how many of the hosts to use; 0 for as many as @n_ranks need
 * @n_ranks: the number of ranks; 0 for one rank per slot
 * @error: %G_OPTION_ERROR_BAD_VALUE
 *
 * If all names are distinct and have no slot count, infinityd chooses the slots. Otherwise the list
 * is read as by mpirun: a bare name is one slot, repeated names add up, and ranks fill the hosts in
 * order. Hosts that get no rank are left out, so that they aren't paid.
 *
 * Returns: (transfer full) (nullable): the value for "hosts" in the job specification
 */
static char **
host_list_resolve (char **entries, guint n_nodes, guint n_ranks, GError **error)
{
  g_autoptr (GPtrArray) names = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GHashTable) indices = g_hash_table_new (g_str_hash, g_str_equal);
  g_autofree guint *counts = g_new0 (guint, g_strv_length (entries) + 1);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  gboolean has_counts = FALSE;

  for (char **entry = entries; *entry; entry++)
    {
      guint slots;
      g_autofree char *name = inf_host_slots_parse (*entry, &slots);

      if (!*name || (slots == 0 && strchr (name, ':')))
        {
          g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                       "invalid host '%s': write NAME or NAME:SLOTS", *entry);
          return NULL;
        }
      guint index = GPOINTER_TO_UINT (g_hash_table_lookup (indices, name));
      if (!g_hash_table_contains (indices, name))
        {
          index = names->len;
          g_hash_table_insert (indices, name, GUINT_TO_POINTER (index));
          g_ptr_array_add (names, g_steal_pointer (&name));
        }
      has_counts |= slots > 0 || counts[index] > 0;
      counts[index] += MAX (slots, 1);
    }
  if (!has_counts)
    return g_strdupv (entries);
  for (guint i = 0, n_slots = 0; i < names->len; n_slots += counts[i++])
    {
      if (n_nodes > 0 ? i == n_nodes : n_ranks > 0 && n_slots >= n_ranks)
        break;
      g_autofree char *entry = g_strdup_printf ("%s:%u", (char *)names->pdata[i], counts[i]);
      g_strv_builder_add (builder, entry);
    }
  return g_strv_builder_end (builder);
}

static gboolean
apply_hosts (const InfJobOptions *options, InfJobSpec *spec, GError **error)
{
  if (!is_given (options, "host") && !options->hostfile)
    return TRUE;

  g_auto (GStrv) entries = options->hostfile ? host_list_read_file (options->hostfile, error)
                                             : g_strdupv (spec->hosts);
  char **hosts = NULL;
  if (entries && !entries[0])
    g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE, "--host lists no hosts");
  else if (entries)
    hosts = host_list_resolve (entries, spec->nodes,
                               spec->ranks > 0 ? inf_job_spec_count_ranks (spec) : 0, error);
  if (hosts)
    inf_set_strv (&spec->hosts, hosts);
  return hosts != NULL;
}

/* An option that lists the tasks replaces the list in a job file. */
static void
clear_replaced_tasks (const InfJobOptions *options, InfJobSpec *spec)
{
  gboolean lists_tasks = is_given (options, "each") || is_given (options, "each-line")
                         || is_given (options, "each-row") || is_given (options, "sweep");

  if (!lists_tasks)
    return;
  g_clear_pointer (&spec->each, g_free);
  g_clear_pointer (&spec->each_line, g_free);
  g_clear_pointer (&spec->each_row, g_free);
  inf_set_strv (&spec->sweep, g_new0 (char *, 1));
}

static void
point_to_each_row (const InfJobSpec *spec)
{
  g_autofree char *path = g_ascii_strdown (spec->each_line ?: "", -1);

  if (g_str_has_suffix (path, ".csv") || g_str_has_suffix (path, ".tsv"))
    inf_terminal_message ("--each-line makes a task of every line, even of a header. To pass a "
                          "table's cells by name, use --each-row.");
}

/**
 * inf_job_options_apply:
 * @spec: has the job's programs, and the values from its job file, if any
 * @error: a #GOptionError, a #GFileError, or an #InfError for a value that exceeds a limit
 *
 * Applies all options but --input. An option replaces the value in @spec, except that --env
 * replaces only the variable of the same name, and --with adds to the list.
 */
gboolean
inf_job_options_apply (const InfJobOptions *options, InfJobSpec *spec, GError **error)
{
  g_autoptr (GStrvBuilder) with = g_strv_builder_new ();
  g_auto (GStrv) env = g_strdupv (spec->env);

  g_strv_builder_addv (with, (const char **)spec->with);
  clear_replaced_tasks (options, spec);
  if (!check_exclusive (options, "time-limit", "time", options->slurm_time != NULL, error)
      || !check_exclusive (options, "memory", "mem", options->slurm_memory != NULL, error)
      || !check_exclusive (options, "host", "hostfile", options->hostfile != NULL, error)
      || !apply_fields (options, spec, error))
    return FALSE;

  for (char **text = inf_record_options_get (&options->fields, "with"); text && *text; text++)
    {
      g_autofree char *item = inf_software_request_resolve_with (*text);

      g_strv_builder_add (with, item);
    }
  inf_set_strv (&spec->with, g_strv_builder_end (with));
  inf_set_strv (&spec->env, g_steal_pointer (&env));
  if (is_given (options, "retrieve"))
    spec->has_script_outputs = FALSE;
  if (is_given (options, "slots"))
    {
      spec->all_slots = spec->slots == 0;
      spec->has_slots = !spec->all_slots;
    }
  else if (is_given (options, "ranks"))
    spec->all_slots = FALSE;
  point_to_each_row (spec);
  spec->wait_for_hosts |= options->is_waiting;
  if (options->partition && !options->gpus && inf_job_gpus_is_partition (options->partition))
    inf_terminal_message (
        "Ignored --partition, which gives the job no GPU; request one with --gpus 1.");
  else if (options->partition)
    inf_terminal_message ("Ignored --partition, because the grid has one queue.");
  return apply_limits (options, spec, error) && apply_gpus (options->gpus, spec, error)
         && apply_script_options (options, spec, error)
         && (!options->export_list || apply_export (options->export_list, spec, error))
         && set_variables (spec, inf_record_options_get (&options->fields, "env"),
                           complete_variable, error)
         && set_variables (spec, options->mca, inf_cluster_parse_mca, error)
         && apply_hosts (options, spec, error);
}
