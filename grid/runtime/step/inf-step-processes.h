#pragma once

#include <stdbool.h>
#include <sys/types.h>

/* The sandbox sends SIGURG to processes with this name, and then SIGTERM to those below them. */
#define INF_STEP_WRAPPER_NAME "tee"

bool inf_step_proc_has (pid_t pid, const char *name, char separator, const char *text,
                        size_t size_bytes);
pid_t inf_step_get_parent (pid_t pid);
bool inf_step_kill_children (pid_t parent, pid_t spared);
void inf_step_kill_descendants (void);
void inf_step_collect_cpu_time (void);
bool inf_step_may_be_saving (void);
void inf_step_terminate_descendants (pid_t root);
bool inf_step_is_terminating (void);
void inf_step_signal_programs (int number, pid_t wrapper, pid_t spared);
void inf_step_signal_launch (int number);
void inf_step_ignore_signals (void);
int inf_step_watch_signals (void);
bool inf_step_read_signals (int fd);
