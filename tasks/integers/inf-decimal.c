#include "tasks/integers/inf-decimal.h"

#include "tasks/inf-task-memory.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* Converts from binary to decimal using only multiplications.
 *
 * An integer N of m digits becomes the fraction f = (N + 1/2) / 10^m, truncated to one limb more
 * than is needed to distinguish all such integers. The lower h = m / 2 digits are those of
 *
 *   low = f * 10^h modulo 1
 *
 * and the upper digits are those of f itself, for which the first half of its limbs is enough.
 * Each level therefore halves the length with one multiplication, where a division with
 * remainder would cost several. See Brent and Zimmermann 2010, "Modern Computer Arithmetic",
 * section 1.7, and Bernstein 2004, "Scaled remainder trees".
 *
 * The digits are exact because a fraction represents N as long as f * 10^m lies strictly between
 * N and N + 1, and it starts in the middle. The lower half stays centered: low = (N_low + 1/2) /
 * 10^h. The upper half does not: f * 10^h = N_high + low, and if low is close to 0 or 1,
 * truncation could cross an integer. It is therefore recentered by (low - 1/2) / 10^h before it
 * is truncated. Thanks to the extra limb, each level adds an error of only a few 2^-64 units of
 * the last digit, so even forty levels stay far below the margin of 1/2. */

/* The approximate part of a conversion's time that first_fraction() takes. */
#define FIRST_FRACTION_SHARE 0.2
#define DIGITS_PER_LIMB 19
#define TEN_TO_19 UINT64_C (10000000000000000000)
/* The largest piece (leaf), in groups of 19 digits, that is not split further. Such pieces are
 * converted limb by limb, in quadratic time. */
#define LEAF_MAX_WORDS 64

_Static_assert(GMP_NUMB_BITS == 64, "GMP must use 64-bit limbs without nail bits");

/* Returns the number of limbs for a fraction of @n_digits digits, with at least 64 spare bits.
 * The constant is an upper bound of log2 (10) = 3.321928094887... */
static size_t
fraction_limbs (size_t n_digits)
{
  unsigned __int128 bits
      = (unsigned __int128)n_digits * UINT64_C (3321928094888) / UINT64_C (1000000000000) + 1;

  return (size_t)(bits / 64) + 2;
}

static size_t
level_digits (const InfDecimal *decimal, unsigned level)
{
  return decimal->leaf_digits << level;
}

/**
 * inf_decimal_init:
 * @decimal: (out): release it with inf_decimal_clear()
 * @n_digits_wanted: the minimum number of digits
 *
 * Chooses how the digits are split for the conversion, but computes no powers yet.
 */
void
inf_decimal_init (InfDecimal *decimal, size_t n_digits_wanted)
{
  size_t n_words = (n_digits_wanted + DIGITS_PER_LIMB - 1) / DIGITS_PER_LIMB;
  unsigned n_levels = 0;

  while ((n_words + ((size_t)1 << n_levels) - 1) >> n_levels > LEAF_MAX_WORDS)
    n_levels++;
  n_words = (n_words + ((size_t)1 << n_levels) - 1) >> n_levels;
  decimal->leaf_digits = DIGITS_PER_LIMB * (n_words > 0 ? n_words : 1);
  decimal->n_levels = n_levels;
  for (unsigned i = 0; i <= n_levels; i++)
    mpz_init (decimal->powers[i]);
  mpz_init (decimal->reciprocal);
}

void
inf_decimal_clear (InfDecimal *decimal)
{
  for (unsigned i = 0; i <= decimal->n_levels; i++)
    mpz_clear (decimal->powers[i]);
  mpz_clear (decimal->reciprocal);
}

/* Returns the number of digits of the text, which may slightly exceed the number requested. */
size_t
inf_decimal_get_n_digits (const InfDecimal *decimal)
{
  return level_digits (decimal, decimal->n_levels);
}

/* Returns 5^inf_decimal_get_n_digits(). */
mpz_srcptr
inf_decimal_get_power (const InfDecimal *decimal)
{
  return decimal->powers[decimal->n_levels];
}

/* Computes the power of five for each level of the recursive conversion. A rank can receive the
 * powers from another rank instead. */
void
inf_decimal_compute_powers (InfDecimal *decimal)
{
  mpz_ui_pow_ui (decimal->powers[0], 5, decimal->leaf_digits);
  for (unsigned i = 1; i <= decimal->n_levels; i++)
    mpz_mul (decimal->powers[i], decimal->powers[i - 1], decimal->powers[i - 1]);
}

