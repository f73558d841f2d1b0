#include "grid/job/inf-job-spec.h"

#include "common/inf-environment.h"
#include "common/inf-error.h"
#include "common/inf-host-slots.h"
#include "common/inf-name-list.h"
#include "grid/job/inf-job-name.h"

#include <string.h>

/* What a job's description may say. docs/jobs.md has the limits for people. */

#define MAX_PUTS 16
#define MAX_PUT_BYTES 1024
/* With less, the sandbox may be killed as it starts. Such a size is usually in the wrong unit. */
#define MIN_MEMORY_BYTES (16 << 20)

static gboolean
validate_program (InfProgramKind kind, const char *program, GError **error)
{
  switch (kind)
    {
    case INF_PROGRAM_BUILTIN:
      if (inf_job_name_is_safe (program))
        return TRUE;
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "no built-in task is called “%s”", program);
      return FALSE;
    case INF_PROGRAM_OWN:
      if (g_path_is_absolute (program) && strlen (program) < 4096)
        {
          g_autofree char *base = g_path_get_basename (program);
          if (inf_job_name_is_safe (base))
            return TRUE;
        }
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "program “%s” is not the absolute path of a file with a plain name", program);
      return FALSE;
    case INF_PROGRAM_INSTALLED:
      if (inf_job_name_is_safe (program))
        return TRUE;
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "“%s” can't be the name of an installed program: one word without '/'", program);
      return FALSE;
    default:
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "unknown kind of program %d", (int)kind);
      return FALSE;
    }
}

/* Whether the table takes a key is seen for certain only then; the usual mistakes are seen now. */
static gboolean
validate_puts (char **puts, GError **error)
{
  if (g_strv_length (puts) > MAX_PUTS)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "a job puts at most %d outputs into the table", MAX_PUTS);
      return FALSE;
    }
  for (; *puts; puts++)
    if (strlen (*puts) > MAX_PUT_BYTES
        || !g_regex_match_simple ("^(user|peer)/[^=]+=.", *puts, 0, 0))
      {
        g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                     "“%s” is not a key of the table and an output, such as user/sum=sum.txt",
                     *puts);
        return FALSE;
      }
  return TRUE;
}

static gboolean
validate_args (const InfJobSpec *spec, char **args, GError **error)
{
  guint n_args = g_strv_length (args);
  gsize size = 0;

  for (guint i = 0; i < n_args; i++)
    size += strlen (args[i]) + 1;
  for (char **variable = spec->env; *variable; variable++)
    size += strlen (*variable) + 1;
  if (n_args > INF_JOB_SPEC_MAX_ARGS || size > INF_JOB_SPEC_MAX_ARGS_BYTES)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "%u arguments of %" G_GSIZE_FORMAT " bytes; at most %d of %d bytes are taken",
                   n_args, size, INF_JOB_SPEC_MAX_ARGS, INF_JOB_SPEC_MAX_ARGS_BYTES);
      return FALSE;
    }
  return TRUE;
}

static gboolean
validate_env (const InfJobSpec *spec, GError **error)
{
  if (g_strv_length (spec->env) > INF_JOB_SPEC_MAX_ENV)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "%u variables for the environment; at most %d are taken",
                   g_strv_length (spec->env), INF_JOB_SPEC_MAX_ENV);
      return FALSE;
    }
  for (char **variable = spec->env; *variable; variable++)
    if (!inf_environment_is_variable (*variable))
      {
        g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                     "“%s” is no variable for the environment: write NAME=VALUE", *variable);
        return FALSE;
      }
  return TRUE;
}

static gboolean
validate_input (const InfJobInput *input, GHashTable *names, GError **error)
{
  if (!inf_job_path_is_safe (input->name) && !g_str_equal (input->name, INF_JOB_INPUT_TOP))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "input “%s” can't be a file's name in /job: a printable path below it",
                   input->name);
      return FALSE;
    }
  if (!input->path || !g_path_is_absolute (input->path) || strlen (input->path) >= 4096)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "input “%s” is not given by an absolute path: “%s”", input->name,
                   input->path ? input->path : "");
      return FALSE;
    }
  if (!g_hash_table_add (names, input->name))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "two inputs are called “%s”; rename one, as both would lie in /job",
                   input->name);
      return FALSE;
    }
  return TRUE;
}

