#pragma once

#include "tasks/inf-builtin-context.h"
#include "tasks/inf-output-file.h"
#include "tasks/integers/inf-short-decimal.h"

#include <gmp.h>

bool inf_rank_decimal_write (const InfBuiltinContext *task, mpz_t value, size_t max_bits,
                             InfOutputFile *file, InfShortDecimal *ret_written,
                             InfBuiltinError *error);
