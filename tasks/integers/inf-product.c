#include "tasks/integers/inf-product.h"

#include "tasks/inf-builtin-memory.h"
#include "tasks/integers/inf-decimal.h"

#include <stdlib.h>

/* The size, in GMP limbs, up to which factors are multiplied one by one. Below this size, that
 * is as fast as a product tree. */
#define LEAF_LIMBS 40
/* Up to this size, multiplying in binary and then converting is faster than working in decimal. */
#define MAX_BINARY_LIMBS 1000

void
inf_product_init (InfProduct *product)
{
  *product = (InfProduct){ .leaves_size = 64 };
  product->leaves = inf_builtin_alloc (product->leaves_size, sizeof (mpz_t));
}

void
inf_product_clear (InfProduct *product)
{
  for (size_t i = 0; i < product->n_leaves; i++)
    mpz_clear (product->leaves[i]);
  free (product->leaves);
}

/* Returns a partial product that is still small enough to take another factor, starting a new
 * one if needed. */
static mpz_ptr
open_leaf (InfProduct *product)
{
  if (product->n_leaves > 0)
    {
      mpz_ptr last = product->leaves[product->n_leaves - 1];
      if (mpz_size (last) < LEAF_LIMBS)
        return last;
    }
  if (product->n_leaves == product->leaves_size)
    {
      product->leaves_size *= 2;
      product->leaves = inf_builtin_realloc (product->leaves, product->leaves_size, sizeof (mpz_t));
    }
  mpz_ptr leaf = product->leaves[product->n_leaves++];
  mpz_init2 (leaf, (LEAF_LIMBS + 1) * GMP_NUMB_BITS);
  mpz_set_ui (leaf, 1);
  return leaf;
}

static void
add_words (void *data, const int64_t *values, size_t n)
{
  InfProduct *product = data;

  for (size_t i = 0; i < n && !product->is_zero; i++)
    {
      uint64_t magnitude = values[i] < 0 ? -(uint64_t)values[i] : (uint64_t)values[i];
      mpz_ptr leaf = open_leaf (product);

      product->is_negative ^= values[i] < 0;
      product->is_zero |= magnitude == 0;
      mpz_mul_ui (leaf, leaf, magnitude);
    }
}

static void
add_big (void *data, const mpz_t value)
{
  InfProduct *product = data;

  if (product->is_zero)
    return;
  product->is_negative ^= mpz_sgn (value) < 0;
  product->is_zero |= mpz_sgn (value) == 0;
  mpz_ptr leaf = open_leaf (product);
  mpz_mul (leaf, leaf, value);
  mpz_abs (leaf, leaf);
}

/* Splits @n partial products, of @n_limbs in total, by size and not by count, so that the operands
 * of each multiplication are about equally long. Returns the number in the left half. */
static size_t
split (mpz_t *leaves, size_t n, size_t n_limbs, size_t *ret_left_limbs)
{
  size_t n_left = 0, left_limbs = 0;

  while (n_left == 0 || (n_left < n - 1 && 2 * left_limbs < n_limbs))
    left_limbs += mpz_size (leaves[n_left++]);
  *ret_left_limbs = left_limbs;
  return n_left;
}

/* Multiplies @n partial products into leaves[0] and clears the others. */
static void
multiply_in_binary (mpz_t *leaves, size_t n, size_t n_limbs)
{
  size_t left_limbs;

  if (n == 1)
    return;
  size_t n_left = split (leaves, n, n_limbs, &left_limbs);
  multiply_in_binary (leaves, n_left, left_limbs);
  multiply_in_binary (leaves + n_left, n - n_left, n_limbs - left_limbs);
  mpz_mul (leaves[0], leaves[0], leaves[n_left]);
  mpz_clear (leaves[n_left]);
}

/* Like multiply_in_binary(), but leaves[0] becomes a decimal. This work is the part of @phase
 * between @from and @to. */
static void
multiply (mpz_t *leaves, size_t n, size_t n_limbs, InfBuiltinPhase *phase, double from, double to)
{
  size_t left_limbs;

  if (n == 1 || n_limbs <= MAX_BINARY_LIMBS)
    {
      multiply_in_binary (leaves, n, n_limbs);
      inf_decimal_from_binary (leaves[0]);
      return;
    }
  size_t n_left = split (leaves, n, n_limbs, &left_limbs);
  /* The time for one level of the tree grows about linearly with its height. */
  int height = 64 - __builtin_clzll (n);
  double halves = (to - from) * (height - 1) / (height + 1);
  double middle = from + halves * (double)left_limbs / (double)n_limbs;
  multiply (leaves, n_left, left_limbs, phase, from, middle);
  multiply (leaves + n_left, n - n_left, n_limbs - left_limbs, phase, middle, from + halves);
  inf_decimal_multiply (leaves[0], leaves[n_left]);
  mpz_clear (leaves[n_left]);
  inf_builtin_phase_advance (phase, to);
}

/**
 * inf_product_get:
 * @product: empty afterwards, because its memory moves to @ret_value
 * @phase: (nullable): receives the progress
 * @ret_value: (out): the product as a decimal (see inf-decimal.h), or 1 if there were no factors
 */
void
inf_product_get (InfProduct *product, InfBuiltinPhase *phase, mpz_t ret_value)
{
  size_t n_limbs = 0;

  if (product->is_zero || product->n_leaves == 0)
    {
      mpz_set_ui (ret_value, product->is_zero ? 0 : 1);
      return;
    }
  for (size_t i = 0; i < product->n_leaves; i++)
    n_limbs += mpz_size (product->leaves[i]);
  multiply (product->leaves, product->n_leaves, n_limbs, phase, 0, 1);
  mpz_swap (ret_value, product->leaves[0]);
  mpz_clear (product->leaves[0]);
  product->n_leaves = 0;
  if (product->is_negative)
    mpz_neg (ret_value, ret_value);
}

/**
 * inf_product_sink:
 *
 * Returns callbacks for the parser that multiply integers into @product, which must outlive them.
 * After a zero, further factors are skipped.
 */
InfIntegerSink
inf_product_sink (InfProduct *product)
{
  return (InfIntegerSink){ .add_words = add_words, .add_big = add_big, .data = product };
}
