#pragma once

#include "tasks/inf-task-phase.h"

#include <gmp.h>
#include <stddef.h>

#define INF_DECIMAL_MAX_LEVELS 40

/* Precomputed values for converting integers of up to n_digits digits to text: powers of five,
 * and a reciprocal for the first step. They depend only on the number of digits, so ranks can
 * share them. */
typedef struct
{
  size_t leaf_digits;
  unsigned n_levels;                    /* total digits = leaf_digits << n_levels */
  mpz_t powers[INF_DECIMAL_MAX_LEVELS]; /* at level i: 5^(leaf_digits << i) */
  mp_limb_t units[INF_DECIMAL_MAX_LEVELS][2];
  mpz_t reciprocal;
} InfDecimal;

void inf_decimal_init (InfDecimal *decimal, size_t n_digits_wanted);
void inf_decimal_clear (InfDecimal *decimal);
size_t inf_decimal_get_n_digits (const InfDecimal *decimal);
mpz_srcptr inf_decimal_get_power (const InfDecimal *decimal);

void inf_decimal_compute_powers (InfDecimal *decimal);
void inf_decimal_prepare (InfDecimal *decimal);
void inf_decimal_compute_reciprocal (InfDecimal *decimal);
void inf_decimal_convert (const InfDecimal *decimal, const mpz_t value, InfTaskPhase *phase,
                          char *ret_text);
