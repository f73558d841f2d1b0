#include "common/inf-error.h"

static void
test_names_round_trip (void)
{
  for (guint i = 0; i < INF_N_ERRORS; i++)
    {
      InfError code = INF_N_ERRORS;
      g_assert_true (inf_error_code_parse (inf_error_code_name (i), &code));
      g_assert_cmpuint (code, ==, i);
    }
}

static void
test_unknown_name_leaves_output (void)
{
  InfError code = INF_ERROR_EXPIRED;

  g_assert_false (inf_error_code_parse ("Nonsense", &code));
  g_assert_cmpuint (code, ==, INF_ERROR_EXPIRED);
}

static void
test_errno_is_described_and_preserved (void)
{
  g_autoptr (GError) error = NULL;
  g_autofree char *expected = g_strconcat ("cannot read 'a': ", g_strerror (ENOENT), NULL);

  errno = ENOENT;
  g_assert_false (
      inf_error_set_errno (&error, inf_error_code_for_read (errno), "cannot read '%s'", "a"));
  g_assert_cmpint (errno, ==, ENOENT);
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
  g_assert_cmpstr (error->message, ==, expected);
  g_assert_cmpint (inf_error_code_for_write (EDQUOT), ==, INF_ERROR_TOO_LARGE);
  g_assert_cmpint (inf_error_code_for_write (ENOENT), ==, INF_ERROR_FAILED);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/error/names-round-trip", test_names_round_trip);
  g_test_add_func ("/error/unknown-name-leaves-output", test_unknown_name_leaves_output);
  g_test_add_func ("/error/errno-is-described-and-preserved",
                   test_errno_is_described_and_preserved);
  return g_test_run ();
}
