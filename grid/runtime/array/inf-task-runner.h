#pragma once

#include <sys/types.h>

void inf_task_runner_map_state (int fd);
char **inf_task_runner_find_command (char **words);
int inf_task_runner_run (char **words, pid_t server);
