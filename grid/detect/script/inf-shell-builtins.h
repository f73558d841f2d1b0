#pragma once

#include "grid/detect/script/inf-shell-expansion.h"
#include "grid/detect/script/inf-shell.h"

/* The commands of a shell that change its variables, its arguments or its folder. */

bool inf_shell_builtin_is_known (char **argv);
void inf_shell_builtin_run (InfShellExpander *expander, const InfShellCommand *command,
                            GPtrArray *locals);
char *inf_shell_builtin_assign (InfShellVariables *variables, const char *assignment);
