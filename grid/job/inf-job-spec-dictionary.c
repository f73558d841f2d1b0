#include "common/inf-activation.h"
#include "common/inf-error.h"
#include "common/inf-host-slots.h"
#include "common/inf-name-list.h"
#include "common/inf-task.h"
#include "grid/job/inf-executable.h"
#include "grid/job/inf-job-spec.h"

#include <string.h>

/* The D-Bus form of a spec. It is a dictionary, so that clients can omit keys and new keys can be
 * added. Only "program" is required.
 *
 *   program            s       a name or an absolute path
 *   kind               s       builtin, own or installed; default: own for a path, builtin for the
 *                              name of a task, installed for any other name
 *   args               as
 *   env                as      NAME=VALUE
 *   inputs             a(ss)   (path in the job, absolute local path)
 *   outputs            as      patterns
 *   name               s
 *   to                 s       an absolute directory for a copy of the outputs
 *   replace            b       whether that copy overwrites existing files
 *   ranks              u       processes of "program"; default: one per slot
 *   commands           a(usas) additional programs: (ranks, program, args)
 *   nodes, slots       u       default: 1, or as many as "ranks" and "hosts" need
 *   all-slots          b       every free slot of each host, instead of "slots" and "ranks"
 *   hosts              as      host names; or NAME:SLOTS for every host, without "slots"
 *   exclude            as      host names
 *   checkpoint-files   as      patterns; default: those of the built-in task
 *   put                as      KEY=OUTPUT
 *   memory-bytes       t
 *   time-limit-us      t
 *   max-price-ucredits t
 *   retries            u
 *   wait-for-hosts     b
 *   separate-folders   b       a folder for each host; default: true for built-in tasks and, if
 *                              INFINITY_SEPARATE_FOLDERS=1, for programs that don't use MPI-IO
 *   internet           s       the internet hosts to reach: "*", a list of names, or "" for none;
 *                              default: "*" for built-in tasks that need it
 *   working-dir        s       the job's absolute working directory
 *   home-dir           s       the job's absolute HOME
 *   cpus-per-rank      u       slots and threads for each rank
 *   no-software        b       use the hosts' software instead of sending the submitter's;
 *                              implied by an installed program without "image"
 *   with               as      package names and absolute paths to send as well
 *   image              s       the absolute path of a container image
 *   software-env       as      NAME=VALUE: PATH and the other variables that activate software
 *   needs-stdin        b       only in the spec of an existing job that read standard input; a
 *                              spec with this key cannot be submitted */
typedef struct
{
  const char *name;
  const char *type;
} Key;

/* The default number of retries for a job with checkpoint files. Such a job retries by default,
 * because only a retry can use its checkpoint. */
#define RETRIES_WITH_CHECKPOINT_FILES 3

static const Key keys[] = {
  { "program", "s" },        { "kind", "s" },
  { "args", "as" },          { "inputs", "a(ss)" },
  { "outputs", "as" },       { "name", "s" },
  { "nodes", "u" },          { "slots", "u" },
  { "memory-bytes", "t" },   { "time-limit-us", "t" },
  { "retries", "u" },        { "max-price-ucredits", "t" },
  { "wait-for-hosts", "b" }, { "to", "s" },
  { "internet", "s" },       { "env", "as" },
  { "replace", "b" },        { "ranks", "u" },
  { "commands", "a(usas)" }, { "hosts", "as" },
  { "exclude", "as" },       { "checkpoint-files", "as" },
  { "put", "as" },           { "separate-folders", "b" },
  { "all-slots", "b" },      { "working-dir", "s" },
  { "home-dir", "s" },       { "cpus-per-rank", "u" },
  { "no-software", "b" },    { "with", "as" },
  { "image", "s" },          { "software-env", "as" },
};

/**
 * inf_job_spec_get_key_name:
 *
 * Returns: (nullable): the dictionary key at @index, or %NULL after the last one
 */
const char *
inf_job_spec_get_key_name (guint index)
{
  return index < G_N_ELEMENTS (keys) ? keys[index].name : NULL;
}

