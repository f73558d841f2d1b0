#include "tasks/inf-option-error.h"

#include <getopt.h>
#include <string.h>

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

/**
 * inf_option_check_repetition:
 * @option: the last result of getopt_long(), which is an ASCII character or a smaller number
 * @known: the table of long options
 * @error: set to %INF_BUILTIN_USAGE if the option had another value before
 *
 * Records the value of an option that takes at most one.
 */
bool
inf_option_check_repetition (InfOptionValues *values, int option, const struct option *known,
                             InfBuiltinError *error)
{
  const char *earlier = values->texts[option];

  values->texts[option] = optarg;
  if (!earlier || !optarg || strcmp (earlier, optarg) == 0)
    return true;
  while (known->val != option)
    known++;
  return inf_builtin_error_set (
      error, INF_BUILTIN_USAGE,
      "--%s takes one value, but was given '%.128s' and '%.128s'; remove one of them", known->name,
      earlier, optarg);
}
