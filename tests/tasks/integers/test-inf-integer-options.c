#include "tasks/integers/inf-integer-options.h"

#include <glib.h>

/* Parses @line, which omits the program name. */
static gboolean
parse (const char *line, InfIntegerOptions *ret_options, InfBuiltinError *error)
{
  g_autofree char *whole = g_strconcat ("task ", line, NULL);
  /* This is static because the options point into it. */
  static char **words = NULL;
  int n_words;

  g_strfreev (words);
  g_assert_true (g_shell_parse_argv (whole, &n_words, &words, NULL));
  error->status = INF_BUILTIN_OK;
  return inf_integer_options_parse (n_words, words, "sum.txt", ret_options, error);
}

static void
test_defaults (void)
{
  InfIntegerOptions options;
  InfBuiltinError error;

  g_assert_true (parse ("", &options, &error));
  g_assert_null (options.input);
  g_assert_null (options.write_input);
  g_assert_cmpstr (options.output, ==, "sum.txt");
  g_assert_cmpuint (options.n_generated, ==, 1000000);
  g_assert_cmpuint (options.seed, ==, 20);
}

static void
test_files (void)
{
  InfIntegerOptions options;
  InfBuiltinError error;

  g_assert_true (parse ("numbers -o out", &options, &error));
  g_assert_cmpstr (options.input, ==, "numbers");
  g_assert_cmpstr (options.output, ==, "out");
  g_assert_true (parse ("--input=numbers", &options, &error));
  g_assert_cmpstr (options.input, ==, "numbers");
  g_assert_true (parse ("-- --odd", &options, &error));
  g_assert_cmpstr (options.input, ==, "--odd");
}

static void
test_generated (void)
{
  InfIntegerOptions options;
  InfBuiltinError error;

  g_assert_true (parse ("--generate 7 --seed 18446744073709551615 -w numbers", &options, &error));
  g_assert_cmpuint (options.n_generated, ==, 7);
  g_assert_cmpuint (options.seed, ==, G_MAXUINT64);
  g_assert_cmpstr (options.write_input, ==, "numbers");
}

static void
test_refuses (void)
{
  const char *lines[][2] = {
    { "--fast", "unknown option '--fast'; try '--help'" },
    { "-host a", "unknown option '-host'; try '--help'" },
    { "-i a -i b", "unexpected second input file 'b'; try '--help'" },
    { "-x", "unknown option '-x'; try '--help'" },
    { "--seed", "option '--seed' needs a value; try '--help'" },
    { "a b", "unexpected second input file 'b'; try '--help'" },
    { "--generate -1",
      "--generate: expected a whole number from 0 to 18446744073709551615, found '-1'" },
    { "--seed 18446744073709551616", "--seed: expected a whole number from 0 to "
                                     "18446744073709551615, found '18446744073709551616'" },
    { "--generate 1e6",
      "--generate: expected a whole number from 0 to 18446744073709551615, found '1e6'" },
    { "a --generate 5", "cannot use an input file with '--generate', '--seed' or '--write-input'" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (lines); i++)
    {
      InfIntegerOptions options = { .output = "untouched" };
      InfBuiltinError error;

      g_assert_false (parse (lines[i][0], &options, &error));
      g_assert_cmpint (error.status, ==, INF_BUILTIN_USAGE);
      g_assert_cmpstr (error.message, ==, lines[i][1]);
      g_assert_cmpstr (options.output, ==, "untouched");
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/integer-options/defaults", test_defaults);
  g_test_add_func ("/integer-options/files", test_files);
  g_test_add_func ("/integer-options/generated", test_generated);
  g_test_add_func ("/integer-options/refuses", test_refuses);
  return g_test_run ();
}
