#include "common/inf-error.h"
#include "common/inf-host-slots.h"
#include "common/inf-name-list.h"
#include "common/inf-task-arguments.h"
#include "grid/job/inf-executable.h"
#include "grid/job/inf-job-spec.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* The form a spec has on D-Bus: a dictionary, so that a client names only what it cares about and
 * keys can be added. All keys but "program" may be left out.
 *
 *   program            s       a name, or an absolute path
 *   kind               s       builtin, own, installed; otherwise found from "program": a path is
 *                              one's own, a task's name is built in, any other name is installed
 *   args               as
 *   env                as      NAME=VALUE
 *   inputs             a(ss)   (name below /job, absolute path)
 *   outputs            as      patterns
 *   name               s
 *   to                 s       an absolute directory for a copy of the outputs
 *   replace            b       files that are there already, by those
 *   ranks              u       of "program"; otherwise one in each slot
 *   commands           a(usas) further programs: (ranks, program, args)
 *   nodes, slots       u       otherwise 1, or what "ranks" and "hosts" need
 *   hosts              as      names of hosts; or NAME:SLOTS for all of them, without "slots"
 *   exclude            as      names of hosts
 *   restart-files      as      patterns; otherwise a task's own
 *   put                as      KEY=OUTPUT
 *   memory-bytes       t
 *   time-limit-us      t
 *   max-price-ucredits t
 *   retries            u
 *   wait-for-hosts     b
 *   separate-folders   b       a /job for each host; otherwise true of tasks, and of the jobs of
 *                              a node with INFINITY_SEPARATE_FOLDERS=1 that don't use MPI-IO
 *   internet           s       whom on the internet it wants to reach: "*", or names; "": nobody;
 *                              otherwise "*" of tasks that are of no use without
 */
typedef struct
{
  const char *name;
  const char *type;
} Key;

/* Restart files are of no use without another attempt. */
#define RETRIES_WITH_RESTART_FILES 3

static const Key keys[] = {
  { "program", "s" },        { "kind", "s" },     { "args", "as" },
  { "inputs", "a(ss)" },     { "outputs", "as" }, { "name", "s" },
  { "nodes", "u" },          { "slots", "u" },    { "memory-bytes", "t" },
  { "time-limit-us", "t" },  { "retries", "u" },  { "max-price-ucredits", "t" },
  { "wait-for-hosts", "b" }, { "to", "s" },       { "internet", "s" },
  { "env", "as" },           { "replace", "b" },  { "ranks", "u" },
  { "commands", "a(usas)" }, { "hosts", "as" },   { "exclude", "as" },
  { "restart-files", "as" }, { "put", "as" },     { "separate-folders", "b" },
};

/**
 * inf_job_spec_get_key_type:
 * @name: a key of the dictionary
 *
 * Returns: (nullable): its value's D-Bus type; %NULL when no job has it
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

  g_variant_iter_init (&iter, dictionary);
  while (g_variant_iter_next (&iter, "{&sv}", &name, &value))
    {
      g_autoptr (GVariant) owned = value;
      const char *type = inf_job_spec_get_key_type (name);
      if (!type)
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "a job has no property “%s”", name);
          return FALSE;
        }
      if (!g_variant_is_of_type (owned, G_VARIANT_TYPE (type)))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "a job's property “%s” is of type %s, not %s", name, type,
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

  g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "there is no built-in task “%s”; there are: %s",
               program, *names ? names : "none");
  return FALSE;
}

static gboolean
find_kind (GVariant *dictionary, const char *program, const InfTaskCatalog *tasks,
           InfProgramKind *ret_kind, GError **error)
{
  const char *text;
  gboolean is_task = tasks && inf_task_catalog_has (tasks, program);

  if (g_variant_lookup (dictionary, "kind", "&s", &text))
    {
      if (!inf_program_kind_from_text (text, ret_kind))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "a program's kind is builtin, own or installed, not “%s”", text);
          return FALSE;
        }
      return *ret_kind != INF_PROGRAM_BUILTIN || is_task || refuse_task (program, tasks, error);
    }
  if (strchr (program, '/'))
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
  int fd = g_path_is_absolute (program) ? open (program, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;

  if (fd < 0)
    return FALSE;
  g_autoptr (InfExecutable) executable = inf_executable_read (fd);
  close (fd);
  return executable && executable->uses_mpi_io;
}

static gboolean
has_separate_folders_by_default (InfProgramKind kind, const char *program)
{
  /* Tasks exchange messages, not files, so any host will do for them. */
  if (kind == INF_PROGRAM_BUILTIN)
    return TRUE;
  /* MPI-IO errors are not fatal by default, so a program that ignores them would report success
   * without its output. It is better refused for lack of a shared folder. */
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
read_internet (InfJobSpec *spec, GVariant *dictionary, const InfTaskCatalog *tasks,
               GError **error)
{
  const char *text = "";

  if (!g_variant_lookup (dictionary, "internet", "&s", &text) && spec->kind == INF_PROGRAM_BUILTIN
      && tasks && inf_task_catalog_uses_internet (tasks, spec->program))
    text = INF_NAME_LIST_ALL;
  g_autofree char *names = inf_name_list_parse (text, error);
  if (names && *names)
    spec->internet = g_steal_pointer (&names);
  return names || spec->internet;
}

