#pragma once

#include "tasks/inf-builtin-context.h"
#include "tasks/integers/inf-integer-options.h"
#include "tasks/integers/inf-integer-parser.h"

bool inf_integer_source_feed (const InfBuiltinContext *task, const InfIntegerOptions *options,
                              const InfIntegerSink *sink, double progress_share,
                              uint64_t *ret_n_integers, InfBuiltinError *error);
