#pragma once

#include <glib.h>

/**
 * InfForeignOption:
 * @names: the option's names without dashes, separated by spaces; %NULL ends an array
 * @equivalent: (nullable): the long name of the equivalent Infinity option
 * @advice: (nullable): what to use instead, if there is no equivalent
 *
 * An option of mpirun or Slurm that users type out of habit.
 */
typedef struct
{
  const char *names;
  const char *equivalent;
  const char *advice;
} InfForeignOption;

/* An option with this argument description takes two arguments and receives them as
 * "NAME=VALUE". */
#define INF_OPTION_PAIR "NAME VALUE"

char **inf_argv_normalize (char **argv, const GOptionEntry *entries,
                           const InfForeignOption *foreign, gboolean is_strict, GError **error);
char **inf_argv_skip_option (char **words, const GOptionEntry *entries,
                             const InfForeignOption *foreign, const GOptionEntry **ret_incomplete);
char **inf_argv_protect_value (char **argv, const GOptionEntry *entries);
gboolean inf_argv_has_optional_value (const GOptionEntry *entry);
gboolean inf_argv_is_help (const char *word);
gboolean inf_argv_refuse_second_value (const char *option, const char *first, const char *second,
                                       GError **error);
