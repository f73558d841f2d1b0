#pragma once

#include "grid/runtime/mpi/inf-batch-protocol.h"

#include <stdbool.h>

void inf_placeholders_expand (char *const *command, const char *prefix, const char *number,
                              const char *value, InfBatchValues kind, char **expanded);
