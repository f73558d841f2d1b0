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
                                   "unexpected second input file '%.256s'; try '--help'", optarg);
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
 * @argv: must outlive the options
 * @ret_options: (out): set even on failure; release it with inf_fetch_options_clear()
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
    return inf_task_error_set (
        error, INF_TASK_USAGE,
        "cannot use '--head' with '--bodies': a response to HEAD has no body");
  if (!options->help && !options->version && !options->input && options->n_urls == 0)
    return inf_task_error_set (error, INF_TASK_USAGE,
                               "no URLs given; pass them as arguments or in a file with '--input'");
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
  puts ("Usage: infinity run [RUN-OPTION...] taskfetch [OPTION...] [URL...]\n"
        "   or: mpiexec -np RANKS taskfetch [OPTION...] [URL...]\n"
        "\n"
        "Fetch URLs over HTTP on all ranks, and write one line of JSON per URL.\n"
        "\n"
        "  -i, --input FILE       Read URLs from FILE, one per line\n"
        "                         ('-' for standard input)\n"
        "  -I, --head             Request only the headers\n"
        "  -b, --bodies           Save the responses in fetch-RANK.warc.gz\n"
        "  -r, --resume FILE      Reuse the results in FILE, the output of an earlier\n"
        "                         run, and fetch only missing and failed URLs\n"
        "                         (may be repeated)\n"
        "  -c, --concurrency N    Fetch up to N URLs at a time per rank (default: 32)\n"
        "      --per-host N       Fetch up to N URLs at a time from one web server,\n"
        "                         across all ranks (default: 4)\n"
        "  -t, --timeout SECONDS  Give up after SECONDS without a connection or below\n"
        "                         1 KiB/s (default: 30)\n"
        "  -R, --retries N        Retry up to N times after a temporary error\n"
        "                         (default: 2)\n"
        "      --max-size BYTES   Give up on bodies over BYTES after decompression\n"
        "                         (default: 1073741824)\n"
        "      --ignore-robots    Also fetch URLs that robots.txt disallows\n"
        "      --static           Split the list equally among the ranks at the start\n"
        "                         (default: assign URLs as ranks become free)\n"
        "  -h, --help             Show this help\n"
        "  -V, --version          Show the version\n"
        "\n"
        "Results go to fetch.jsonl. They stay in one fetch-RANK.jsonl per rank if they\n"
        "are very large or the job ends early. A URL that cannot be fetched gets a line\n"
        "with an error and does not fail the job. Proxies are read from http_proxy,\n"
        "https_proxy, all_proxy and no_proxy.\n"
        "\n"
        "Example:\n"
        "  infinity run taskfetch --bodies https://example.org/ https://example.com/\n"
        "\n"
        "Exit status: 0 success, 2 usage error, 65 invalid URL list, 74 I/O error.");
}
