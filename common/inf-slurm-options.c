#include "common/inf-slurm-options.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define DIGITS "0123456789"

/* Sets the reader's message. Returns false. */
static __attribute__ ((format (printf, 2, 3))) bool
fail (InfSlurmReader *reader, const char *format, ...)
{
  va_list args;

  va_start (args, format);
  vsnprintf (reader->problem, sizeof reader->problem, format, args);
  va_end (args);
  return false;
}

static const char *
get_name (const InfSlurmReader *reader)
{
  return reader->option->spelling.name;
}

static bool
fail_value (InfSlurmReader *reader, const char *value, const char *advice)
{
  return fail (reader, "--%s: '%.200s' is invalid or not supported; %s", get_name (reader), value,
               advice);
}

static void
ignore (InfSlurmReader *reader, const char *name)
{
  if (reader->n_ignored < INF_SLURM_MAX_IGNORED)
    reader->ignored[reader->n_ignored++] = name;
}

static bool
has_prefix (const char *text, const char *prefix)
{
  return strncmp (text, prefix, strlen (prefix)) == 0;
}

static bool
read_count (const char **text, unsigned *ret_count)
{
  if (!inf_slurm_read_number (text, ret_count))
    return false;
  return *ret_count >= 1 && *ret_count <= INF_SLURM_MAX_COUNT;
}

static bool
store_count (InfSlurmReader *reader, const char *value, unsigned *count)
{
  const char *rest = value;

  if (!read_count (&rest, count) || *rest != '\0')
    return fail (reader, "--%s: '%.200s' is not a whole number from 1 to %d", get_name (reader),
                 value, INF_SLURM_MAX_COUNT);
  return true;
}

static bool
store_text (InfSlurmReader *reader, const char *value, const char **text)
{
  if (*value == '\0')
    return fail (reader, "--%s needs a value", get_name (reader));
  *text = value;
  return true;
}

/* Scripts and tools write an empty list if they have nothing to put in it. */
static bool
store_list (const char *value, const char **list)
{
  *list = *value != '\0' ? value : NULL;
  return true;
}

static bool
store_flag (bool *flag)
{
  *flag = true;
  return true;
}

static bool
parse_nodes (InfSlurmReader *reader, const char *value)
{
  InfSlurmOptions *options = &reader->options;
  const char *rest = value;
  bool is_valid = read_count (&rest, &options->min_nodes);

  options->max_nodes = options->min_nodes;
  if (is_valid && *rest == '-')
    {
      rest++;
      is_valid = read_count (&rest, &options->max_nodes);
    }
  if (!is_valid || *rest != '\0' || options->max_nodes < options->min_nodes)
    return fail_value (reader, value, "write a number of at least 1, or MIN-MAX");
  return true;
}

static bool
parse_ranks (InfSlurmReader *reader, const char *value)
{
  reader->options.has_ranks = true;
  return store_count (reader, value, &reader->options.n_ranks);
}

static bool
parse_ranks_per_node (InfSlurmReader *reader, const char *value)
{
  return store_count (reader, value, &reader->options.ranks_per_node);
}

static bool
parse_cpus (InfSlurmReader *reader, const char *value)
{
  reader->options.has_cpus = true;
  return store_count (reader, value, &reader->options.cpus_per_rank);
}

static bool
store_hosts (InfSlurmReader *reader, const char *value, const char **list)
{
  if (strpbrk (value, "[/"))
    return fail_value (reader, value, "list the names of nodes, without ranges or files");
  return store_list (value, list);
}

static bool
parse_node_list (InfSlurmReader *reader, const char *value)
{
  return store_hosts (reader, value, &reader->options.node_list);
}

static bool
parse_excluded (InfSlurmReader *reader, const char *value)
{
  return store_hosts (reader, value, &reader->options.excluded);
}

/* With a value such as "user", the job would share its hosts with some other jobs. */
static bool
parse_exclusive (InfSlurmReader *reader, const char *value)
{
  reader->options.is_exclusive = value ? INF_SLURM_NO : INF_SLURM_YES;
  if (value)
    ignore (reader, "exclusive with a value");
  return true;
}

static bool
parse_overlap (InfSlurmReader *reader, const char *value)
{
  return store_flag (&reader->options.overlaps);
}

static bool
parse_overcommit (InfSlurmReader *reader, const char *value)
{
  return store_flag (&reader->options.overcommits);
}

