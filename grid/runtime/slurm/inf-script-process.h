#pragma once

#include <stdbool.h>

bool inf_script_process_set_variables (void);
bool inf_script_process_prepare (const char *path, unsigned cpus_per_rank);
bool inf_script_process_enter_dir (void);
int inf_script_process_exec (char *path, char **args, bool may_be_program);