/* Computes the value of one unit in the last decimal digit at @level, as a multiple of the
 * fraction's lowest bit: 2^(64 * limbs) / 10^digits, rounded down. The top 128 bits of the power
 * of five are enough to determine 64 bits of the result. */
static void
compute_unit (InfDecimal *decimal, unsigned level)
{
  size_t n_digits = level_digits (decimal, level);
  size_t size_bits = mpz_sizeinbase (decimal->powers[level], 2);
  size_t shift = size_bits > 192 ? size_bits - 192 : 0;
  mpz_t divisor, unit;

  mpz_inits (divisor, unit, NULL);
  mpz_tdiv_q_2exp (divisor, decimal->powers[level], shift);
  mpz_setbit (unit, 64 * fraction_limbs (n_digits) - n_digits - shift);
  mpz_tdiv_q (unit, unit, divisor);
  decimal->units[level][0] = mpz_getlimbn (unit, 0);
  decimal->units[level][1] = mpz_getlimbn (unit, 1);
  mpz_clears (divisor, unit, NULL);
}

/**
 * inf_decimal_prepare:
 *
 * Computes the value of the last decimal digit at each level of the recursive conversion, which is
 * cheap. The powers of five must be computed or received first.
 */
void
inf_decimal_prepare (InfDecimal *decimal)
{
  for (unsigned i = 0; i < decimal->n_levels; i++)
    compute_unit (decimal, i);
}

/* Returns the number of fractional bits in the reciprocal of the highest power. */
static size_t
reciprocal_bits (const InfDecimal *decimal)
{
  return mpz_sizeinbase (inf_decimal_get_power (decimal), 2)
         + 64 * (fraction_limbs (inf_decimal_get_n_digits (decimal)) + 1);
}

/* Computes the reciprocal of the highest power of five, the only long division in the
 * conversion. A rank can receive the result from another rank instead. */
void
inf_decimal_compute_reciprocal (InfDecimal *decimal)
{
  mpz_t numerator;

  mpz_init (numerator);
  mpz_setbit (numerator, reciprocal_bits (decimal));
  mpz_tdiv_q (decimal->reciprocal, numerator, inf_decimal_get_power (decimal));
  mpz_clear (numerator);
}

/* Returns (@value + 1/2) / 10^n_digits in @n_limbs limbs (transfer full). */
static mp_limb_t *
first_fraction (const InfDecimal *decimal, const mpz_t value, size_t n_limbs)
{
  mp_limb_t *fraction = inf_task_alloc (n_limbs, sizeof *fraction);
  size_t n_written;
  mpz_t scaled;

  mpz_init (scaled);
  mpz_mul_2exp (scaled, value, 1);
  mpz_setbit (scaled, 0);
  mpz_mul (scaled, scaled, decimal->reciprocal);
  mpz_tdiv_q_2exp (scaled, scaled,
                   reciprocal_bits (decimal) + inf_decimal_get_n_digits (decimal) + 1
                       - 64 * n_limbs);
  mpz_export (fraction, &n_written, -1, sizeof *fraction, 0, 0, scaled);
  memset (fraction + n_written, 0, (n_limbs - n_written) * sizeof *fraction);
  mpz_clear (scaled);
  return fraction;
}

typedef struct
{
  const InfDecimal *decimal;
  mp_limb_t *lows[INF_DECIMAL_MAX_LEVELS]; /* per level: the lower digits, as a fraction */
  mp_limb_t *scratch;
  InfTaskPhase *phase;
} Converter;

/* Writes @value as 19 digits, with leading zeros. */
static void
write_limb (mp_limb_t value, char *ret_text)
{
  for (int i = DIGITS_PER_LIMB - 1; i > 0; i -= 2)
    {
      unsigned pair = (unsigned)(value % 100);

      value /= 100;
      ret_text[i] = (char)('0' + pair % 10);
      ret_text[i - 1] = (char)('0' + pair / 10);
    }
  ret_text[0] = (char)('0' + value);
}

/* Converts a piece that is too short to split further. Each group of 19 digits uses up almost 64
 * bits of precision, so one limb is dropped per group. */
static void
convert_leaf (const InfDecimal *decimal, mp_limb_t *fraction, char *ret_text)
{
  size_t n_limbs = fraction_limbs (decimal->leaf_digits);

  for (size_t done = 0; done < decimal->leaf_digits; done += DIGITS_PER_LIMB)
    {
      write_limb (mpn_mul_1 (fraction, fraction, n_limbs, TEN_TO_19), ret_text + done);
      fraction++;
      n_limbs--;
    }
}

