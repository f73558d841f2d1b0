#pragma once

#include "cli/inf-command.h"

char *inf_help_format_overview (void);
const char *inf_help_get_welcome (void);
char *inf_help_format_builtins (void);
char *inf_help_format_group (const char *group);
char *inf_help_format_command (const InfCommand *command);
char *inf_help_format_brief (const InfCommand *command);

gboolean inf_help_is_builtin (const char *name);
void inf_help_exec_builtin (const char *builtin, GError **error);
const char *inf_help_find_equivalent (const char *first, const char *second);
void inf_help_set_unknown_command_error (char **words, GError **error);
