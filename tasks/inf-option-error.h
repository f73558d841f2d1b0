#pragma once

#include "tasks/inf-builtin-error.h"

/* The -h and -V options, for getopt's option string. They take an optional argument, so that
 * "-host" is not read as "-h -o st". */
#define INF_OPTION_HELP_LETTERS "h::V::"

bool inf_option_check (int option, char **argv, InfBuiltinError *error);
