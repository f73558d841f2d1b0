#include "tasks/integers/inf-integer-options.h"

#include "tasks/inf-option-error.h"
#include "tasks/inf-option-number.h"
#include "tasks/integers/inf-integer-parser.h"
#include "tasks/integers/inf-random-integers.h"

#include <getopt.h>
#include <stdio.h>

enum
{
  OPTION_INPUT = 'i',
  OPTION_OUTPUT = 'o',
  OPTION_GENERATE = 'g',
  OPTION_SEED = 's',
  OPTION_WRITE_INPUT = 'w',
  OPTION_HELP = 'h',
  OPTION_VERSION = 'V',
};

static const struct option long_options[] = {
  { "input", required_argument, NULL, OPTION_INPUT },
  { "output", required_argument, NULL, OPTION_OUTPUT },
  { "generate", required_argument, NULL, OPTION_GENERATE },
  { "seed", required_argument, NULL, OPTION_SEED },
  { "write-input", required_argument, NULL, OPTION_WRITE_INPUT },
  { "help", no_argument, NULL, OPTION_HELP },
  { "version", no_argument, NULL, OPTION_VERSION },
  { NULL, 0, NULL, 0 },
};

static bool
take_input (const char *path, InfIntegerOptions *options, InfBuiltinError *error)
{
  if (options->input)
    return inf_builtin_error_set (error, INF_BUILTIN_USAGE,
                                  "unexpected second input file '%.256s'; try '--help'", path);
  options->input = path;
  return true;
}

static bool
take_option (int option, InfIntegerOptions *options, InfBuiltinError *error)
{
  switch (option)
    {
    case OPTION_INPUT:
      return take_input (optarg, options, error);
    case OPTION_OUTPUT:
      options->output = optarg;
      return true;
    case OPTION_WRITE_INPUT:
      options->is_generated = true;
      options->write_input = optarg;
      return true;
    case OPTION_GENERATE:
      options->is_generated = true;
      return inf_option_parse_number ("--generate", optarg, 0, UINT64_MAX, &options->n_generated,
                                      error);
    case OPTION_SEED:
      options->is_generated = true;
      return inf_option_parse_number ("--seed", optarg, 0, UINT64_MAX, &options->seed, error);
    case OPTION_HELP:
      options->help = true;
      return true;
    case OPTION_VERSION:
      options->version = true;
      return true;
    default:
      return inf_builtin_error_set (error, INF_BUILTIN_USAGE, "unknown option; try '--help'");
    }
}

/**
 * inf_integer_options_parse:
 * @argv: must outlive the options
 * @ret_options: (out): unchanged on failure
 * @error: set to %INF_BUILTIN_USAGE on failure
 */
bool
inf_integer_options_parse (int argc, char **argv, const char *default_output,
                           InfIntegerOptions *ret_options, InfBuiltinError *error)
{
  InfIntegerOptions options = { .output = default_output,
                                .n_generated = INF_RANDOM_INTEGERS_N,
                                .seed = INF_RANDOM_INTEGERS_SEED };
  InfOptionValues values = { 0 };
  int option;

  optind = 0;
  opterr = 0;
  while (
      (option = getopt_long (argc, argv, ":i:o:g:s:w:" INF_OPTION_HELP_LETTERS, long_options, NULL))
      != -1)
    if (!inf_option_check (option, argv, error) || !take_option (option, &options, error)
        || !inf_option_check_repetition (&values, option, long_options, error))
      return false;
  for (; optind < argc; optind++)
    if (!take_input (argv[optind], &options, error))
      return false;
  if (options.input && options.is_generated)
    return inf_builtin_error_set (
        error, INF_BUILTIN_USAGE,
        "cannot use an input file with '--generate', '--seed' or '--write-input'");
  *ret_options = options;
  return true;
}

void
inf_integer_options_print_help (const char *name, const char *result_name,
                                const char *default_output)
{
  printf ("Usage: infinity run [RUN-OPTION...] %s [OPTION...] [FILE]\n"
          "   or: mpiexec -np RANKS %s [OPTION...] [FILE]\n"
          "\n"
          "Compute the exact %s of integers of any sign and size, using all ranks.\n"
          "\n"
          "  -i, --input FILE        Read decimal integers, separated by white space, from\n"
          "                          FILE (default: standard input, also written as '-')\n"
          "  -o, --output FILE       Write the %s to FILE (default: %s)\n"
          "  -g, --generate N        Use N random 64-bit integers as input\n"
          "                          (default: %d)\n"
          "  -s, --seed N            Seed the random integers with N; they do not depend on\n"
          "                          the number of ranks (default: %d)\n"
          "  -w, --write-input FILE  Also write the random integers to FILE, one per line\n"
          "  -h, --help              Show this help\n"
          "  -V, --version           Show the version\n"
          "\n"
          "An integer is an optional + or - and up to %zu digits. Without FILE or\n"
          "--generate, integers are read from standard input, or generated if it is empty.\n"
          "\n"
          "Example:\n"
          "  infinity run -n 4 %s --generate 1000\n"
          "\n"
          "Exit status: 0 success, 2 usage error, 65 invalid input, 74 I/O error. The\n"
          "output file is created only on success.\n",
          name, name, result_name, result_name, default_output, INF_RANDOM_INTEGERS_N,
          INF_RANDOM_INTEGERS_SEED, INF_INTEGER_MAX_DIGITS, name);
}
