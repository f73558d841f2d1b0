#pragma once

#include <stdbool.h>

int inf_step_client_run (const char *host, char **words, bool is_direct);
