#pragma once

#include "common/inf-slurm-row.h"

void inf_script_info_set_paths (const char *script, int output_fd, int error_fd);
void inf_script_info_set_times (long long left_us);
const char *inf_script_info_get_text (const char *variable);
long long inf_script_info_get_number (const char *variable);
bool inf_script_info_has_id (const char *id);
InfSlurmRow inf_script_info_describe (unsigned *ret_n_ranks);
int inf_step_scontrol (char **args);
