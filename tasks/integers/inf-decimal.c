#include "tasks/integers/inf-decimal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* Multiplies integers in decimal. Converting a large binary product would take longer than
 * computing it, and starts with a division that only one rank can do.
 *
 * The groups of a decimal are the coefficients of a polynomial, and its mpz_t is the value of that
 * polynomial at x = 2^512. To multiply two decimals is to multiply their polynomials, and then to
 * carry from each coefficient to the next. GMP does the first part, but the product's coefficients
 * c0, c1, … are twice as long as a group, so they overlap. A second product, at -x, separates them:
 *
 *   plus  = A(x) B(x)   = c0 + c1 x + c2 x² + …      (plus + minus) / 2  = c0 + c2 x² + …
 *   minus = A(-x) B(-x) = c0 - c1 x + c2 x² - …      (plus - minus) / 2x = c1 + c3 x² + …
 *
 * See Harvey 2009, "Faster polynomial multiplication via multipoint Kronecker substitution". */

/* A group is below 2^492, so a coefficient of 1024 bits holds the sum of 2^40 products of groups.
 * No mpz_t has that many. */
#define GROUP_BITS 512
#define GROUP_LIMBS (GROUP_BITS / GMP_NUMB_BITS)

/* Makes @ret_view the number in @n_limbs limbs of @value, from @first on, without copying them. It
 * is read-only, and must not be cleared. */
static void
view_limbs (mpz_t ret_view, const mpz_t value, size_t first, size_t n_limbs)
{
  size_t size = mpz_size (value);
  size_t start = first < size ? first : size;
  size_t end = first + n_limbs < size ? first + n_limbs : size;

  mpz_roinit_n (ret_view, mpz_limbs_read (value) + start, (mp_size_t)(end - start));
}

/* Returns the limbs of @decimal for @n_groups groups, all zero. Then call finish_groups(). */
static mp_limb_t *
begin_groups (mpz_t decimal, size_t n_groups)
{
  mp_limb_t *limbs = mpz_limbs_write (decimal, (mp_size_t)(n_groups * GROUP_LIMBS));

  memset (limbs, 0, n_groups * GROUP_LIMBS * sizeof *limbs);
  return limbs;
}

static void
set_group (mp_limb_t *limbs, size_t index, const mpz_t group)
{
  assert (mpz_size (group) <= GROUP_LIMBS);
  memcpy (limbs + index * GROUP_LIMBS, mpz_limbs_read (group), mpz_size (group) * sizeof *limbs);
}

/* @sign: -1, 0 or 1 */
static void
finish_groups (mpz_t decimal, size_t n_groups, int sign)
{
  mpz_limbs_finish (decimal, sign * (mp_size_t)(n_groups * GROUP_LIMBS));
}

/* Turns the ordinary integer @value into a decimal. */
void
inf_decimal_from_binary (mpz_t value)
{
  int sign = mpz_sgn (value);
  mpz_t group;

  mpz_abs (value, value);
  char *text = mpz_get_str (NULL, 10, value);
  size_t end = strlen (text);
  size_t n_groups = (end + INF_DECIMAL_GROUP_DIGITS - 1) / INF_DECIMAL_GROUP_DIGITS;
  mp_limb_t *limbs = begin_groups (value, n_groups);

  mpz_init (group);
  for (size_t i = 0; i < n_groups; i++)
    {
      size_t start = end > INF_DECIMAL_GROUP_DIGITS ? end - INF_DECIMAL_GROUP_DIGITS : 0;

      text[end] = '\0';
      mpz_set_str (group, text + start, 10);
      set_group (limbs, i, group);
      end = start;
    }
  finish_groups (value, n_groups, sign);
  mpz_clear (group);
  free (text);
}

/* Returns the number of groups, which is 1 for zero. */
size_t
inf_decimal_count_groups (const mpz_t decimal)
{
  return (mpz_sizeinbase (decimal, 2) + GROUP_BITS - 1) / GROUP_BITS;
}

