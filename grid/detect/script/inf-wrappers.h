#pragma once

#include <glib.h>

/* The programs that run a command among their arguments. Each @name is a base name. */

bool inf_wrapper_is_known (const char *name);
bool inf_wrapper_is_launcher (const char *name);
bool inf_wrapper_is_value (const char *name, const char *const *args, const char *const *arg);

bool inf_wrapper_is_shell (const char *name);
const char *const *inf_wrapper_skip_shell_options (const char *const *args, bool *ret_is_inline);
