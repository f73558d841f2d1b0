#pragma once

#include <stdbool.h>

void inf_step_access_start (char **command, bool is_script);
int inf_step_access_connect (unsigned port);
