#include "grid/runtime/slurm/inf-srun-options.h"

#include "common/inf-slurm-syntax.h"
#include "grid/runtime/slurm/inf-srun-rank.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-text.h"

#include <ctype.h>
#include <errno.h>
#include <getopt.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define MAX_COUNT 1000000

enum
{
  IGNORED = 256,
  RANKS_PER_NODE,
  EXPORT,
  OVERLAP,
  OPEN_MODE,
  GRES,
  EXCLUSIVE,
  MEMORY,
  MEMORY_PER_CPU,
  PARSABLE,
  SIGNAL,
  WRAP,
};

#define SHORT_OPTIONS "+:n:N:c:w:x:i:o:e:D:m:K::lOsJ:p:A:W:uvQk"
#define SBATCH_SHORT_OPTIONS "+:n:N:c:w:x:i:o:e:D:m:sJ:p:A:WvQka:d:t:q:C:M:L:B:S:"

/* Options that are not listed could change the result, and are refused. */
static const struct option long_options[] = {
  { "ntasks", required_argument, NULL, 'n' },
  { "nodes", required_argument, NULL, 'N' },
  { "cpus-per-task", required_argument, NULL, 'c' },
  { "ntasks-per-node", required_argument, NULL, RANKS_PER_NODE },
  { "tasks-per-node", required_argument, NULL, RANKS_PER_NODE },
  { "nodelist", required_argument, NULL, 'w' },
  { "exclude", required_argument, NULL, 'x' },
  { "input", required_argument, NULL, 'i' },
  { "output", required_argument, NULL, 'o' },
  { "error", required_argument, NULL, 'e' },
  { "open-mode", required_argument, NULL, OPEN_MODE },
  { "chdir", required_argument, NULL, 'D' },
  { "export", required_argument, NULL, EXPORT },
  { "label", no_argument, NULL, 'l' },
  { "overlap", no_argument, NULL, OVERLAP },
  { "overcommit", no_argument, NULL, 'O' },
  { "distribution", required_argument, NULL, 'm' },
  { "kill-on-bad-exit", optional_argument, NULL, 'K' },
  { "gres", required_argument, NULL, GRES },
  { "account", required_argument, NULL, IGNORED },
  { "cpu-bind", required_argument, NULL, IGNORED },
  { "cpu_bind", required_argument, NULL, IGNORED },
  { "cpu-freq", required_argument, NULL, IGNORED },
  { "exact", no_argument, NULL, IGNORED },
  { "exclusive", optional_argument, NULL, EXCLUSIVE },
  { "hint", required_argument, NULL, IGNORED },
  { "job-name", required_argument, NULL, 'J' },
  { "mem", required_argument, NULL, MEMORY },
  { "mem-bind", required_argument, NULL, IGNORED },
  { "mem-per-cpu", required_argument, NULL, MEMORY_PER_CPU },
  { "mpi", required_argument, NULL, IGNORED },
  { "no-kill", optional_argument, NULL, IGNORED },
  { "ntasks-per-core", required_argument, NULL, IGNORED },
  { "ntasks-per-socket", required_argument, NULL, IGNORED },
  { "oversubscribe", no_argument, NULL, IGNORED },
  { "partition", required_argument, NULL, IGNORED },
  { "propagate", optional_argument, NULL, IGNORED },
  { "quiet", no_argument, NULL, 'Q' },
  { "resv-ports", optional_argument, NULL, IGNORED },
  { "threads-per-core", required_argument, NULL, IGNORED },
  { "unbuffered", no_argument, NULL, 'u' },
  { "verbose", no_argument, NULL, IGNORED },
  { "wait", required_argument, NULL, IGNORED },
  { "whole", no_argument, NULL, IGNORED },
  { 0 },
};

/* These come before the options of srun. */
static const struct option sbatch_options[] = {
  { "array", required_argument, NULL, 'a' },   { "dependency", required_argument, NULL, 'd' },
  { "time", required_argument, NULL, 't' },    { "signal", required_argument, NULL, SIGNAL },
  { "wrap", required_argument, NULL, WRAP },   { "workdir", required_argument, NULL, 'D' },
  { "parsable", no_argument, NULL, PARSABLE }, { "wait", no_argument, NULL, 'W' },
};

