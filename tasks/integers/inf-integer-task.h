#pragma once

#include "tasks/integers/inf-integer-options.h"
#include "tasks/inf-task.h"

#include <stdint.h>

/* A task's own part. Collective: every rank runs it, and every rank returns the same error. */
typedef bool (*InfIntegerTaskRun) (const InfTask *task, const InfIntegerOptions *options,
                                   InfTaskError *error);

int inf_integer_task_main (int argc, char **argv, const char *name, const char *what,
                           const char *default_output, InfIntegerTaskRun run);
void inf_integer_task_summarize (const InfTask *task, const InfIntegerOptions *options,
                                 const char *verb, uint64_t n_integers, uint64_t n_digits);
