#pragma once

#include "cli/inf-command.h"

void inf_cli_register_commands (void);
int inf_cli_run_command (const InfCommand *command, int argc, char **argv);
int inf_cli_main (int argc, char **argv);