/**
 * inf_job_spec_get_key_type:
 *
 * Returns: (nullable): the D-Bus type of the dictionary key @name, or %NULL if the key is unknown
 */
const char *
inf_job_spec_get_key_type (const char *name)
{
  for (guint i = 0; i < G_N_ELEMENTS (keys); i++)
    if (g_str_equal (keys[i].name, name))
      return keys[i].type;
  return NULL;
}

static gboolean
check_keys (GVariant *dictionary, GError **error)
{
  GVariantIter iter;
  const char *name;
  GVariant *value;

  if (g_variant_lookup (dictionary, "activate", "&s", NULL))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "Activate cannot be combined with a built-in task, an image or the "
                           "hosts' software");
      return FALSE;
    }
  g_variant_iter_init (&iter, dictionary);
  while (g_variant_iter_next (&iter, "{&sv}", &name, &value))
    {
      g_autoptr (GVariant) owned = value;
      const char *type = inf_job_spec_get_key_type (name);
      if (!type)
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "unknown job property '%s'", name);
          return FALSE;
        }
      if (!g_variant_is_of_type (owned, G_VARIANT_TYPE (type)))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "job property '%s' must have type %s, not %s", name, type,
                       g_variant_get_type_string (owned));
          return FALSE;
        }
    }
  return TRUE;
}

static gboolean
refuse_task (const char *program, const InfTaskCatalog *tasks, GError **error)
{
  g_autofree char *names = tasks ? inf_task_catalog_dup_names (tasks) : g_strdup ("");

  g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
               "unknown built-in task '%s'; available tasks: %s", program, *names ? names : "none");
  return FALSE;
}

static gboolean
find_kind (GVariant *dictionary, const char *program, const InfTaskCatalog *tasks,
           InfProgramKind *ret_kind, GError **error)
{
  const char *text;
  gboolean is_task = tasks && inf_task_catalog_find (tasks, program);

  if (g_variant_lookup (dictionary, "kind", "&s", &text))
    {
      if (!inf_program_kind_from_text (text, ret_kind))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "invalid program kind '%s': expected builtin, own or installed", text);
          return FALSE;
        }
      return *ret_kind != INF_PROGRAM_BUILTIN || is_task || refuse_task (program, tasks, error);
    }
  gboolean is_in_image = g_variant_lookup (dictionary, "image", "&s", &text) && *text
                         && inf_activation_is_image_path (program);
  if (strchr (program, '/') && !is_in_image)
    *ret_kind = INF_PROGRAM_OWN;
  else if (is_task)
    *ret_kind = INF_PROGRAM_BUILTIN;
  else
    *ret_kind = INF_PROGRAM_INSTALLED;
  return TRUE;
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

static void
read_inputs (InfJobSpec *spec, GVariant *dictionary)
{
  g_autoptr (GVariant) inputs
      = g_variant_lookup_value (dictionary, "inputs", G_VARIANT_TYPE ("a(ss)"));
  GVariantIter iter;
  const char *name, *path;

  if (!inputs)
    return;
  g_variant_iter_init (&iter, inputs);
  while (g_variant_iter_next (&iter, "(&s&s)", &name, &path))
    inf_job_spec_add_input (spec, name, path);
}

static gboolean
read_internet (InfJobSpec *spec, GVariant *dictionary, const InfTaskCatalog *tasks, GError **error)
{
  const char *text = "";

  if (!g_variant_lookup (dictionary, "internet", "&s", &text) && spec->kind == INF_PROGRAM_BUILTIN
      && tasks && inf_task_catalog_find (tasks, spec->program)->uses_internet)
    text = INF_NAME_LIST_ALL;
  g_autofree char *names = inf_name_list_parse (text, error);
  if (names && *names)
    spec->internet = g_steal_pointer (&names);
  return names || spec->internet;
}

