#pragma once

#include "tasks/inf-task-context.h"
#include "tasks/integers/inf-integer-options.h"
#include "tasks/integers/inf-integer-parser.h"

bool inf_integer_source_feed (const InfTaskContext *task, const InfIntegerOptions *options,
                              const InfIntegerSink *sink, double progress_share,
                              uint64_t *ret_n_integers, InfTaskError *error);
