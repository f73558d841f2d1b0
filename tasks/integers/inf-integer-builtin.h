#pragma once

#include "tasks/inf-builtin-context.h"
#include "tasks/integers/inf-integer-options.h"
#include "tasks/integers/inf-short-decimal.h"

#include <stdint.h>

/* The task-specific work. It is collective, and must return the same error on all ranks. */
typedef bool (*InfIntegerBuiltinRun) (const InfBuiltinContext *task,
                                      const InfIntegerOptions *options, InfBuiltinError *error);

int inf_integer_builtin_main (int argc, char **argv, const char *name, const char *result_name,
                              const char *default_output, InfIntegerBuiltinRun run);
void inf_integer_builtin_summarize (const InfBuiltinContext *task, const InfIntegerOptions *options,
                                    const char *verb, const char *noun, uint64_t n_integers,
                                    const InfShortDecimal *result);