/* An own program lies among its inputs. */
static gboolean
validate_neighbors (const InfJobSpec *spec, GError **error)
{
  g_autofree char *program = inf_job_spec_program_name (spec);

  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      if (!g_str_equal (input->name, program) || g_str_equal (input->path, spec->program))
        continue;
      g_set_error (
          error, INF_ERROR, INF_ERROR_INVALID,
          "an input and the program are both called “%s”; rename one, as both would lie in "
          "/job",
          program);
      return FALSE;
    }
  return TRUE;
}

static gboolean
validate_inputs (const InfJobSpec *spec, GError **error)
{
  g_autoptr (GHashTable) names = g_hash_table_new (g_str_hash, g_str_equal);

  if (spec->inputs->len > INF_JOB_SPEC_MAX_INPUTS)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "%u inputs; at most %d are taken, so put them into a folder", spec->inputs->len,
                   INF_JOB_SPEC_MAX_INPUTS);
      return FALSE;
    }
  for (guint i = 0; i < spec->inputs->len; i++)
    if (!validate_input (spec->inputs->pdata[i], names, error))
      return FALSE;
  return spec->kind != INF_PROGRAM_OWN || validate_neighbors (spec, error);
}

static gboolean
validate_patterns (char **patterns, GError **error)
{
  if (g_strv_length (patterns) > INF_JOB_SPEC_MAX_OUTPUTS)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "%u output patterns; at most %d are taken", g_strv_length (patterns),
                   INF_JOB_SPEC_MAX_OUTPUTS);
      return FALSE;
    }
  for (char **pattern = patterns; *pattern; pattern++)
    if (!**pattern || strlen (*pattern) > INF_JOB_PATH_MAX_BYTES)
      {
        g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                     "output pattern “%s” has to be 1 to %d bytes", *pattern,
                     INF_JOB_PATH_MAX_BYTES);
        return FALSE;
      }
  return TRUE;
}

static gboolean
validate_number (const char *what, guint64 value, guint64 min, guint64 max, GError **error)
{
  if (value >= min && value <= max)
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
               "%s is %" G_GUINT64_FORMAT ", and has to be %" G_GUINT64_FORMAT
               " to %" G_GUINT64_FORMAT,
               what, value, min, max);
  return FALSE;
}

static gboolean
validate_commands (const InfJobSpec *spec, GError **error)
{
  if (!validate_number ("the number of further programs", spec->commands->len, 0,
                        INF_JOB_SPEC_MAX_COMMANDS, error))
    return FALSE;
  for (guint i = 0; i < spec->commands->len; i++)
    {
      const InfJobCommand *command = spec->commands->pdata[i];

      if (!validate_number ("the number of ranks", command->ranks, 1, INF_JOB_SPEC_MAX_RANKS, error)
          || !validate_args (spec, command->args, error)
          || (!g_str_equal (command->program, spec->program)
              && !validate_program (INF_PROGRAM_OWN, command->program, error)))
        return FALSE;
    }
  return TRUE;
}

static gboolean
validate_ranks (const InfJobSpec *spec, GError **error)
{
  if (!validate_number ("the number of ranks", spec->ranks, spec->commands->len > 0 ? 1 : 0,
                        INF_JOB_SPEC_MAX_RANKS, error)
      || !validate_number ("slots per node", spec->slots, spec->ranks > 0 ? 0 : 1,
                           INF_JOB_SPEC_MAX_SLOTS, error)
      || !validate_number ("the number of nodes", spec->nodes, spec->slots > 0 ? 1 : 0,
                           INF_JOB_SPEC_MAX_NODES, error))
    return FALSE;
  guint ranks = inf_job_spec_count_ranks (spec);
  if (spec->slots > 0 && ranks > spec->nodes * spec->slots)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "%u ranks don't fit into %u × %u slots; leave out --slots", ranks, spec->nodes,
                   spec->slots);
      return FALSE;
    }
  if (spec->slots == 0 && ranks < spec->nodes)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "%u hosts are more than there are ranks; --slots leases them all the same",
                   spec->nodes);
      return FALSE;
    }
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
      {
        g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                     "the name of a host is empty or is given twice: “%s”", *names);
        return FALSE;
      }
  return TRUE;
}

