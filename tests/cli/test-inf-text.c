#include "cli/inf-text.h"

#include <string.h>

static void
test_escapes_control_characters (void)
{
  const struct
  {
    const char *text;
    const char *safe;
  } cases[] = { { "oak", "oak" },
                { "Wörter 日本", "Wörter 日本" },
                { "a\x1b[31mb", "a\\x1b[31mb" },
                { "a\nb\tc\x7f", "a\\x0ab\\x09c\\x7f" },
                { "\xc2\x9b"
                  "2J",
                  "\\u009b2J" },
                { "a\xe2\x80\xae"
                  "b",
                  "a\\u202eb" },
                { "a\xff\xc3", "a\\xff\\xc3" } };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *safe = inf_text_make_safe (cases[i].text);
      g_assert_cmpstr (safe, ==, cases[i].safe);
    }
}

static void
test_fits_by_columns (void)
{
  const struct
  {
    const char *text;
    gsize width;
    const char *fit;
  } cases[] = { { "oak", 3, "oak" },      { "oaks", 3, "oa…" },   { "日本語", 6, "日本語" },
                { "日本語", 5, "日本…" }, { "日本語", 4, "日…" }, { "oak", 1, "…" } };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *fit = inf_text_fit (cases[i].text, cases[i].width);
      g_assert_cmpstr (fit, ==, cases[i].fit);
      g_assert_cmpuint (inf_text_get_width (fit), <=, cases[i].width);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/text/escapes-control-characters", test_escapes_control_characters);
  g_test_add_func ("/text/fits-by-columns", test_fits_by_columns);
  return g_test_run ();
}