/* "*" is the default. The part after a colon only binds ranks to cores. */
static bool
parse_distribution (InfSlurmReader *reader, const char *value)
{
  if (!has_prefix (value, "block") && !has_prefix (value, "*"))
    return fail_value (reader, value, "tasks are always placed in blocks");
  return true;
}

static bool
parse_time (InfSlurmReader *reader, const char *value)
{
  InfSlurmOptions *options = &reader->options;
  bool is_unlimited = strcasecmp (value, "unlimited") == 0 || strcasecmp (value, "infinite") == 0
                      || strcmp (value, "-1") == 0;

  options->has_time_limit = true;
  options->limit_s = 0;
  if (is_unlimited)
    return true;
  if (!inf_slurm_parse_time (value, &options->limit_s) || options->limit_s > UINT32_MAX)
    return fail_value (reader, value, INF_SLURM_TIME_ADVICE);
  return true;
}

static bool
parse_signal (InfSlurmReader *reader, const char *value)
{
  if (!inf_slurm_parse_signal (value, &reader->options.signal))
    return fail_value (reader, value, INF_SLURM_SIGNAL_ADVICE);
  reader->options.signal_text = value;
  return true;
}

static bool
store_memory (InfSlurmReader *reader, const char *value, bool is_per_cpu)
{
  InfSlurmOptions *options = &reader->options;

  if (!inf_slurm_parse_memory (value, &options->memory_bytes))
    return fail_value (reader, value, INF_SLURM_MEMORY_ADVICE);
  options->has_memory = true;
  options->is_memory_per_cpu = is_per_cpu;
  /* In Slurm, zero means all of a node's memory, but a job gets only its share of a host. */
  if (options->memory_bytes == 0)
    ignore (reader, "mem=0");
  return true;
}

static bool
parse_memory (InfSlurmReader *reader, const char *value)
{
  return store_memory (reader, value, false);
}

static bool
parse_memory_per_cpu (InfSlurmReader *reader, const char *value)
{
  return store_memory (reader, value, true);
}

/* Returns the length of the name at the start of @item, if it names GPUs as in "gpu", "gpu:2" and
 * "gres/gpu=2". Otherwise returns 0. */
static size_t
measure_gpu_name (const char *item)
{
  size_t length = has_prefix (item, "gres/") || has_prefix (item, "gres:") ? strlen ("gres/") : 0;

  if (!has_prefix (item + length, "gpu") || strcspn (item + length, ":=,") != strlen ("gpu"))
    return 0;
  length += strlen ("gpu");
  return item[length] == ':' || item[length] == '=' ? length + 1 : length;
}

/* A count for the job and a count for each rank both apply, in either order. */
static void
combine_gpus (InfSlurmGpus *gpus, const InfSlurmGpus *earlier)
{
  if (gpus->is_per_rank)
    gpus->min_total = earlier->is_per_rank ? earlier->min_total : earlier->count;
  else if (earlier->is_per_rank && earlier->count > 0)
    {
      gpus->min_total = gpus->count;
      gpus->count = earlier->count;
      gpus->is_per_rank = true;
    }
}

/* Replaces the earlier count. Only the caller knows whether the user wants to run without GPUs, so
 * a request that no host can meet is no error here.
 *
 * @has_names: whether each item starts with the name of a resource, which need not be "gpu" */
static bool
store_resources (InfSlurmReader *reader, const char *value, bool has_names)
{
  InfSlurmGpus *gpus = &reader->options.gpus;
  const InfSlurmGpus earlier = *gpus;

  *gpus = (InfSlurmGpus){ .option = get_name (reader),
                          .is_per_rank = strstr (get_name (reader), "per-task") != NULL,
                          .ranks_per_gpu = gpus->ranks_per_gpu };
  for (const char *item = strcasecmp (value, "none") == 0 ? "" : value; *item;)
    {
      size_t length = strcspn (item, ",");
      size_t name_length = has_names ? measure_gpu_name (item) : 0;
      InfSlurmGpus other = { 0 };

      inf_slurm_gpus_add (!has_names || name_length > 0 ? gpus : &other, item + name_length,
                          length - name_length, !has_names);
      if (other.count > 0)
        return fail_value (reader, value, "the only generic resource is a whole GPU");
      item += length + (item[length] == ',');
    }
  if (gpus->count == 0)
    gpus->ranks_per_gpu = 0;
  else
    combine_gpus (gpus, &earlier);
  return true;
}

