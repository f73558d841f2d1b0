#pragma once

#include <glib.h>

char *inf_program_guess_command (const char *folder);
