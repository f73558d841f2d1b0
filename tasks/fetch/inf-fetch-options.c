#include "tasks/fetch/inf-fetch-options.h"

#include "tasks/inf-option-error.h"
#include "tasks/inf-option-number.h"
#include "tasks/inf-task-memory.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>

enum
{
  OPTION_STATIC = 1,
  OPTION_PER_HOST,
  OPTION_MAX_SIZE,
  OPTION_IGNORE_ROBOTS,
};

static const struct option long_options[] = {
  { "input", required_argument, NULL, 'i' },
  { "head", no_argument, NULL, 'I' },
  { "bodies", no_argument, NULL, 'b' },
  { "resume", required_argument, NULL, 'r' },
  { "concurrency", required_argument, NULL, 'c' },
  { "per-host", required_argument, NULL, OPTION_PER_HOST },
  { "timeout", required_argument, NULL, 't' },
  { "retries", required_argument, NULL, 'R' },
  { "max-size", required_argument, NULL, OPTION_MAX_SIZE },
  { "ignore-robots", no_argument, NULL, OPTION_IGNORE_ROBOTS },
  { "static", no_argument, NULL, OPTION_STATIC },
  { "help", no_argument, NULL, 'h' },
  { "version", no_argument, NULL, 'V' },
  { NULL, 0, NULL, 0 },
};

static bool
take_option (int option, InfFetchOptions *options, InfTaskError *error)
{
  switch (option)
    {
    case 'i':
      if (options->input)
        return inf_task_error_set (error, INF_TASK_USAGE,
                                   "%.256s: one input file is expected, not several; try --help",
                                   optarg);
      options->input = optarg;
      return true;
    case 'I':
      options->head = true;
      return true;
    case 'b':
      options->bodies = true;
      return true;
    case 'r':
      options->resume[options->n_resume++] = optarg;
      return true;
    case 'c':
      return inf_option_parse_number ("--concurrency", optarg, 1, 1000, &options->concurrency,
                                      error);
    case OPTION_PER_HOST:
      return inf_option_parse_number ("--per-host", optarg, 1, 100000, &options->per_host, error);
    case 't':
      return inf_option_parse_number ("--timeout", optarg, 1, 3600, &options->timeout_s, error);
    case 'R':
      return inf_option_parse_number ("--retries", optarg, 0, 10, &options->retries, error);
    case OPTION_MAX_SIZE:
      return inf_option_parse_number ("--max-size", optarg, 1, INT64_MAX, &options->max_size_bytes,
                                      error);
    case OPTION_IGNORE_ROBOTS:
      options->ignore_robots = true;
      return true;
    case OPTION_STATIC:
      options->is_static = true;
      return true;
    case 'h':
      options->help = true;
      return true;
    default:
      options->version = true;
      return true;
    }
}

/**
 * inf_fetch_options_parse:
 * @argc: main's
 * @argv: main's; the options point into it
 * @ret_options: (out): the options, also where they are wrong; inf_fetch_options_clear() releases
 *   them
 * @error: set to %INF_TASK_USAGE on failure
 */
bool
inf_fetch_options_parse (int argc, char **argv, InfFetchOptions *ret_options, InfTaskError *error)
{
  InfFetchOptions *options = ret_options;
  int option;

  *options = (InfFetchOptions){ .resume = inf_task_alloc ((size_t)argc + 1, sizeof (char *)),
                                .concurrency = 32,
                                .per_host = 4,
                                .timeout_s = 30,
                                .retries = 2,
                                .max_size_bytes = 1 << 30 };
  optind = 0;
  opterr = 0;
  while ((option
          = getopt_long (argc, argv, ":i:Ibr:c:t:R:" INF_OPTION_HELP_LETTERS, long_options, NULL))
         != -1)
    if (!inf_option_check (option, argv, error) || !take_option (option, options, error))
      return false;
  options->urls = argv + optind;
  options->n_urls = argc - optind;
  if (options->head && options->bodies)
    return inf_task_error_set (error, INF_TASK_USAGE,
                               "an answer to HEAD has no body: leave out --head or --bodies");
  if (!options->help && !options->version && !options->input && options->n_urls == 0)
    return inf_task_error_set (error, INF_TASK_USAGE,
                               "nothing to fetch: name URLs, or a file of them with --input");
  return true;
}

void
inf_fetch_options_clear (InfFetchOptions *options)
{
  free (options->resume);
  options->resume = NULL;
}

void
inf_fetch_options_print_help (void)
{
  puts (
      "usage: mpiexec -np RANKS taskfetch [OPTION...] [URL...]\n"
      "\n"
      "Fetches URLs by HTTP on all ranks, and writes a line of JSON for each.\n"
      "\n"
      "  -i, --input FILE       URLs, one a line; # begins a comment; - is standard input\n"
      "  -I, --head             ask for headers only\n"
      "  -b, --bodies           keep what servers send, in fetch-RANK.warc.gz\n"
      "  -r, --resume FILE      an earlier fetch.jsonl or fetch-RANK.jsonl: takes over its lines,\n"
      "                         and fetches only what has no answer; may be repeated\n"
      "  -c, --concurrency N    URLs at once on each rank (32)\n"
      "      --per-host N       URLs at once of one host, over all ranks (4)\n"
      "  -t, --timeout SECONDS  give up on a server that is silent, or slower than 1 KiB/s,\n"
      "                         for so long (30)\n"
      "  -R, --retries N        how often to try again after an error that may pass (2)\n"
      "      --max-size BYTES   give up on longer bodies, once unpacked (1073741824)\n"
      "      --ignore-robots    fetch also what a host's robots.txt asks not to\n"
      "      --static           give each rank its part of the list at the start\n"
      "  -h, --help             this text\n"
      "  -V, --version          the version\n"
      "\n"
      "Writes fetch.jsonl, or fetch-RANK.jsonl where it is long or the job ended early. A URL\n"
      "that can't be fetched is a line with an error, not a failed job. Proxies are taken from\n"
      "http_proxy, https_proxy, all_proxy and no_proxy.\n"
      "\n"
      "Exit status: 0 success, 2 usage, 65 the list is not URLs, 74 a file can't be read or\n"
      "written.");
}