/* @value: such as "2" or "a100:2" */
static bool
parse_gpus (InfSlurmReader *reader, const char *value)
{
  return store_resources (reader, value, false);
}

/* @value: such as "gpu:2,tmp:10G" */
static bool
parse_resources (InfSlurmReader *reader, const char *value)
{
  return store_resources (reader, value, true);
}

static bool
parse_ranks_per_gpu (InfSlurmReader *reader, const char *value)
{
  reader->options.gpus.option = get_name (reader);
  return store_count (reader, value, &reader->options.gpus.ranks_per_gpu);
}

static bool
parse_cpus_per_gpu (InfSlurmReader *reader, const char *value)
{
  return store_count (reader, value, &reader->options.cpus_per_gpu);
}

static bool
parse_memory_per_gpu (InfSlurmReader *reader, const char *value)
{
  if (!inf_slurm_parse_memory (value, &reader->options.memory_per_gpu_bytes))
    return fail_value (reader, value, INF_SLURM_MEMORY_ADVICE);
  return true;
}

static bool
parse_name (InfSlurmReader *reader, const char *value)
{
  return store_text (reader, value, &reader->options.name);
}

static bool
parse_mail_type (InfSlurmReader *reader, const char *value)
{
  reader->options.mail_type = value;
  return true;
}

static bool
parse_mail_user (InfSlurmReader *reader, const char *value)
{
  reader->options.mail_user = value;
  return true;
}

static bool
parse_dir (InfSlurmReader *reader, const char *value)
{
  return store_text (reader, value, &reader->options.dir);
}

static bool
parse_export (InfSlurmReader *reader, const char *value)
{
  return store_text (reader, value, &reader->options.exported);
}

static bool
parse_input (InfSlurmReader *reader, const char *value)
{
  if (strchr (value, '%'))
    return fail_value (reader, value, "name one file, without '%'");
  return store_text (reader, value, &reader->options.input);
}

/* For srun, "all" means its own stream, and a number would select the output of one rank. */
static bool
store_log (InfSlurmReader *reader, const char *value, const char **pattern)
{
  if (!store_text (reader, value, pattern))
    return false;
  if (reader->context != INF_SLURM_IN_SRUN)
    return true;
  if (strspn (value, DIGITS) == strlen (value))
    return fail_value (reader, value, "name a file");
  if (strcmp (value, "all") == 0)
    *pattern = NULL;
  return true;
}

static bool
parse_output (InfSlurmReader *reader, const char *value)
{
  return store_log (reader, value, &reader->options.output);
}

static bool
parse_error (InfSlurmReader *reader, const char *value)
{
  return store_log (reader, value, &reader->options.error);
}

static bool
parse_open_mode (InfSlurmReader *reader, const char *value)
{
  if (strcmp (value, "append") == 0)
    reader->options.appends = INF_SLURM_YES;
  else if (strcmp (value, "truncate") == 0)
    reader->options.appends = INF_SLURM_NO;
  else
    return fail_value (reader, value, "write append or truncate");
  return true;
}

static bool
parse_label (InfSlurmReader *reader, const char *value)
{
  return store_flag (&reader->options.has_labels);
}

static bool
parse_unbuffered (InfSlurmReader *reader, const char *value)
{
  return store_flag (&reader->options.is_unbuffered);
}

/* The caller checks the range. Scripts often have a placeholder, which the command line replaces.
 */
static bool
parse_array (InfSlurmReader *reader, const char *value)
{
  return store_text (reader, value, &reader->options.array);
}

static bool
parse_dependency (InfSlurmReader *reader, const char *value)
{
  return store_list (value, &reader->options.dependency);
}

static bool
parse_wrap (InfSlurmReader *reader, const char *value)
{
  return store_text (reader, value, &reader->options.wrapped);
}

static bool
parse_requeue (InfSlurmReader *reader, const char *value)
{
  reader->options.requeues = INF_SLURM_YES;
  return true;
}

static bool
parse_no_requeue (InfSlurmReader *reader, const char *value)
{
  reader->options.requeues = INF_SLURM_NO;
  return true;
}

static bool
parse_kill (InfSlurmReader *reader, const char *value)
{
  bool is_off = value && (strcmp (value, "0") == 0 || strcmp (value, "=0") == 0);

  reader->options.kills_on_failure = !is_off;
  return true;
}

