#pragma once

#include <stdbool.h>

int inf_step_listen (const char *variable);
int inf_step_connect_to_endpoint (const char *endpoint);
int inf_step_connect_to_own_port (unsigned short port);
void inf_step_disable_delay (int fd);
void inf_step_cork (int fd, bool is_corked);
void inf_step_reply (int fd, int status, const char *text);
