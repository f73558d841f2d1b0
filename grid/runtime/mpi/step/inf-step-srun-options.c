#include "grid/runtime/mpi/step/inf-step-srun-options.h"

#include "grid/runtime/mpi/step/inf-step-frame.h"
#include "grid/runtime/mpi/step/inf-step-task.h"

#include <errno.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>

#define MAX_COUNT 1000000

enum
{
  IGNORED = 256,
  TASKS_PER_NODE,
  EXPORT,
  OVERLAP,
  OPEN_MODE,
  GRES,
};

#define SHORT_OPTIONS "+:n:N:c:w:x:i:o:e:D:m:K::lOsJ:p:A:W:uvQk"

/* Options that are not listed could change the result, and are refused. */
static const struct option long_options[] = {
  { "ntasks", required_argument, NULL, 'n' },
  { "nodes", required_argument, NULL, 'N' },
  { "cpus-per-task", required_argument, NULL, 'c' },
  { "ntasks-per-node", required_argument, NULL, TASKS_PER_NODE },
  { "tasks-per-node", required_argument, NULL, TASKS_PER_NODE },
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
  { "exclusive", optional_argument, NULL, IGNORED },
  { "hint", required_argument, NULL, IGNORED },
  { "job-name", required_argument, NULL, IGNORED },
  { "mem", required_argument, NULL, IGNORED },
  { "mem-bind", required_argument, NULL, IGNORED },
  { "mem-per-cpu", required_argument, NULL, IGNORED },
  { "mpi", required_argument, NULL, IGNORED },
  { "no-kill", optional_argument, NULL, IGNORED },
  { "ntasks-per-core", required_argument, NULL, IGNORED },
  { "ntasks-per-socket", required_argument, NULL, IGNORED },
  { "oversubscribe", no_argument, NULL, IGNORED },
  { "partition", required_argument, NULL, IGNORED },
  { "propagate", optional_argument, NULL, IGNORED },
  { "quiet", no_argument, NULL, IGNORED },
  { "resv-ports", optional_argument, NULL, IGNORED },
  { "threads-per-core", required_argument, NULL, IGNORED },
  { "unbuffered", no_argument, NULL, 'u' },
  { "verbose", no_argument, NULL, IGNORED },
  { "wait", required_argument, NULL, IGNORED },
  { "whole", no_argument, NULL, IGNORED },
  { 0 },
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
  char *dash = strchr (text, '-');

  if (dash)
    *dash = '\0';
  return parse_count (text, &options->min_nodes)
         && parse_count (dash ? dash + 1 : text, &options->max_nodes)
         && options->min_nodes <= options->max_nodes;
}

/* In Slurm, a number would select the output of one task. */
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
      return parse_count (value, &options->n_tasks);
    case 'N':
      return parse_nodes (options, value);
    case 'c':
      return parse_count (value, &options->cpus_per_task);
    case TASKS_PER_NODE:
      return parse_count (value, &options->tasks_per_node);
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
      return *(options->exported = value);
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
    case 'm': /* The part after a colon only binds tasks to cores. */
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

/* Prints an error on failure. @options points into @argv. */
bool
inf_srun_options_parse (InfSrunOptions *options, int argc, char **argv)
{
  *options = (InfSrunOptions){ .appends = inf_step_task_appends_by_default () };
  if (getenv ("SLURM_KILL_BAD_EXIT"))
    apply (options, 'K', getenv ("SLURM_KILL_BAD_EXIT"));
  for (int start = optind, option;
       (option = getopt_long (argc, argv, SHORT_OPTIONS, long_options, NULL)) != -1; start = optind)
    if (!apply (options, option, optarg))
      {
        bool has_value = optind > start + 1;

        errno = 0;
        inf_step_fail ("'%s%s%s' is invalid, or not supported by Infinity", argv[start],
                       has_value ? " " : "", has_value ? argv[start + 1] : "");
        return false;
      }
  options->command = argv + optind;
  errno = 0;
  if (optind == argc)
    inf_step_fail ("no program was given");
  return optind < argc;
}