/* A list of NAME:SLOTS determines the hosts and their slots completely. */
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

      if (slots == 0 || slots > INF_JOB_SPEC_MAX_SLOTS
          || inf_host_slots_lookup ((const char *const *)entry + 1, name, NULL))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "invalid host “%s”: list each host once, with 1 to %d slots", *entry,
                       INF_JOB_SPEC_MAX_SLOTS);
          return FALSE;
        }
    }
  if (spec->slots > 0 || spec->nodes != g_strv_length (spec->hosts))
    g_set_error_literal (
        error, INF_ERROR, INF_ERROR_INVALID,
        "a host list with slot counts conflicts with the number of nodes or slots");
  else if (inf_job_spec_count_ranks (spec) > n_slots)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "%u ranks don't fit into the %u slots of the host list",
                 inf_job_spec_count_ranks (spec), n_slots);
  else
    return TRUE;
  return FALSE;
}

static gboolean
validate_memory (guint64 size_bytes, GError **error)
{
  if (size_bytes == 0 || size_bytes >= MIN_MEMORY_BYTES)
    return validate_number ("the memory in bytes", size_bytes, 0, G_MAXINT64, error);
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
               "a job needs at least %d MiB of memory, not %" G_GUINT64_FORMAT
               " bytes; check the unit",
               MIN_MEMORY_BYTES >> 20, size_bytes);
  return FALSE;
}

/**
 * inf_job_spec_validate:
 * @spec: a spec, from anyone
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE, naming the part that is wrong
 *
 * Looks at the spec alone: whether files exist and hosts offer the program comes later.
 *
 * Returns: whether a job can be made of it
 */
gboolean
inf_job_spec_validate (const InfJobSpec *spec, GError **error)
{
  if (spec->name && !inf_job_name_is_safe (spec->name))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "“%s” can't be a job's name: it is a folder's name too", spec->name);
      return FALSE;
    }
  if (spec->to && (!g_path_is_absolute (spec->to) || strlen (spec->to) >= 4096))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "“%s”, where the outputs are to go, is not an absolute path", spec->to);
      return FALSE;
    }
  if (spec->internet && !inf_name_list_is_valid (spec->internet))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "“%s” are no names of hosts",
                   spec->internet);
      return FALSE;
    }
  if (spec->hosts[0] && spec->nodes > g_strv_length (spec->hosts))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "%u hosts are asked for, and only %u named",
                   spec->nodes, g_strv_length (spec->hosts));
      return FALSE;
    }
  return validate_program (spec->kind, spec->program, error)
         && validate_args (spec, spec->args, error) && validate_env (spec, error)
         && validate_inputs (spec, error) && validate_patterns (spec->outputs, error)
         && validate_patterns (spec->restart_files, error) && validate_puts (spec->puts, error)
         && validate_commands (spec, error) && validate_ranks (spec, error)
         && validate_names (spec->hosts, error) && validate_names (spec->excluded, error)
         && validate_number ("the time limit in microseconds", spec->time_limit_us,
                             G_USEC_PER_SEC / 10, INF_JOB_SPEC_MAX_TIME_US, error)
         && validate_host_slots (spec, error) && validate_memory (spec->memory_bytes, error)
         && validate_number ("the maximum price", spec->max_price_ucredits, 0, G_MAXINT64, error)
         && validate_number ("the number of retries", spec->retries, 0, INF_JOB_SPEC_MAX_RETRIES,
                             error);
}