static bool
parse_parsable (InfSlurmReader *reader, const char *value)
{
  return store_flag (&reader->options.is_parsable);
}

static bool
parse_quiet (InfSlurmReader *reader, const char *value)
{
  return store_flag (&reader->options.is_quiet);
}

static bool
parse_wait (InfSlurmReader *reader, const char *value)
{
  return store_flag (&reader->options.waits);
}

#define FLAG INF_SLURM_FLAG
#define VALUE INF_SLURM_VALUE
#define OPTIONAL INF_SLURM_OPTIONAL_VALUE
#define YES INF_SLURM_SUPPORTED
#define IGNORED INF_SLURM_IGNORED
#define REFUSED INF_SLURM_REFUSED
#define ABSENT INF_SLURM_ABSENT

#define STARTS_AT_ONCE "a job or step starts as soon as it has slots"

/* Each row has the name, letter, syntax and alias; the support in a job, in a workflow's step and
 * in srun; and the parser. Run `./dev docs` after a change. */
/* clang-format off */
const InfSlurmOption inf_slurm_options[] = {
  { { "nodes", 'N', VALUE },             { YES,     YES,     YES },     parse_nodes,
    .note = "a job gets the minimum of a range such as `2-4`" },
  { { "ntasks", 'n', VALUE },            { YES,     YES,     YES },     parse_ranks,
    .note = "a task is a rank" },
  { { "ntasks-per-node", 0, VALUE, "tasks-per-node" },
                                         { YES,     YES,     YES },     parse_ranks_per_node },
  { { "cpus-per-task", 'c', VALUE },     { YES,     YES,     YES },     parse_cpus,
    .note = "each CPU takes one slot" },
  { { "nodelist", 'w', VALUE },          { YES,     YES,     YES },     parse_node_list,
    .note = "names from `infinity peers`, without ranges" },
  { { "exclude", 'x', VALUE },           { YES,     YES,     YES },     parse_excluded },
  { { "exclusive", 0, OPTIONAL },        { YES,     YES,     IGNORED }, parse_exclusive,
    .note = "waits for idle hosts, and takes all their slots; `submit --slots` overrides it" },
  { { "time", 't', VALUE },              { YES,     YES,     REFUSED }, parse_time,
    .note = "a job has one hour by default, and at most 30 days; a step may be unlimited" },
  { { "signal", 0, VALUE },              { YES,     YES,     REFUSED }, parse_signal,
    .note = "[a warning before the time limit](#get-a-signal-before-the-time-limit)" },
  { { "mem", 0, VALUE },                 { YES,     YES,     IGNORED }, parse_memory,
    .note = "megabytes, or a size such as `1.5G`; 0 is ignored" },
  { { "mem-per-cpu", 0, VALUE },         { YES,     YES,     IGNORED }, parse_memory_per_cpu },
  { { "job-name", 'J', VALUE },          { YES,     YES,     YES },     parse_name,
    .note = "a job's name cannot contain `/`" },
  { { "chdir", 'D', VALUE, "workdir" },  { YES,     YES,     YES },     parse_dir,
    .note = "you are asked about a folder outside the project; relative output files start there" },
  { { "export", 0, VALUE },              { YES,     YES,     YES },     parse_export,
    .note = "`ALL`, `NONE` or a list; it cannot name a "
            "[withheld variable](software.md#pass-variables)" },
  { { "input", 'i', VALUE },             { REFUSED, YES,     YES },     parse_input,
    .advice = "redirect the input in the script, as in './a <FILE'" },
  { { "output", 'o', VALUE },            { YES,     YES,     YES },     parse_output,
    .note = "`slurm-%j.out` by default; a job writes a file outside its folders to the current "
            "directory instead, with its id in the name" },
  { { "error", 'e', VALUE },             { YES,     YES,     YES },     parse_error },
  { { "open-mode", 0, VALUE },           { YES,     YES,     YES },     parse_open_mode,
    .note = "`append` continues an output file, which several jobs or tasks may share" },
  { { "array", 'a', VALUE },             { YES,     YES,     REFUSED }, parse_array,
    .note = "an [array](arrays.md), whose output goes to `slurm-%A_%a.out` by default" },
  { { "dependency", 'd', VALUE },        { YES,     YES,     REFUSED }, parse_dependency,
    .note = "[`afterok`, `afterany` and `afternotok`](#run-one-job-after-another); a step also has "
            "`after`, `aftercorr` and `singleton`" },
  { { "requeue", 0, FLAG },              { YES,     IGNORED, REFUSED }, parse_requeue,
    .note = "a [retry](../concepts/jobs.md#retries) gets the files that the stopped attempt left, "
            "and not only the inputs" },
  { { "no-requeue", 0, FLAG },           { YES,     IGNORED, REFUSED }, parse_no_requeue,
    .note = "the job fails with its host" },
  { { "wrap", 0, VALUE },                { REFUSED, YES,     REFUSED }, parse_wrap,
    .controls_sbatch = true },
  { { "wait", 'W', FLAG },               { REFUSED, YES,     ABSENT },  parse_wait,
    .controls_sbatch = true, .advice = "remove it, and wait for the job after submitting it" },
  { { "wait", 'W', VALUE },              { ABSENT,  ABSENT,  IGNORED } },
  { { "parsable", 0, FLAG },             { IGNORED, YES,     REFUSED }, parse_parsable,
    .controls_sbatch = true },
  { { "quiet", 'Q', FLAG },              { IGNORED, YES,     IGNORED }, parse_quiet,
    .controls_sbatch = true },
  { { "label", 'l', FLAG },              { IGNORED, IGNORED, YES },     parse_label },
  { { "unbuffered", 'u', FLAG },         { IGNORED, IGNORED, YES },     parse_unbuffered },
  { { "kill-on-bad-exit", 'K', OPTIONAL },
                                         { IGNORED, IGNORED, YES },     parse_kill },
  { { "overcommit", 'O', FLAG },         { IGNORED, IGNORED, YES },     parse_overcommit },
  { { "overlap", 0, FLAG },              { REFUSED, REFUSED, YES },     parse_overlap },
  { { "distribution", 'm', VALUE },      { IGNORED, IGNORED, YES },     parse_distribution,
    .note = "only `block`" },

  { { "gpus", 'G', VALUE },              { YES,     YES,     YES },     parse_gpus,
    .note = "[on one host](#scripts-that-request-gpus)" },
  { { "gres", 0, VALUE },                { YES,     YES,     YES },     parse_resources },
  { { "gpus-per-node", 0, VALUE },       { YES,     YES,     YES },     parse_gpus },
  { { "gpus-per-socket", 0, VALUE },     { YES,     YES,     YES },     parse_gpus },
  { { "gpus-per-task", 0, VALUE },       { YES,     YES,     YES },     parse_gpus },
  { { "ntasks-per-gpu", 0, VALUE },      { YES,     YES,     YES },     parse_ranks_per_gpu },
  { { "tres-per-task", 0, VALUE },       { YES,     YES,     YES },     parse_resources },
  { { "cpus-per-gpu", 0, VALUE },        { YES,     IGNORED, IGNORED }, parse_cpus_per_gpu },
  { { "mem-per-gpu", 0, VALUE },         { YES,     IGNORED, IGNORED }, parse_memory_per_gpu },

  { { "begin", 'b', VALUE },             { REFUSED, REFUSED, REFUSED }, .advice = STARTS_AT_ONCE },
  { { "deadline", 0, VALUE },            { REFUSED, REFUSED, REFUSED }, .advice = STARTS_AT_ONCE },
  { { "hold", 'H', FLAG },               { REFUSED, REFUSED, REFUSED }, .advice = STARTS_AT_ONCE },
  { { "nodefile", 'F', VALUE },          { REFUSED, REFUSED, REFUSED }, .advice = "use --nodelist" },
  { { "container", 0, VALUE },           { REFUSED, REFUSED, REFUSED },
    .advice = "choose the image when you submit the job" },

  /* Accounting and queues */
  { { "partition", 'p', VALUE },         { IGNORED, IGNORED, IGNORED } },
  { { "account", 'A', VALUE },           { IGNORED, IGNORED, IGNORED } },
  { { "qos", 'q', VALUE },               { IGNORED, IGNORED, REFUSED } },
  { { "clusters", 'M', VALUE },          { IGNORED, IGNORED, REFUSED } },
  { { "licenses", 'L', VALUE },          { IGNORED, IGNORED, REFUSED } },
  { { "reservation", 0, VALUE },         { IGNORED, IGNORED, REFUSED } },
  { { "wckey", 0, VALUE },               { IGNORED, IGNORED, REFUSED } },
  { { "priority", 0, VALUE },            { IGNORED, IGNORED, REFUSED } },
  { { "nice", 0, OPTIONAL },             { IGNORED, IGNORED, REFUSED } },
  { { "time-min", 0, VALUE },            { IGNORED, IGNORED, REFUSED } },
  { { "kill-on-invalid-dep", 0, VALUE }, { IGNORED, IGNORED, REFUSED } },
  { { "comment", 0, VALUE },             { IGNORED, IGNORED, REFUSED } },
  { { "mail-type", 0, VALUE },           { YES,     IGNORED, REFUSED }, parse_mail_type,
    .note = "any type but `NONE` runs your [notification command](switch-off.md#get-a-message-when-a-job-ends) at the end" },
  { { "mail-user", 0, VALUE },           { YES,     IGNORED, REFUSED }, parse_mail_user,
    .note = "likewise; the address is not used" },
  { { "profile", 0, VALUE },             { IGNORED, IGNORED, REFUSED } },
  { { "acctg-freq", 0, VALUE },          { IGNORED, IGNORED, REFUSED } },

  /* The choice of nodes */
  { { "constraint", 'C', VALUE },        { IGNORED, IGNORED, REFUSED } },
  { { "prefer", 0, VALUE },              { IGNORED, IGNORED, REFUSED } },
  { { "tmp", 0, VALUE },                 { IGNORED, IGNORED, REFUSED } },
  { { "switches", 0, VALUE },            { IGNORED, IGNORED, REFUSED } },
  { { "network", 0, VALUE },             { IGNORED, IGNORED, REFUSED } },
  { { "mincpus", 0, VALUE },             { IGNORED, IGNORED, REFUSED } },
  { { "extra-node-info", 'B', VALUE },   { IGNORED, IGNORED, REFUSED } },
  { { "sockets-per-node", 0, VALUE },    { IGNORED, IGNORED, REFUSED } },
  { { "cores-per-socket", 0, VALUE },    { IGNORED, IGNORED, REFUSED } },
  { { "core-spec", 'S', VALUE },         { IGNORED, IGNORED, REFUSED } },
  { { "contiguous", 0, FLAG },           { IGNORED, IGNORED, REFUSED } },
  { { "spread-job", 0, FLAG },           { IGNORED, IGNORED, REFUSED } },
  { { "use-min-nodes", 0, FLAG },        { IGNORED, IGNORED, REFUSED } },
  { { "wait-all-nodes", 0, VALUE },      { IGNORED, IGNORED, REFUSED } },
  { { "oversubscribe", 's', FLAG },      { IGNORED, IGNORED, IGNORED } },

  /* Binding to cores, and the details of a request for GPUs */
  { { "cpu-bind", 0, VALUE, "cpu_bind" },
                                         { IGNORED, IGNORED, IGNORED } },
  { { "cpu-freq", 0, VALUE },            { IGNORED, IGNORED, IGNORED } },
  { { "mem-bind", 0, VALUE },            { IGNORED, IGNORED, IGNORED } },
  { { "hint", 0, VALUE },                { IGNORED, IGNORED, IGNORED } },
  { { "threads-per-core", 0, VALUE },    { IGNORED, IGNORED, IGNORED } },
  { { "ntasks-per-core", 0, VALUE },     { IGNORED, IGNORED, IGNORED } },
  { { "ntasks-per-socket", 0, VALUE },   { IGNORED, IGNORED, IGNORED } },
  { { "exact", 0, FLAG },                { IGNORED, IGNORED, IGNORED } },
  { { "whole", 0, FLAG },                { IGNORED, IGNORED, IGNORED } },
  { { "gpu-bind", 0, VALUE },            { IGNORED, IGNORED, IGNORED } },
  { { "gpu-freq", 0, VALUE },            { IGNORED, IGNORED, IGNORED } },
  { { "gres-flags", 0, VALUE },          { IGNORED, IGNORED, IGNORED } },

  /* How Slurm starts programs */
  { { "mpi", 0, VALUE },                 { IGNORED, IGNORED, IGNORED } },
  { { "resv-ports", 0, OPTIONAL },       { IGNORED, IGNORED, IGNORED } },
  { { "propagate", 0, OPTIONAL },        { IGNORED, IGNORED, IGNORED } },
  { { "no-kill", 'k', OPTIONAL },        { IGNORED, IGNORED, IGNORED } },
  { { "verbose", 'v', FLAG },            { IGNORED, IGNORED, IGNORED } },
  { { "get-user-env", 0, OPTIONAL },     { IGNORED, IGNORED, REFUSED } },
  { { "ignore-pbs", 0, FLAG },           { IGNORED, IGNORED, REFUSED } },
  { { NULL } },
};
/* clang-format on */

