#include "tasks/integers/inf-decimal.h"

#include <glib.h>
#include <string.h>

/* Numbers of digits around the ends of even and odd groups. */
static const gulong lengths[] = { 0, 1, 19, 147, 148, 149, 295, 296, 297, 444, 445, 5000, 30000 };

/* Compares with GMP's own conversion. */
static void
assert_equals (const mpz_t decimal, const mpz_t expected)
{
  gsize n_groups = inf_decimal_count_groups (decimal);
  g_autofree char *text = g_malloc0 (n_groups * INF_DECIMAL_GROUP_DIGITS + 1);
  g_autofree char *expected_text = mpz_get_str (NULL, 10, expected);
  const char *expected_digits = expected_text + (mpz_sgn (expected) < 0);

  for (gsize i = 0; i < n_groups; i++)
    inf_decimal_format_group (decimal, n_groups - 1 - i, text + i * INF_DECIMAL_GROUP_DIGITS);
  g_assert_cmpint (mpz_sgn (decimal), ==, mpz_sgn (expected));
  gsize n_zeros = strlen (text) - strlen (expected_digits);
  g_assert_cmpuint (n_zeros, <, INF_DECIMAL_GROUP_DIGITS);
  g_assert_cmpuint (strspn (text, "0"), >=, n_zeros);
  g_assert_cmpstr (text + n_zeros, ==, expected_digits);
}

static void
assert_multiplies (const mpz_t a, const mpz_t b)
{
  mpz_t product, factor, expected;

  mpz_init_set (product, a);
  mpz_init_set (factor, b);
  mpz_init (expected);
  inf_decimal_from_binary (product);
  inf_decimal_from_binary (factor);
  assert_equals (product, a);
  inf_decimal_multiply (product, factor);
  mpz_mul (expected, a, b);
  assert_equals (product, expected);
  mpz_clears (product, factor, expected, NULL);
}

/* Multiplies the integers that @make returns for each pair of lengths, with all signs. */
static void
check_pairs (void (*make) (mpz_t ret_value, gulong n_digits))
{
  mpz_t a, b;

  mpz_inits (a, b, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (lengths); i++)
    for (guint j = 0; j < G_N_ELEMENTS (lengths); j++)
      for (guint signs = 0; signs < 4; signs++)
        {
          make (a, lengths[i]);
          make (b, lengths[j]);
          mpz_mul_si (a, a, signs & 1 ? -1 : 1);
          mpz_mul_si (b, b, signs & 2 ? -1 : 1);
          assert_multiplies (a, b);
        }
  mpz_clears (a, b, NULL);
}

static void
make_power_of_ten (mpz_t ret_value, gulong n_digits)
{
  mpz_ui_pow_ui (ret_value, 10, n_digits);
}

static void
make_nines (mpz_t ret_value, gulong n_digits)
{
  mpz_ui_pow_ui (ret_value, 10, n_digits);
  mpz_sub_ui (ret_value, ret_value, 1);
}

static void
make_irregular (mpz_t ret_value, gulong n_digits)
{
  mpz_ui_pow_ui (ret_value, 11, n_digits);
}

static void
test_irregular_digits (void)
{
  check_pairs (make_irregular);
}

static void
test_powers_of_ten (void)
{
  check_pairs (make_power_of_ten);
}

/* These have the largest coefficients and the longest carries. No nines at all are 0. */
static void
test_nines (void)
{
  check_pairs (make_nines);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/decimal/irregular-digits", test_irregular_digits);
  g_test_add_func ("/decimal/powers-of-ten", test_powers_of_ten);
  g_test_add_func ("/decimal/nines", test_nines);
  return g_test_run ();
}
