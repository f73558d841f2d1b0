#pragma once

#include <sys/types.h>

pid_t inf_pair_launcher_start (unsigned rank, char *program);
void inf_pair_launcher_serve (int peer_fd);