#define N_ROWS (sizeof inf_slurm_options / sizeof *inf_slurm_options)

/* Fills @known with the NULL-terminated spellings that exist in @context. */
static void
list_spellings (InfSlurmContext context, const InfSlurmSpelling *known[N_ROWS])
{
  for (const InfSlurmOption *option = inf_slurm_options; option->spelling.name; option++)
    if (option->support[context] != INF_SLURM_ABSENT)
      *known++ = &option->spelling;
  *known = NULL;
}

static bool
is_unknown_yet (const InfSlurmReader *reader, const char *word)
{
  return reader->skips_expansions && word && strpbrk (word, "$`");
}

/* Applies the option that @words has just read with this @result. */
static bool
apply_option (InfSlurmReader *reader, const InfSlurmWords *words, InfSlurmWordResult result)
{
  if (result == INF_SLURM_WORD_UNKNOWN)
    return fail (reader, "unknown option '%.200s'; remove it if the job doesn't need it",
                 words->word);

  const InfSlurmOption *option = (const InfSlurmOption *)words->option;
  InfSlurmSupport support = option->support[reader->context];
  const char *name = option->spelling.name;
  if (reader->is_sbatch && option->controls_sbatch)
    support = INF_SLURM_SUPPORTED;
  if (support == INF_SLURM_REFUSED)
    return fail (reader, "--%s is not supported: %s", name,
                 option->advice ? option->advice : "remove it if the job doesn't need it");
  if (result == INF_SLURM_WORD_UNWANTED_VALUE)
    return fail (reader, "--%s takes no value", name);
  if (result == INF_SLURM_WORD_LACKS_VALUE)
    return fail (reader, "--%s needs a value", name);
  if (support == INF_SLURM_IGNORED)
    {
      if (option->spelling.letter == 'p')
        reader->options.partition = words->value;
      ignore (reader, name);
      return true;
    }
  if (is_unknown_yet (reader, words->value))
    return true;
  assert (option->parse);
  reader->option = option;
  return option->parse (reader, words->value);
}

