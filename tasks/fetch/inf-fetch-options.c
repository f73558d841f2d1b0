#include "tasks/fetch/inf-fetch-options.h"

#include "tasks/inf-builtin-memory.h"
#include "tasks/inf-option-error.h"
#include "tasks/inf-option-number.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum
{
  OPTION_STATIC = 1,
  OPTION_PER_HOST,
  OPTION_MAX_SIZE,
  OPTION_IGNORE_ROBOTS,
  OPTION_STDOUT,
  OPTION_DATA_BINARY,
};

static const struct option long_options[] = {
  { "input", required_argument, NULL, 'i' },
  { "head", no_argument, NULL, 'I' },
  { "remote-name", no_argument, NULL, 'O' },
  { "stdout", no_argument, NULL, OPTION_STDOUT },
  { "header", required_argument, NULL, 'H' },
  { "data", required_argument, NULL, 'd' },
  { "data-binary", required_argument, NULL, OPTION_DATA_BINARY },
  { "request", required_argument, NULL, 'X' },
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
take_option (int option, InfFetchOptions *options, InfBuiltinError *error)
{
  switch (option)
    {
    case 'i':
      if (options->input)
        return inf_builtin_error_set (error, INF_BUILTIN_USAGE,
                                      "unexpected second input file '%.256s'; try '--help'",
                                      optarg);
      options->input = optarg;
      return true;
    case 'I':
      options->head = true;
      return true;
    case 'O':
      options->to_files = true;
      return true;
    case OPTION_STDOUT:
      options->to_stdout = true;
      return true;
    case 'H':
      options->headers[options->n_headers++] = optarg;
      return true;
    case 'd':
    case OPTION_DATA_BINARY:
      options->data[options->n_data++] = (InfFetchData){ optarg, option == OPTION_DATA_BINARY };
      return true;
    case 'X':
      options->method = optarg;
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

static bool
choose_method (InfFetchOptions *options, InfBuiltinError *error)
{
  const char *method = options->method;

  if (!method)
    method = options->head ? "HEAD" : options->n_data > 0 ? "POST" : "GET";
  if (!*method || method[strspn (method, "ABCDEFGHIJKLMNOPQRSTUVWXYZ-")]
      || strcmp (method, "CONNECT") == 0)
    return inf_builtin_error_set (error, INF_BUILTIN_USAGE,
                                  "--request: expected a method such as POST or PUT, found '%.80s'",
                                  method);
  if (options->head && strcmp (method, "HEAD") != 0)
    return inf_builtin_error_set (error, INF_BUILTIN_USAGE, "cannot use '--head' with '--request'");
  options->method = method;
  options->head = strcmp (method, "HEAD") == 0;
  return true;
}

static bool
check_combination (const InfFetchOptions *options, InfBuiltinError *error)
{
  const char *with_body = options->to_files    ? "--remote-name"
                          : options->to_stdout ? "--stdout"
                                               : NULL;

  if (options->head && with_body)
    return inf_builtin_error_set (error, INF_BUILTIN_USAGE,
                                  "cannot use '--head' with '%s': a response to HEAD has no body",
                                  with_body);
  if (options->head && options->n_data > 0)
    return inf_builtin_error_set (error, INF_BUILTIN_USAGE,
                                  "cannot use '--head' with '--data': a HEAD request has no body");
  if (options->to_stdout && options->n_resume > 0)
    return inf_builtin_error_set (error, INF_BUILTIN_USAGE,
                                  "cannot use '--stdout' with '--resume': the earlier bodies would "
                                  "be missing");
  return true;
}

/* Takes the arguments that are not options. "-" stands for a list on standard input, which is also
 * the default. */
static bool
take_urls (InfFetchOptions *options, char **words, int n_words, InfBuiltinError *error)
{
  int n_readers = 0;

  for (int i = 0; i < n_words; i++)
    if (strcmp (words[i], "-") != 0)
      options->urls[options->n_urls++] = words[i];
    else if (options->input && strcmp (options->input, "-") != 0)
      return inf_builtin_error_set (error, INF_BUILTIN_USAGE,
                                    "unexpected second input file '-'; try '--help'");
    else
      options->input = "-";
  if (!options->input && options->n_urls == 0)
    options->input = "-";
  n_readers += options->input && strcmp (options->input, "-") == 0;
  for (int i = 0; i < options->n_headers; i++)
    n_readers += strcmp (options->headers[i], "@-") == 0;
  for (int i = 0; i < options->n_data; i++)
    n_readers += strcmp (options->data[i].text, "@-") == 0;
  if (n_readers > 1)
    return inf_builtin_error_set (
        error, INF_BUILTIN_USAGE,
        "standard input can provide only one of the URL list, the headers "
        "and the data");
  return true;
}

/**
 * inf_fetch_options_parse:
 * @argv: must outlive the options
 * @ret_options: (out): set even on failure; release it with inf_fetch_options_clear()
 * @error: set to %INF_BUILTIN_USAGE on failure
 */
bool
inf_fetch_options_parse (int argc, char **argv, InfFetchOptions *ret_options,
                         InfBuiltinError *error)
{
  InfFetchOptions *options = ret_options;
  InfOptionValues values = { 0 };
  int option;

  *options = (InfFetchOptions){ .urls = inf_builtin_alloc ((size_t)argc + 1, sizeof (char *)),
                                .resume = inf_builtin_alloc ((size_t)argc + 1, sizeof (char *)),
                                .headers = inf_builtin_alloc ((size_t)argc + 1, sizeof (char *)),
                                .data = inf_builtin_alloc ((size_t)argc + 1, sizeof (InfFetchData)),
                                .concurrency = 32,
                                .per_host = 4,
                                .timeout_s = 30,
                                .retries = 2,
                                .max_size_bytes = 1 << 30 };
  optind = 0;
  opterr = 0;
  while ((option = getopt_long (argc, argv, ":i:IOH:d:X:r:c:t:R:" INF_OPTION_HELP_LETTERS,
                                long_options, NULL))
         != -1)
    {
      bool is_list
          = option == 'H' || option == 'd' || option == OPTION_DATA_BINARY || option == 'r';

      if (!inf_option_check (option, argv, error) || !take_option (option, options, error))
        return false;
      if (!is_list && !inf_option_check_repetition (&values, option, long_options, error))
        return false;
    }
  return choose_method (options, error) && check_combination (options, error)
         && take_urls (options, argv + optind, argc - optind, error);
}

void
inf_fetch_options_clear (InfFetchOptions *options)
{
  free (options->urls);
  free (options->resume);
  free (options->headers);
  free (options->data);
  *options = (InfFetchOptions){ .urls = NULL };
}

void
inf_fetch_options_print_help (void)
{
  puts ("Usage: infinity run [RUN-OPTION...] taskfetch [OPTION...] [URL...]\n"
        "   or: mpiexec -np RANKS taskfetch [OPTION...] [URL...]\n"
        "\n"
        "Fetch URLs over HTTP on all ranks, and write one line of JSON per URL.\n"
        "Without URLs or --input, or with '-', read the list from standard input.\n"
        "\n"
        "  -i, --input FILE       Read URLs from FILE, one per line\n"
        "  -O, --remote-name      Save each body in files/, named after its URL\n"
        "      --stdout           Print the bodies at the end, in the order of the list\n"
        "  -I, --head             Request only the headers\n"
        "  -H, --header HEADER    Send 'Name: value', or each line of @FILE, to the\n"
        "                         listed servers (may be repeated)\n"
        "  -d, --data DATA        POST DATA, or @FILE without its line breaks\n"
        "      --data-binary DATA POST DATA, or @FILE as it is\n"
        "  -X, --request METHOD   Use METHOD (default: GET, or POST with data)\n"
        "  -r, --resume FILE      Reuse the results in FILE, the output of an earlier\n"
        "                         run, and fetch only missing and failed URLs\n"
        "                         (may be repeated)\n"
        "  -c, --concurrency N    Fetch up to N URLs at a time per rank (default: 32)\n"
        "      --per-host N       Fetch up to N URLs at a time from one web server,\n"
        "                         across all ranks (default: 4)\n"
        "  -t, --timeout SECONDS  Give up after SECONDS without a connection or below\n"
        "                         1 KiB/s (default: 30)\n"
        "  -R, --retries N        Retry up to N times after a temporary error\n"
        "                         (default: 2); a POST only if it had no effect\n"
        "      --max-size BYTES   Give up on bodies over BYTES after decompression\n"
        "                         (default: 1073741824)\n"
        "      --ignore-robots    Also fetch URLs that robots.txt disallows\n"
        "      --static           Split the list equally among the ranks at the start\n"
        "                         (default: assign URLs as ranks become free)\n"
        "  -h, --help             Show this help\n"
        "  -V, --version          Show the version\n"
        "\n"
        "Results go to fetch.jsonl. They stay in one fetch-RANK.jsonl per rank if they\n"
        "are very large or the job ends early. A URL that is malformed or cannot be\n"
        "fetched gets a line with an error. Proxies are read from http_proxy,\n"
        "https_proxy, all_proxy and no_proxy.\n"
        "\n"
        "Examples:\n"
        "  infinity run -N 4 --to pages taskfetch -O <urls.txt\n"
        "  infinity run taskfetch --stdout -d 'q=mpi' https://example.org/search\n"
        "\n"
        "Exit status: 0 if at least one URL was fetched, 69 if none was, 2 usage error,\n"
        "65 invalid input, 74 I/O error.");
}