/**
 * inf_decimal_format_group:
 * @index: 0 for the least significant group
 * @ret_digits: (out): receives the digits, with leading zeros, and without a sign or a NUL
 */
void
inf_decimal_format_group (const mpz_t decimal, size_t index,
                          char ret_digits[INF_DECIMAL_GROUP_DIGITS])
{
  char text[GROUP_BITS]; /* more than its decimal digits need */
  mpz_t group;

  view_limbs (group, decimal, index * GROUP_LIMBS, GROUP_LIMBS);
  mpz_get_str (text, 10, group);
  size_t length = strlen (text);
  assert (length <= INF_DECIMAL_GROUP_DIGITS);
  memset (ret_digits, '0', INF_DECIMAL_GROUP_DIGITS - length);
  memcpy (ret_digits + INF_DECIMAL_GROUP_DIGITS - length, text, length);
}

/* Computes the value of @decimal's polynomial at -x, where its odd groups count as negative. */
static void
alternate (mpz_t ret_value, const mpz_t decimal)
{
  size_t n_groups = inf_decimal_count_groups (decimal);
  mp_limb_t *odd_limbs = begin_groups (ret_value, n_groups);

  for (size_t i = 1; i < n_groups; i += 2)
    {
      mpz_t group;

      view_limbs (group, decimal, i * GROUP_LIMBS, GROUP_LIMBS);
      set_group (odd_limbs, i, group);
    }
  finish_groups (ret_value, n_groups, mpz_sgn (decimal));
  mpz_mul_2exp (ret_value, ret_value, 1);
  mpz_sub (ret_value, decimal, ret_value);
}

/* Does half the work of multiplying the decimals @a and @b. The other half is mpz_mul(), so two
 * ranks can share the work. @ret_minus must be neither of the factors. */
void
inf_decimal_multiply_alternating (mpz_t ret_minus, const mpz_t a, const mpz_t b)
{
  mpz_t factor;

  mpz_init (factor);
  alternate (ret_minus, a);
  alternate (factor, b);
  mpz_mul (ret_minus, ret_minus, factor);
  mpz_clear (factor);
}

/**
 * inf_decimal_finish_product:
 * @plus: (inout): what mpz_mul() returned for two decimals; becomes their product, a decimal
 * @minus: what inf_decimal_multiply_alternating() returned for them; overwritten
 */
void
inf_decimal_finish_product (mpz_t plus, mpz_t minus)
{
  /* Carrying can add one group. */
  size_t n_groups = inf_decimal_count_groups (plus) + 1;
  int sign = mpz_sgn (plus);
  mpz_t even, odd, base, carry, group;

  mpz_inits (even, odd, base, carry, group, NULL);
  mpz_swap (even, minus);
  mpz_add (even, even, plus);
  mpz_tdiv_q_2exp (even, even, 1);
  mpz_sub (odd, plus, even);
  mpz_tdiv_q_2exp (odd, odd, GROUP_BITS);

  mp_limb_t *limbs = begin_groups (plus, n_groups);
  mpz_ui_pow_ui (base, 10, INF_DECIMAL_GROUP_DIGITS);
  for (size_t i = 0; i < n_groups; i++)
    {
      mpz_t coefficient;

      view_limbs (coefficient, i % 2 == 0 ? even : odd, i / 2 * 2 * GROUP_LIMBS, 2 * GROUP_LIMBS);
      mpz_add (carry, carry, coefficient);
      mpz_tdiv_qr (carry, group, carry, base);
      set_group (limbs, i, group);
    }
  assert (mpz_sgn (carry) == 0);
  finish_groups (plus, n_groups, sign);
  mpz_clears (even, odd, base, carry, group, NULL);
}

/* Multiplies @decimal by the decimal @factor. */
void
inf_decimal_multiply (mpz_t decimal, const mpz_t factor)
{
  mpz_t minus;

  mpz_init (minus);
  inf_decimal_multiply_alternating (minus, decimal, factor);
  mpz_mul (decimal, decimal, factor);
  inf_decimal_finish_product (decimal, minus);
  mpz_clear (minus);
}
