#pragma once

#include "tasks/integers/inf-integer-parser.h"

/* An exact sum. Values of 64 bits go to @wide, which 2^64 of them cannot overflow. */
typedef struct
{
  __int128 wide;
  mpz_t big;
} InfSum;

void inf_sum_init (InfSum *sum);
void inf_sum_clear (InfSum *sum);
void inf_sum_get (const InfSum *sum, mpz_t ret_value);
InfIntegerSink inf_sum_sink (InfSum *sum);
