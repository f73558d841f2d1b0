#pragma once

#include <stdbool.h>
#include <stddef.h>

size_t inf_step_remove_warnings (char *data, size_t size_bytes);
int inf_step_script_run (const char *output, const char *error, char **argv);
int inf_step_scontrol (char **args);
int inf_step_module (void);
int inf_step_script_exec (char *path, char **args, bool may_be_program);
bool inf_step_script_prepare (const char *path, unsigned cpus_per_task);
void inf_step_script_set_environment (void);
