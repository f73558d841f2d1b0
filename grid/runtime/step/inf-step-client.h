#pragma once

#include <stdbool.h>

int inf_step_client_run (const char *host, char **words, bool is_direct);
int inf_step_client_connect (const char *host, unsigned short port);
