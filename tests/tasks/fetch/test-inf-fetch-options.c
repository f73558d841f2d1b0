#include "tasks/fetch/inf-fetch-options.h"

#include <glib.h>

/* Parses @line, which omits the program name. The options point into @ret_words. */
static gboolean
parse (const char *line, char ***ret_words, InfFetchOptions *ret_options, InfBuiltinError *error)
{
  g_autofree char *whole = g_strconcat ("taskfetch ", line, NULL);
  int n_words;

  g_assert_true (g_shell_parse_argv (whole, &n_words, ret_words, NULL));
  *error = (InfBuiltinError){ .status = INF_BUILTIN_OK };
  return inf_fetch_options_parse (n_words, *ret_words, ret_options, error);
}

static void
test_all (void)
{
  g_auto (GStrv) words = NULL;
  InfFetchOptions options;
  InfBuiltinError error;

  g_assert_true (
      parse ("http://a --head -i list -r one --resume=two http://b --per-host 7 --static", &words,
             &options, &error));
  g_assert_cmpint (options.n_urls, ==, 2);
  g_assert_cmpstr (options.urls[1], ==, "http://b");
  g_assert_cmpstr (options.input, ==, "list");
  g_assert_cmpint (options.n_resume, ==, 2);
  g_assert_cmpstr (options.resume[1], ==, "two");
  g_assert_cmpuint (options.per_host, ==, 7);
  g_assert_cmpuint (options.concurrency, ==, 32);
  g_assert_true (options.head && options.is_static && !options.to_files && !options.ignore_robots);
  inf_fetch_options_clear (&options);
}

static void
test_refuses (void)
{
  const char *lines[][2] = {
    { "-d @-", "standard input can provide only one of the URL list, the headers and the data" },
    { "-X post", "--request: expected a method such as POST or PUT, found 'post'" },
    { "--stdout -r a",
      "cannot use '--stdout' with '--resume': the earlier bodies would be missing" },
    { "-host a", "unknown option '-host'; try '--help'" },
    { "-i a -i b", "unexpected second input file 'b'; try '--help'" },
    { "--fast http://a", "unknown option '--fast'; try '--help'" },
    { "http://a --input", "option '--input' needs a value; try '--help'" },
    { "http://a --concurrency 0",
      "--concurrency: expected a whole number from 1 to 1000, found '0'" },
    { "http://a --timeout 1s", "--timeout: expected a whole number from 1 to 3600, found '1s'" },
    { "--stdout --head http://a",
      "cannot use '--head' with '--stdout': a response to HEAD has no body" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (lines); i++)
    {
      g_auto (GStrv) words = NULL;
      InfFetchOptions options;
      InfBuiltinError error;

      g_assert_false (parse (lines[i][0], &words, &options, &error));
      g_assert_cmpint (error.status, ==, INF_BUILTIN_USAGE);
      g_assert_cmpstr (error.message, ==, lines[i][1]);
      inf_fetch_options_clear (&options);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/fetch-options/all", test_all);
  g_test_add_func ("/fetch-options/refuses", test_refuses);
  return g_test_run ();
}
