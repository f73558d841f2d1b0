#pragma once

#include <stdbool.h>
#include <sys/types.h>

/* Decides whether the copying ends soon after @program has exited, although processes that it left
 * behind keep its streams open. */
typedef bool (*InfTeeEndFunc) (pid_t program);

bool inf_tee_output_connect_to_srun (void);
bool inf_tee_output_has_srun (void);
bool inf_tee_output_needs_pipes (void);
int inf_tee_output_open_log (void);
bool inf_tee_output_copy (int output_fd, int error_fd, int log_fd, pid_t program,
                          InfTeeEndFunc ends_with_program);
int inf_tee_output_start_copier (void);
