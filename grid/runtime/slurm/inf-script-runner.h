#pragma once

#include <stdbool.h>
#include <stddef.h>

size_t inf_step_remove_warnings (char *data, size_t size_bytes);
int inf_script_runner_run (const char *output, const char *error, char **argv);
int inf_step_scontrol (char **args);
int inf_step_module (void);
int inf_script_runner_exec (char *path, char **args, bool may_be_program);
bool inf_script_runner_prepare (const char *path, unsigned cpus_per_rank);
void inf_script_runner_set_environment (void);
