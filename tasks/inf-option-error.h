#pragma once

#include "tasks/inf-task-error.h"

/* For getopt's option string. The optional argument keeps "-host" from being read as "-h -o st". */
#define INF_OPTION_HELP_LETTERS "h::V::"

bool inf_option_check (int option, char **argv, InfTaskError *error);
