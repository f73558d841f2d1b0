#pragma once

#include <sys/types.h>

void inf_step_batch_map_state (int fd);
char **inf_step_batch_find_command (char **words);
int inf_step_batch_run (char **words, pid_t server);
