#pragma once

int inf_step_script_run (const char *output, const char *error, char **argv);
int inf_step_scontrol (char **args);
int inf_step_module (void);
