#pragma once

#include "tasks/inf-builtin-error.h"

#include <stddef.h>

char *inf_input_file_read (const char *path, size_t max_bytes, size_t *ret_size_bytes,
                           InfBuiltinError *error);
