#pragma once

#include <glib.h>

/**
 * InfForeignOption:
 * @names: its names without dashes, separated by spaces; %NULL ends an array
 * @ours: (nullable): the long name of our option that means the same
 * @advice: (nullable): without @ours, what to do instead
 *
 * An option of another program that users type out of habit.
 */
typedef struct
{
  const char *names;
  const char *ours;
  const char *advice;
} InfForeignOption;

/* An option with this argument description takes two words, which reach it as "NAME=VALUE". */
#define INF_OPTION_PAIR "NAME VALUE"

char **inf_argv_normalize (char **argv, const GOptionEntry *entries,
                           const InfForeignOption *foreign, gboolean is_strict, GError **error);