/* Adds the rarely used options to @dict. They have the same form on D-Bus and in the job store. */
void
inf_job_spec_write_options (const InfJobSpec *spec, GVariantDict *dict)
{
  g_auto (GVariantBuilder) commands = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(usas)"));

  for (guint i = 0; i < spec->commands->len; i++)
    {
      const InfJobCommand *command = spec->commands->pdata[i];
      g_variant_builder_add (&commands, "(us^as)", command->ranks, command->program, command->args);
    }
  if (spec->commands->len > 0)
    g_variant_dict_insert (dict, "commands", "a(usas)", &commands);
  if (spec->replaces)
    g_variant_dict_insert (dict, "replace", "b", TRUE);
  if (spec->separate_folders)
    g_variant_dict_insert (dict, "separate-folders", "b", TRUE);
  if (spec->all_slots)
    g_variant_dict_insert (dict, "all-slots", "b", TRUE);
  if (spec->ranks > 0)
    g_variant_dict_insert (dict, "ranks", "u", spec->ranks);
  if (spec->hosts[0])
    g_variant_dict_insert (dict, "hosts", "^as", spec->hosts);
  if (spec->excluded[0])
    g_variant_dict_insert (dict, "exclude", "^as", spec->excluded);
  if (spec->checkpoint_files[0])
    g_variant_dict_insert (dict, "checkpoint-files", "^as", spec->checkpoint_files);
  if (spec->puts[0])
    g_variant_dict_insert (dict, "put", "^as", spec->puts);
  if (spec->working_dir)
    g_variant_dict_insert (dict, "working-dir", "s", spec->working_dir);
  if (spec->home_dir)
    g_variant_dict_insert (dict, "home-dir", "s", spec->home_dir);
  if (spec->cpus_per_rank > 0)
    g_variant_dict_insert (dict, "cpus-per-rank", "u", spec->cpus_per_rank);
  if (spec->no_software)
    g_variant_dict_insert (dict, "no-software", "b", TRUE);
  if (spec->with[0])
    g_variant_dict_insert (dict, "with", "^as", spec->with);
  if (spec->image)
    g_variant_dict_insert (dict, "image", "s", spec->image);
  if (spec->software_env[0])
    g_variant_dict_insert (dict, "software-env", "^as", spec->software_env);
}

/* Reads the options that inf_job_spec_write_options() writes. Does not validate them. */
void
inf_job_spec_read_options (InfJobSpec *spec, GVariant *dictionary)
{
  g_autoptr (GVariantIter) commands = NULL;
  InfJobCommand command;

  g_variant_lookup (dictionary, "commands", "a(usas)", &commands);
  while (
      commands
      && g_variant_iter_next (commands, "(us^as)", &command.ranks, &command.program, &command.args))
    g_ptr_array_add (spec->commands, g_memdup2 (&command, sizeof command));
  g_variant_lookup (dictionary, "replace", "b", &spec->replaces);
  g_variant_lookup (dictionary, "separate-folders", "b", &spec->separate_folders);
  g_variant_lookup (dictionary, "all-slots", "b", &spec->all_slots);
  g_variant_lookup (dictionary, "ranks", "u", &spec->ranks);
  g_variant_lookup (dictionary, "working-dir", "s", &spec->working_dir);
  g_variant_lookup (dictionary, "home-dir", "s", &spec->home_dir);
  g_variant_lookup (dictionary, "cpus-per-rank", "u", &spec->cpus_per_rank);
  g_variant_lookup (dictionary, "no-software", "b", &spec->no_software);
  g_variant_lookup (dictionary, "image", "s", &spec->image);
  inf_job_spec_read_strv (dictionary, "with", &spec->with);
  inf_job_spec_read_strv (dictionary, "software-env", &spec->software_env);
  inf_job_spec_read_strv (dictionary, "hosts", &spec->hosts);
  inf_job_spec_read_strv (dictionary, "exclude", &spec->excluded);
  inf_job_spec_read_strv (dictionary, "checkpoint-files", &spec->checkpoint_files);
  inf_job_spec_read_strv (dictionary, "put", &spec->puts);
}

