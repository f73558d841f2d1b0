#pragma once

#include <glib.h>

char *inf_program_guess_command (const char *folder);
gboolean inf_program_guess_is_workflow (const char *command);
