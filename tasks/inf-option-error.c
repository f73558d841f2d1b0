#include "tasks/inf-option-error.h"

#include <getopt.h>

/**
 * inf_option_check:
 * @option: the last result of getopt_long(), whose option string must start with ":" and include
 *   %INF_OPTION_HELP_LETTERS
 * @error: set to %INF_BUILTIN_USAGE for an unknown option or a missing value
 */
bool
inf_option_check (int option, char **argv, InfBuiltinError *error)
{
  if (option == ':')
    return inf_builtin_error_set (error, INF_BUILTIN_USAGE,
                                  "option '%.256s' needs a value; try '--help'", argv[optind - 1]);
  if (option == '?' || ((option == 'h' || option == 'V') && optarg))
    return inf_builtin_error_set (error, INF_BUILTIN_USAGE, "unknown option '%.256s'; try '--help'",
                                  argv[optind - 1]);
  return true;
}
