#pragma once

#include "tasks/integers/inf-integer-parser.h"

/* An exact sum. It accumulates in 128 bits and moves the value to @big on overflow. */
typedef struct
{
  InfWide wide;
  mpz_t big;
} InfSum;

void inf_sum_init (InfSum *sum);
void inf_sum_clear (InfSum *sum);
void inf_sum_get (const InfSum *sum, mpz_t ret_value);
InfIntegerSink inf_sum_sink (InfSum *sum);
