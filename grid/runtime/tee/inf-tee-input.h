#pragma once

#include <stdbool.h>

bool inf_tee_input_open (void);
void inf_tee_input_stop (void);
