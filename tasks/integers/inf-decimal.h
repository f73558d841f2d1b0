#pragma once

#include <gmp.h>

/* A *decimal* is an integer that is split into groups of INF_DECIMAL_GROUP_DIGITS digits. It is
 * stored in an mpz_t, with the integer's sign and a fixed number of bits for each group. So it can
 * be copied and sent like any mpz_t, but GMP's arithmetic does not apply to it. */
#define INF_DECIMAL_GROUP_DIGITS 148

void inf_decimal_from_binary (mpz_t value);
size_t inf_decimal_count_groups (const mpz_t decimal);
void inf_decimal_format_group (const mpz_t decimal, size_t index,
                               char ret_digits[INF_DECIMAL_GROUP_DIGITS]);

void inf_decimal_multiply (mpz_t decimal, const mpz_t factor);
void inf_decimal_multiply_alternating (mpz_t ret_minus, const mpz_t a, const mpz_t b);
void inf_decimal_finish_product (mpz_t plus, mpz_t minus);
