#pragma once

#include "tasks/inf-builtin-error.h"

bool inf_option_parse_number (const char *option, const char *text, uint64_t minimum,
                              uint64_t maximum, uint64_t *ret_value, InfBuiltinError *error);