static bool
parse_count (const char *text, unsigned *ret_count)
{
  char *end;
  unsigned long count = strtoul (text, &end, 10);

  *ret_count = (unsigned)count;
  return !*end && count > 0 && count <= MAX_COUNT;
}

static bool
parse_nodes (InfSrunOptions *options, char *text)
{
  const char *dash = strchr (text, '-');

  return parse_count (strndupa (text, strcspn (text, "-")), &options->min_nodes)
         && parse_count (dash ? dash + 1 : text, &options->max_nodes)
         && options->min_nodes <= options->max_nodes;
}

/* In Slurm, a number would select the output of one rank. */
static bool
parse_file (const char *text, const char **ret_pattern)
{
  *ret_pattern = strcmp (text, "all") == 0 ? NULL : text;
  return text[strspn (text, "0123456789")] != '\0';
}

/* Returns false if the option or its value is not supported. */
static bool
apply (InfSrunOptions *options, int option, char *value)
{
  switch (option)
    {
    case 'n':
      return parse_count (value, &options->n_ranks);
    case 'N':
      return parse_nodes (options, value);
    case 'c':
      return parse_count (value, &options->cpus_per_rank);
    case RANKS_PER_NODE:
      return parse_count (value, &options->ranks_per_node);
    case 'w':
      return *(options->node_list = value);
    case 'x':
      return *(options->excluded = value);
    case 'i':
      return *(options->input = value) && !strchr (value, '%');
    case 'o':
      return parse_file (value, &options->output);
    case 'e':
      return parse_file (value, &options->error);
    case 'D':
      return *(options->dir = value);
    case EXPORT:
      return *(options->exported = value) && !strstr (value, "=\"") && !strstr (value, "='");
    case OPEN_MODE:
      return (options->appends = strcmp (value, "append") == 0) || strcmp (value, "truncate") == 0;
    case 'l':
      return options->has_labels = true;
    case 'u':
      return options->is_unbuffered = true;
    case OVERLAP:
      return options->overlaps = true;
    case 'O':
      return options->overcommits = true;
    case 'm': /* The part after a colon only binds ranks to cores. */
      return strncmp (value, "block", strlen ("block")) == 0 || *value == '*';
    case 'K':
      options->kills_on_failure = !value || strcmp (value + (*value == '='), "0") != 0;
      return true;
    case GRES:
      return strcmp (value, "none") == 0;
    default:
      return option != '?' && option != ':';
    }
}

/* Returns the number of a signal such as "USR1", "SIGUSR1" or "10"; or 0. */
static int
parse_signal (const char *text)
{
  text += strncasecmp (text, "SIG", 3) == 0 ? 3 : 0;
  for (int number = 1; number <= SIGSYS; number++)
    if (atoi (text) == number || strcasecmp (text, sigabbrev_np (number) ?: "?") == 0)
      return number;
  return 0;
}

static bool
parse_memory (const char *text, unsigned *ret_size_mib)
{
  static const char units[] = "KMGT";
  char *end;
  double size = strtod (text, &end);
  const char *unit = strchr (units, *end ? toupper (*end++) : 'M');

  if (!isdigit (*text) || !unit || (*end && strcasecmp (end, "B") != 0))
    return false;
  *ret_size_mib = (unsigned)MIN (size * (1 << 10 * (unit - units)) / 1024, INT32_MAX);
  return true;
}