/* Derives omitted node and slot counts from the other values, as mpirun and srun do. */
static void
read_nodes_and_slots (InfJobSpec *spec, GVariant *dictionary)
{
  if (spec->ranks == 0 && spec->commands->len == 0)
    spec->ranks = inf_job_spec_fit_listed_ranks (spec);

  guint ranks = spec->ranks > 0 ? inf_job_spec_count_ranks (spec) : 0;
  guint n_named = g_strv_length (spec->hosts);

  spec->nodes = ranks > 0 ? 0 : 1;
  spec->slots = ranks > 0 || spec->all_slots ? 0 : MAX (spec->cpus_per_rank, 1);
  g_variant_lookup (dictionary, "slots", "u", &spec->slots);
  if (g_variant_lookup (dictionary, "nodes", "u", &spec->nodes) && (spec->nodes > 0 || ranks == 0))
    return;
  if (n_named > 0)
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
  for (guint i = 0; i < spec->commands->len; i++)
    if (has_argument_for (((InfJobCommand *)spec->commands->pdata[i])->args, input->name))
      return TRUE;
  return has_argument_for (spec->args, input->name)
         || inf_job_spec_is_checkpoint_file (spec, input->name);
}

/* Passes each input of a built-in task to the task as its input file argument, or rejects the
 * input. A task reads only the files that its arguments name, so any other input would be
 * ignored silently. */
static gboolean
connect_task_inputs (InfJobSpec *spec, const InfTaskCatalog *tasks, GError **error)
{
  const InfTask *task = inf_task_catalog_find (tasks, spec->program);

  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      InfTaskSource source = inf_task_find_source (task, spec->args);
      gboolean is_top = g_str_equal (input->name, INF_JOB_INPUT_TOP);

      /* If a folder's contents are placed in the working directory, the argument may name any
       * file in it. */
      if (is_top ? source == INF_TASK_SOURCE_FILE : is_input_used (spec, input))
        continue;
      if (is_top || source != INF_TASK_SOURCE_MISSING)
        {
          g_set_error (
              error, INF_ERROR, INF_ERROR_INVALID,
              "%s would not read input '%s'; remove it, or pass it as the task's input file",
              spec->program, input->name);
          return FALSE;
        }
      g_auto (GStrv) old_args = spec->args;
      spec->args = inf_task_add_input (task, old_args, input->name);
    }
  return TRUE;
}

/* Converts each of @entries to a job path. With @has_key, they have the form KEY=PATH. */
static void
convert_paths (const InfJobSpec *spec, char **entries, gboolean has_key)
{
  for (; *entries; entries++)
    {
      const char *equals = has_key ? strchr (*entries, '=') : NULL;
      g_autofree char *old = *entries;
      int key_length = equals ? (int)(equals + 1 - old) : 0;
      g_autofree char *job_path = inf_job_spec_to_job_path (spec, old + key_length);

      *entries = g_strdup_printf ("%.*s%s", key_length, old, job_path);
    }
}

/**
 * inf_job_spec_from_dictionary:
 * @dictionary: untrusted, of type `a{sv}`; the keys are listed at the top of this file
 * @tasks: (nullable): the built-in tasks
 * @error: #INF_ERROR_INVALID for an unknown key, a value of the wrong type, or an input that a task
 *   would not read; otherwise as for inf_job_spec_validate()
 *
 * Returns: (transfer full) (nullable): a valid spec
 */
