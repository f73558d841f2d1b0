#pragma once

#include "tasks/inf-builtin-error.h"

#include <getopt.h>

/* The -h and -V options, for getopt's option string. They take an optional argument, so that
 * "-host" is not read as "-h -o st". */
#define INF_OPTION_HELP_LETTERS "h::V::"

/* The value that each option was given so far, or NULL. */
typedef struct
{
  const char *texts[128];
} InfOptionValues;

bool inf_option_check (int option, char **argv, InfBuiltinError *error);
bool inf_option_check_repetition (InfOptionValues *values, int option, const struct option *known,
                                  InfBuiltinError *error);