/* Adds what few jobs have, and is stored as it is sent, to @dict. */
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
  if (spec->ranks > 0)
    g_variant_dict_insert (dict, "ranks", "u", spec->ranks);
  if (spec->hosts[0])
    g_variant_dict_insert (dict, "hosts", "^as", spec->hosts);
  if (spec->excluded[0])
    g_variant_dict_insert (dict, "exclude", "^as", spec->excluded);
  if (spec->restart_files[0])
    g_variant_dict_insert (dict, "restart-files", "^as", spec->restart_files);
  if (spec->puts[0])
    g_variant_dict_insert (dict, "put", "^as", spec->puts);
}

/* Takes what inf_job_spec_write_options() writes out of @dictionary, unchecked. */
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
  g_variant_lookup (dictionary, "ranks", "u", &spec->ranks);
  inf_job_spec_read_strv (dictionary, "hosts", &spec->hosts);
  inf_job_spec_read_strv (dictionary, "exclude", &spec->excluded);
  inf_job_spec_read_strv (dictionary, "restart-files", &spec->restart_files);
  inf_job_spec_read_strv (dictionary, "put", &spec->puts);
}

/* What is left out follows from the rest, as it does for mpirun and srun. */
static void
read_nodes_and_slots (InfJobSpec *spec, GVariant *dictionary)
{
  if (spec->ranks == 0 && spec->commands->len == 0)
    spec->ranks = inf_host_slots_count ((const char *const *)spec->hosts);

  guint ranks = spec->ranks > 0 ? inf_job_spec_count_ranks (spec) : 0;
  guint n_named = g_strv_length (spec->hosts);

  spec->nodes = spec->slots = ranks > 0 ? 0 : 1;
  g_variant_lookup (dictionary, "slots", "u", &spec->slots);
  if (g_variant_lookup (dictionary, "nodes", "u", &spec->nodes) && (spec->nodes > 0 || ranks == 0))
    return;
  if (n_named > 0)
    spec->nodes = spec->slots > 0 ? n_named : MIN (n_named, ranks);
  else if (ranks > 0 && spec->slots > 0)
    spec->nodes = (ranks - 1) / spec->slots + 1;
}

/* Whether an argument is @name or a path below it: alone, after "--option=" or after "-o". */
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
         || inf_job_spec_is_restart_file (spec, input->name);
}

/* A task reads only the files that its arguments name. It would skip any other input, and report a
 * result that has nothing to do with it. */
static gboolean
connect_task_inputs (InfJobSpec *spec, const InfTaskCatalog *tasks, GError **error)
{
  g_autoptr (GVariant) task = inf_task_catalog_describe_task (tasks, spec->program);

  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      InfTaskSource source = inf_task_arguments_find_source (task, spec->args);
      gboolean is_top = g_str_equal (input->name, INF_JOB_INPUT_TOP);

      /* The argument can be any file of a folder that becomes /job. */
      if (is_top ? source == INF_TASK_SOURCE_FILE : is_input_used (spec, input))
        continue;
      if (is_top || source != INF_TASK_SOURCE_MISSING)
        {
          g_set_error (
              error, INF_ERROR, INF_ERROR_INVALID,
              "%s would not read the input “%s”; remove it, or make it the task's input file",
              spec->program, input->name);
          return FALSE;
        }
      g_auto (GStrv) old_args = spec->args;
      spec->args = inf_task_arguments_add_input (task, old_args, input->name);
    }
  return TRUE;
}

/**
 * inf_job_spec_from_dictionary:
 * @dictionary: of type "a{sv}", from anyone; the keys are listed at the top of
 *   inf-job-spec-dictionary.c
 * @tasks: (nullable): the tasks that there are
 * @error: #INF_ERROR_INVALID for a key that is unknown or of the wrong type, for an input that a
 * task would not read, and as inf_job_spec_validate()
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
                   "a job's description of more than %d bytes", INF_JOB_SPEC_MAX_SIZE_BYTES);
      return NULL;
    }
  if (!check_keys (dictionary, error))
    return NULL;
  if (!g_variant_lookup (dictionary, "program", "&s", &program))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "a job needs a program");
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
  if (!spec->restart_files[0] && spec->kind == INF_PROGRAM_BUILTIN && tasks)
    {
      g_strfreev (spec->restart_files);
      spec->restart_files
          = g_strsplit (inf_task_catalog_get_restart_files (tasks, spec->program), ";", 1);
    }
  if (!g_variant_lookup (dictionary, "retries", "u", &spec->retries) && spec->restart_files[0])
    spec->retries = RETRIES_WITH_RESTART_FILES;
  g_variant_lookup (dictionary, "wait-for-hosts", "b", &spec->wait_for_hosts);
  if (!read_internet (spec, dictionary, tasks, error) || !inf_job_spec_validate (spec, error)
      || (kind == INF_PROGRAM_BUILTIN && !connect_task_inputs (spec, tasks, error)))
    return NULL;
  return g_steal_pointer (&spec);
}

/**
 * inf_job_spec_to_dictionary:
 *
 * Returns: (transfer floating): of type "a{sv}", with every key that applies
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
  return g_variant_dict_end (&dict);
}
