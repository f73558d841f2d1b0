#include "tasks/integers/inf-random-integers.h"

/* A bijection on 64-bit words in which every input bit affects every output bit. It uses two
 * rounds of xor-shift and multiplication (Stafford 2011, "Better bit mixing", variant 13). */
static uint64_t
mix (uint64_t word)
{
  word = (word ^ (word >> 30)) * UINT64_C (0xbf58476d1ce4e5b9);
  word = (word ^ (word >> 27)) * UINT64_C (0x94d049bb133111eb);
  return word ^ (word >> 31);
}

/**
 * inf_random_integer:
 *
 * Computes element @index, counted from 0, of the random sequence for @seed. Each element is
 * independent of the others, so the sequence is the same however it is split among ranks. The
 * increment is that of SplitMix64 (Steele, Lea, Flood 2014, "Fast splittable pseudorandom number
 * generators").
 *
 * Returns: a uniformly distributed integer from INT64_MIN to INT64_MAX
 */
int64_t
inf_random_integer (uint64_t seed, uint64_t index)
{
  return (int64_t)mix (mix (seed) + (index + 1) * UINT64_C (0x9e3779b97f4a7c15));
}
