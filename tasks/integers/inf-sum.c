#include "tasks/integers/inf-sum.h"

static void
add_wide_to_big (mpz_t big, __int128 value)
{
  unsigned __int128 magnitude = value < 0 ? -(unsigned __int128)value : (unsigned __int128)value;
  uint64_t words[2] = { (uint64_t)magnitude, (uint64_t)(magnitude >> 64) };
  mpz_t integer;

  mpz_init (integer);
  mpz_import (integer, 2, -1, sizeof words[0], 0, 0, words);
  if (value < 0)
    mpz_sub (big, big, integer);
  else
    mpz_add (big, big, integer);
  mpz_clear (integer);
}

static void
add_words (void *data, const int64_t *values, size_t n)
{
  InfSum *sum = data;

  for (size_t i = 0; i < n; i++)
    sum->wide += values[i];
}

static void
add_big (void *data, const mpz_t value)
{
  InfSum *sum = data;

  mpz_add (sum->big, sum->big, value);
}

void
inf_sum_init (InfSum *sum)
{
  sum->wide = 0;
  mpz_init (sum->big);
}

void
inf_sum_clear (InfSum *sum)
{
  mpz_clear (sum->big);
}

void
inf_sum_get (const InfSum *sum, mpz_t ret_value)
{
  mpz_set (ret_value, sum->big);
  add_wide_to_big (ret_value, sum->wide);
}

/**
 * inf_sum_sink:
 *
 * Returns callbacks for the parser that add integers to @sum, which must outlive them.
 */
InfIntegerSink
inf_sum_sink (InfSum *sum)
{
  return (InfIntegerSink){ .add_words = add_words, .add_big = add_big, .data = sum };
}
