#include "tasks/integers/inf-integer-options.h"

#include "tasks/integers/inf-integer-parser.h"
#include "tasks/inf-option-error.h"
#include "tasks/inf-option-number.h"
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
take_input (const char *path, InfIntegerOptions *options, InfTaskError *error)
{
  if (options->input)
    return inf_task_error_set (error, INF_TASK_USAGE,
                               "%.256s: one input file is expected, not several; try --help", path);
  options->input = path;
  return true;
}

static bool
take_option (int option, InfIntegerOptions *options, InfTaskError *error)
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
      return inf_task_error_set (error, INF_TASK_USAGE, "unknown option; try --help");
    }
}

/**
 * inf_integer_options_parse:
 * @argc: main's
 * @argv: main's; the options point into it
 * @default_output: the output's name where none is given
 * @ret_options: (out): the options; left alone on failure
 * @error: set to %INF_TASK_USAGE on failure
 */
bool
inf_integer_options_parse (int argc, char **argv, const char *default_output,
                           InfIntegerOptions *ret_options, InfTaskError *error)
{
  InfIntegerOptions options = { .output = default_output,
                                .n_generated = INF_RANDOM_INTEGERS_N,
                                .seed = INF_RANDOM_INTEGERS_SEED };
  int option;

  optind = 0;
  opterr = 0;
  while (
      (option = getopt_long (argc, argv, ":i:o:g:s:w:" INF_OPTION_HELP_LETTERS, long_options, NULL))
      != -1)
    if (!inf_option_check (option, argv, error) || !take_option (option, &options, error))
      return false;
  for (; optind < argc; optind++)
    if (!take_input (argv[optind], &options, error))
      return false;
  if (options.input && options.is_generated)
    return inf_task_error_set (
        error, INF_TASK_USAGE,
        "integers are either read from a file or generated; leave out --input, or --generate, "
        "--seed and --write-input");
  *ret_options = options;
  return true;
}

void
inf_integer_options_print_help (const char *name, const char *what, const char *default_output)
{
  printf ("usage: mpiexec -np RANKS %s [OPTION...] [FILE]\n"
          "\n"
          "Writes the exact %s of integers of any sign and size, computed by all ranks.\n"
          "\n"
          "  -i, --input FILE        integers in decimal between white space; - is standard input\n"
          "  -o, --output FILE       where the %s goes (%s)\n"
          "  -g, --generate N        N random 64-bit integers instead of a file (%d)\n"
          "  -s, --seed S            which ones: the same S gives the same integers on any\n"
          "                          number of ranks (%d)\n"
          "  -w, --write-input FILE  write the generated integers too, one a line\n"
          "  -h, --help              this text\n"
          "  -V, --version           the version\n"
          "\n"
          "An integer is an optional + or - and up to %zu digits. With neither FILE nor\n"
          "--generate, standard input is read; if it is empty, random integers are generated.\n"
          "\n"
          "Exit status: 0 success, 2 usage, 65 the input is not integers, 74 a file can't be read\n"
          "or written. The output file appears whole or not at all.\n",
          name, what, what, default_output, INF_RANDOM_INTEGERS_N, INF_RANDOM_INTEGERS_SEED,
          INF_INTEGER_MAX_DIGITS);
}
