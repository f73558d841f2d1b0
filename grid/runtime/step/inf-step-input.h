#pragma once

#include <stdbool.h>

bool inf_step_input_serve (bool is_for_all);