/* Like apply(), for sbatch. */
static bool
apply_for_script (InfSrunOptions *options, int option, char *value)
{
  switch (option)
    {
    case 'J':
      return *(options->name = value);
    case 'o':
      return *(options->output = value);
    case 'e':
      return *(options->error = value);
    case 'a':
      return *(options->array = value);
    case 'd':
      return (options->dependency = value);
    case WRAP:
      return *(options->wrapped = value);
    case 't':
      options->limit_s = 0;
      return !strcasecmp (value, "unlimited") || !strcasecmp (value, "infinite")
             || !strcmp (value, "-1")
             || (inf_slurm_parse_time (value, &options->limit_s) && options->limit_s <= UINT32_MAX);
    case SIGNAL: /* [B:]NAME[@SECONDS] */
      options->signals_script = inf_step_has_prefix (value, "B:");
      value += options->signals_script ? 2 : 0;
      options->signal = parse_signal (strndupa (value, strcspn (value, "@")));
      return options->signal
             && parse_count ((strchr (value, '@') ?: "@60") + 1, &options->signal_lead_s);
    case MEMORY:
    case MEMORY_PER_CPU:
      options->is_memory_per_cpu = option == MEMORY_PER_CPU;
      return parse_memory (value, &options->memory_mib);
    case EXCLUSIVE:
      options->is_exclusive = !value;
      return true;
    case PARSABLE:
      return options->is_parsable = true;
    case 'Q':
      return options->is_quiet = true;
    case 'W':
      return options->waits = true;
    default:
      return option != 'O' && option != OVERLAP && apply (options, option, value);
    }
}

static struct option *
add_ignored (struct option *end, const char *names, int has_value)
{
  for (char *rest = inf_step_need (strdup (names)); rest;)
    *end++ = (struct option){ strsep (&rest, " "), has_value, NULL, IGNORED };
  return end;
}

/* Of two options with the same name, getopt_long() takes the first. */
static const struct option *
get_sbatch_options (void)
{
  static struct option all[128];

  if (all[0].name)
    return all;
  struct option *end = mempcpy (all, sbatch_options, sizeof sbatch_options);
  end = mempcpy (end, long_options, sizeof long_options - sizeof *long_options);
  end = add_ignored (end, INF_SLURM_IGNORED_WITH_VALUE, required_argument);
  end = add_ignored (end, INF_SLURM_IGNORED_WITH_OPTIONAL_VALUE, optional_argument);
  add_ignored (end, INF_SLURM_IGNORED_FLAGS " requeue no-requeue", no_argument);
  return all;
}

static bool
parse (InfSrunOptions *options, int argc, char **argv, bool is_sbatch)
{
  const char *letters = is_sbatch ? SBATCH_SHORT_OPTIONS : SHORT_OPTIONS;
  const struct option *names = is_sbatch ? get_sbatch_options () : long_options;

  optind = 0;
  for (int start = 1, option; (option = getopt_long (argc, argv, letters, names, NULL)) != -1;
       start = optind)
    if (!(is_sbatch ? apply_for_script : apply) (options, option, optarg))
      {
        bool has_value = optind > start + 1;

        errno = 0;
        inf_step_fail ("'%s%s%s' is invalid, or not supported by Infinity", argv[start],
                       has_value ? " " : "", has_value ? argv[start + 1] : "");
        return false;
      }
  options->command = argv + optind;
  errno = 0;
  return true;
}

/* Prints an error on failure. @options points into @argv. */
bool
inf_srun_options_parse (InfSrunOptions *options, int argc, char **argv)
{
  *options = (InfSrunOptions){ .appends = inf_srun_rank_appends_by_default () };
  if (getenv ("SLURM_KILL_BAD_EXIT"))
    apply (options, 'K', getenv ("SLURM_KILL_BAD_EXIT"));
  return parse (options, argc, argv, false)
         && (options->command[0] || !inf_step_fail ("no program was given"));
}

/* Likewise for sbatch. The name and the numbers of ranks, CPUs and nodes get their defaults. */
bool
inf_sbatch_options_parse (InfSrunOptions *options, char **argv)
{
  *options = (InfSrunOptions){ .cpus_per_rank = 1 };
  if (!parse (options, inf_step_count_strings (argv), argv, true))
    return false;
  if (!options->name)
    options->name = options->wrapped ? "wrap" : basename (options->command[0] ?: "sbatch");
  if (options->min_nodes == 0)
    for (const char *item = options->node_list; item; item = strchr (item + 1, ','))
      options->min_nodes++;
  options->min_nodes = options->min_nodes ?: 1;
  options->n_ranks = options->n_ranks ?: options->min_nodes * (options->ranks_per_node ?: 1);
  options->min_nodes = MIN (options->min_nodes, options->n_ranks);
  options->max_nodes = MIN (options->max_nodes ?: MAX_COUNT, options->n_ranks);
  return true;
}