/* Computes the fraction for the lower half of the digits: @fraction times 5^h, shifted by h
 * bits, modulo 1, where h is the number of digits in that half. */
static void
take_low (Converter *converter, unsigned level, const mp_limb_t *fraction, mp_limb_t *low)
{
  const InfDecimal *decimal = converter->decimal;
  size_t half_digits = level_digits (decimal, level);
  size_t n_low = fraction_limbs (half_digits);
  /* Skip the limbs that the shift would move left of the binary point. */
  size_t n_kept = fraction_limbs (2 * half_digits) - half_digits / 64;
  unsigned shift = half_digits % 64;
  mpz_srcptr power = decimal->powers[level];
  mp_limb_t *top = converter->scratch + n_kept - n_low;

  mpn_mul (converter->scratch, fraction, n_kept, mpz_limbs_read (power), mpz_size (power));
  if (shift == 0)
    {
      memcpy (low, top, n_low * sizeof *low);
      return;
    }
  mpn_lshift (low, top, n_low, shift);
  low[0] |= top[-1] >> (64 - shift);
}

/* Adjusts @high, the fraction for the upper half of the digits, to lie midway between two
 * integers when scaled, so that truncating it cannot change a digit. See the comment at the top
 * of this file. */
static void
center_high (const InfDecimal *decimal, unsigned level, const mp_limb_t *low, mp_limb_t *high)
{
  size_t n_limbs = fraction_limbs (level_digits (decimal, level));
  const uint64_t half = UINT64_C (1) << 63;
  uint64_t top = low[n_limbs - 1];
  uint64_t distance = top >= half ? top - half : half - top;
  mp_limb_t product[3];

  product[2] = mpn_mul_1 (product, decimal->units[level], 2, distance);
  if (top >= half)
    mpn_sub (high, high, n_limbs, product + 1, 2);
  else
    mpn_add (high, high, n_limbs, product + 1, 2);
}

/* Writes the decimal digits of @fraction, splitting it in half @level times. Overwrites
 * @fraction. This work is the part of the phase between @from and @to. */
static void
convert_node (Converter *converter, unsigned level, mp_limb_t *fraction, double from, double to,
              char *ret_text)
{
  const InfDecimal *decimal = converter->decimal;

  if (level == 0)
    {
      convert_leaf (decimal, fraction, ret_text);
      return;
    }
  size_t half_digits = level_digits (decimal, level - 1);
  mp_limb_t *low = converter->lows[level - 1];
  mp_limb_t *high = fraction + fraction_limbs (2 * half_digits) - fraction_limbs (half_digits);

  take_low (converter, level - 1, fraction, low);
  center_high (decimal, level - 1, low, high);
  /* The time for one level grows about linearly with its number. */
  from += (to - from) * 2 / (level + 2);
  inf_task_phase_advance (converter->phase, from);
  convert_node (converter, level - 1, high, from, (from + to) / 2, ret_text);
  convert_node (converter, level - 1, low, (from + to) / 2, to, ret_text + half_digits);
}

/**
 * inf_decimal_convert:
 * @decimal: must have its powers and reciprocal, and inf_decimal_prepare() must have been called
 * @value: an integer from 0 to 10^inf_decimal_get_n_digits() - 1
 * @phase: (nullable): receives the progress
 * @ret_text: (out): receives exactly inf_decimal_get_n_digits() digits, with leading zeros and no
 *   NUL
 */
void
inf_decimal_convert (const InfDecimal *decimal, const mpz_t value, InfTaskPhase *phase,
                     char *ret_text)
{
  size_t n_limbs = fraction_limbs (inf_decimal_get_n_digits (decimal));
  mp_limb_t *fraction = first_fraction (decimal, value, n_limbs);
  Converter converter = { .decimal = decimal, .phase = phase };

  converter.scratch = inf_task_alloc (2 * n_limbs, sizeof (mp_limb_t));
  for (unsigned i = 0; i < decimal->n_levels; i++)
    converter.lows[i]
        = inf_task_alloc (fraction_limbs (level_digits (decimal, i)), sizeof (mp_limb_t));
  inf_task_phase_advance (phase, FIRST_FRACTION_SHARE);
  convert_node (&converter, decimal->n_levels, fraction, FIRST_FRACTION_SHARE, 1, ret_text);
  for (unsigned i = 0; i < decimal->n_levels; i++)
    free (converter.lows[i]);
  free (converter.scratch);
  free (fraction);
}
