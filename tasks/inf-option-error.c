#include "tasks/inf-option-error.h"

#include <getopt.h>

/**
 * inf_option_check:
 * @option: what getopt_long() just returned, for an option string that starts with ":" and has
 *   %INF_OPTION_HELP_LETTERS
 * @argv: main's
 * @error: set to %INF_TASK_USAGE for an unknown option or a missing value
 */
bool
inf_option_check (int option, char **argv, InfTaskError *error)
{
  if (option == ':')
    return inf_task_error_set (error, INF_TASK_USAGE, "%.256s needs a value; try --help",
                               argv[optind - 1]);
  if (option == '?' || ((option == 'h' || option == 'V') && optarg))
    return inf_task_error_set (error, INF_TASK_USAGE, "%.256s is not an option; try --help",
                               argv[optind - 1]);
  return true;
}
