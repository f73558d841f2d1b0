#pragma once

/* The exit status for a failure of the remote shell itself, as with ssh. */
#define INF_STEP_EXIT_FAILED 255
#define INF_STEP_EXIT_NOT_FOUND 127
/* A shell reports a process that signal N has killed as this plus N. */
#define INF_STEP_EXIT_SIGNAL_BASE 128

int inf_step_fail (const char *format, ...) __attribute__ ((format (printf, 1, 2)));
void *inf_step_need (void *memory);
int inf_step_exit_status (int wait_status);