/* Returns the words after the options, or NULL on failure. */
static char **
read_options (InfSlurmReader *reader, char **argv)
{
  const InfSlurmSpelling *known[N_ROWS];
  InfSlurmWords words = { .known = known, .next = argv };

  list_spellings (reader->context, known);
  for (;;)
    {
      InfSlurmWordResult result = inf_slurm_words_read_option (&words);

      if (result == INF_SLURM_WORD_END)
        return words.next;
      if (result == INF_SLURM_WORD_UNKNOWN && is_unknown_yet (reader, words.word))
        return words.next;
      if (!apply_option (reader, &words, result))
        return NULL;
    }
}

/* Reads the options at the start of a command's arguments, and stores the rest as the command.
 * Later options override earlier ones. */
bool
inf_slurm_read_arguments (InfSlurmReader *reader, char **words)
{
  char **rest = read_options (reader, words);

  if (!rest)
    return false;
  if (*rest && strcmp (*rest, "--") == 0)
    rest++;
  reader->options.command = rest;
  /* Slurm's srun splits its arguments at each ":", even among those of the program. Make ends
   * them with one for an empty recipe. */
  for (; reader->context == INF_SLURM_IN_SRUN && *rest; rest++)
    if (strcmp (*rest, ":") == 0 && rest[1])
      return fail (reader, "several programs with ':' are not supported: start them with mpirun, "
                           "or pass a ':' to a program with sh -c");
  return true;
}

/* Reads the words of one #SBATCH line, from inf_directive_lines_split(). */
bool
inf_slurm_read_directive (InfSlurmReader *reader, char **words)
{
  char **rest = read_options (reader, words);

  if (!rest)
    return false;
  if (*rest)
    return fail (reader, "expected an option, not '%.200s'", *rest);
  return true;
}