InfJobSpec *
inf_job_spec_from_dictionary (GVariant *dictionary, const InfTaskCatalog *tasks, GError **error)
{
  const char *program;
  InfProgramKind kind;

  if (g_variant_get_size (dictionary) > INF_JOB_SPEC_MAX_SIZE_BYTES)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "the job description is larger than %d bytes", INF_JOB_SPEC_MAX_SIZE_BYTES);
      return NULL;
    }
  if (g_variant_lookup (dictionary, "needs-stdin", "b", NULL))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "cannot repeat a job that read standard input, which is not stored; "
                           "use 'infinity run'");
      return NULL;
    }
  if (!check_keys (dictionary, error))
    return NULL;
  if (!g_variant_lookup (dictionary, "program", "&s", &program))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "no program specified");
      return NULL;
    }
  if (!find_kind (dictionary, program, tasks, &kind, error))
    return NULL;

  g_autoptr (InfJobSpec) spec = inf_job_spec_new (kind, program);
  inf_job_spec_read_strv (dictionary, "args", &spec->args);
  inf_job_spec_read_strv (dictionary, "env", &spec->env);
  inf_job_spec_read_strv (dictionary, "outputs", &spec->outputs);
  read_inputs (spec, dictionary);
  g_variant_lookup (dictionary, "name", "s", &spec->name);
  g_variant_lookup (dictionary, "to", "s", &spec->to);
  spec->separate_folders = has_separate_folders_by_default (kind, program);
  inf_job_spec_read_options (spec, dictionary);
  read_nodes_and_slots (spec, dictionary);
  g_variant_lookup (dictionary, "memory-bytes", "t", &spec->memory_bytes);
  g_variant_lookup (dictionary, "time-limit-us", "t", &spec->time_limit_us);
  g_variant_lookup (dictionary, "max-price-ucredits", "t", &spec->max_price_ucredits);
  if (!spec->checkpoint_files[0] && spec->kind == INF_PROGRAM_BUILTIN && tasks)
    {
      g_strfreev (spec->checkpoint_files);
      spec->checkpoint_files = g_strsplit (
          inf_task_catalog_find (tasks, spec->program)->checkpoint_files ?: "", ";", 1);
    }
  if (!g_variant_lookup (dictionary, "retries", "u", &spec->retries) && spec->checkpoint_files[0])
    spec->retries = RETRIES_WITH_CHECKPOINT_FILES;
  g_variant_lookup (dictionary, "wait-for-hosts", "b", &spec->wait_for_hosts);
  if (!read_internet (spec, dictionary, tasks, error) || !inf_job_spec_validate (spec, error)
      || (kind == INF_PROGRAM_BUILTIN && !connect_task_inputs (spec, tasks, error)))
    return NULL;
  convert_paths (spec, spec->outputs, FALSE);
  convert_paths (spec, spec->checkpoint_files, FALSE);
  convert_paths (spec, spec->puts, TRUE);
  /* A job path can be longer than the path that it was made from. */
  return inf_job_spec_validate (spec, error) ? g_steal_pointer (&spec) : NULL;
}

/**
 * inf_job_spec_to_dictionary:
 *
 * Returns: (transfer floating): a dictionary (`a{sv}`) with every key that applies
 */
GVariant *
inf_job_spec_to_dictionary (const InfJobSpec *spec)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  GVariantBuilder inputs;

  g_variant_builder_init (&inputs, G_VARIANT_TYPE ("a(ss)"));
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      g_variant_builder_add (&inputs, "(ss)", input->name, input->path ? input->path : "");
    }
  g_variant_dict_insert (&dict, "program", "s", spec->program);
  g_variant_dict_insert (&dict, "kind", "s", inf_program_kind_to_text (spec->kind));
  g_variant_dict_insert (&dict, "args", "^as", spec->args);
  g_variant_dict_insert (&dict, "env", "^as", spec->env);
  g_variant_dict_insert (&dict, "inputs", "a(ss)", &inputs);
  g_variant_dict_insert (&dict, "outputs", "^as", spec->outputs);
  if (spec->name)
    g_variant_dict_insert (&dict, "name", "s", spec->name);
  if (spec->to)
    g_variant_dict_insert (&dict, "to", "s", spec->to);
  inf_job_spec_write_options (spec, &dict);
  g_variant_dict_insert (&dict, "nodes", "u", spec->nodes);
  g_variant_dict_insert (&dict, "slots", "u", spec->slots);
  g_variant_dict_insert (&dict, "memory-bytes", "t", spec->memory_bytes);
  g_variant_dict_insert (&dict, "time-limit-us", "t", spec->time_limit_us);
  g_variant_dict_insert (&dict, "max-price-ucredits", "t", spec->max_price_ucredits);
  g_variant_dict_insert (&dict, "retries", "u", spec->retries);
  g_variant_dict_insert (&dict, "wait-for-hosts", "b", spec->wait_for_hosts);
  if (spec->internet)
    g_variant_dict_insert (&dict, "internet", "s", spec->internet);
  if (spec->needs_stdin)
    g_variant_dict_insert (&dict, "needs-stdin", "b", TRUE);
  return g_variant_dict_end (&dict);
}
