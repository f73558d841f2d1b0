#pragma once

#include "grid/detect/script/inf-shell.h"

/**
 * InfShellPathFunc:
 * @name: a word that may be a path: absolute, or relative to the command's folder
 * @is_guess: whether the command may need nothing there. It is the known part of a path, or a
 *   folder that is only assigned to a variable
 */
typedef void (*InfShellPathFunc) (const char *name, bool is_guess, gpointer user_data);

void inf_shell_paths_find (const InfShellCommand *command, InfShellPathFunc func,
                           gpointer user_data);
