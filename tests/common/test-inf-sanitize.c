#include "common/inf-sanitize.h"

static void
test_path_shows_every_character (void)
{
  const struct
  {
    const char *path;
    const char *shown;
  } cases[] = {
    { "~/My Data/Wörter 日本/ที่นี่", "~/My Data/Wörter 日本/ที่นี่" },
    { " a  b / /c ", "\\x20a\\x20\\x20b\\x20/\\x20/c\\x20" },
    { "a\nb\033[2J\xff\xc3", "a\\x0ab\\x1b[2J\\xff\\xc3" },
    { "a\\x20", "a\\\\x20" },
    { "\u00a0\u3000\u2028\u3164\u2800", "\\u00a0\\u3000\\u2028\\u3164\\u2800" },
    { "a\u202eb\u200bc\ufe0f\U000e0041\ue000", "a\\u202eb\\u200bc\\ufe0f\\U000e0041\\ue000" },
    { "\u0e01\u0e49\u0e49\u0e49", "\u0e01\u0e49\u0e49\\u0e49" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *shown = inf_sanitize_path (cases[i].path);

      g_assert_cmpstr (shown, ==, cases[i].shown);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/sanitize/path-shows-every-character", test_path_shows_every_character);
  return g_test_run ();
}
