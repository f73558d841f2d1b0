#pragma once

#include <stdbool.h>
#include <stdint.h>

void inf_script_info_set_paths (const char *script, int output_fd, int error_fd);
void inf_script_info_set_times (long long left_us);
const char *inf_script_info_get_text (const char *variable);
long long inf_script_info_get_number (const char *variable);
long long inf_script_info_get_elapsed_s (void);
bool inf_script_info_has_id (const char *id);
const char *inf_script_info_format_duration (uint64_t seconds, bool has_hours);
int inf_step_scontrol (char **args);
