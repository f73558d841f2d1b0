#pragma once

#include "cli/inf-command.h"

char **inf_completion_find (char **words);
char **inf_completion_get_options (const InfCommand *command);
