#pragma once

#include <stdbool.h>
#include <stddef.h>

/* Runs in place of a script, and returns its exit status.
 *
 * @progress_fd: a pipe for report lines, which the runner prints between the script's own */
typedef int (*InfScriptMain) (char **argv, int progress_fd);

size_t inf_step_remove_warnings (char *data, size_t size_bytes);
int inf_script_runner_run (const char *output, const char *error, char **argv);
int inf_script_runner_run_main (const char *output, const char *error, char **argv,
                                InfScriptMain run_main);
int inf_step_module (void);
void inf_script_runner_set_environment (void);
