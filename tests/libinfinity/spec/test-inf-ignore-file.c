#include "libinfinity/spec/inf-ignore-file.h"

#include <string.h>

static void
test_patterns_match_as_in_git (void)
{
  static const struct
  {
    const char *text;
    const char *path; /* a directory ends with a slash */
    gboolean is_excluded;
  } cases[] = {
    { "*.o", "a/b/x.o", TRUE },
    { "*.o", ".hidden.o", TRUE },
    { "*.o", "x.os", FALSE },
    { "x?[0-9]", "xa7", TRUE },
    { "x[!0-9]", "x7", FALSE },
    { "./top", "top", TRUE },
    { "./top", "a/top", FALSE },
    { "/top", "top", TRUE },
    { "/top", "a/top", FALSE },
    { "doc/*.txt", "doc/a.txt", TRUE },
    { "doc/*.txt", "doc/sub/a.txt", FALSE },
    { "doc/*.txt", "sub/doc/a.txt", FALSE },
    { "build/", "a/build/", TRUE },
    { "build/", "a/build", FALSE },
    { "**/logs", "logs", TRUE },
    { "**/a/b", "a/a/b", TRUE },
    { "a/**/b", "a/b", TRUE },
    { "a/**/b", "a/x/y/b", TRUE },
    { "a/**/b", "a/x/y/c", FALSE },
    { "a/**", "a/x/y", TRUE },
    { "a/**", "a/", FALSE },
    { "**", "x", TRUE },
    { "*.dat\n!mesh.dat", "mesh.dat", FALSE },
    { "!mesh.dat\n*.dat", "mesh.dat", TRUE },
    { "#x", "#x", FALSE },
    { "\\#x", "#x", TRUE },
    { "\\!x", "!x", TRUE },
    { "\\*", "x", FALSE },
    { "x  ", "x", TRUE },
    { "x\\ ", "x ", TRUE },
    { " \tx", "x", TRUE },
    { "\\ x", " x", TRUE },
    { "x\t", "x", TRUE },
    { "\u00a0x/\u200b\u00a0", "x/", TRUE },
    { "*.dat\n !x.dat\t", "x.dat", FALSE },
    { "\u00e9", "e\u0301", TRUE },
    { "e\u0301", "\u00e9", TRUE },
    { "x\r\ny\r\n", "x", TRUE },
    { "\xef\xbb\xbfx", "x", TRUE },
    { "\n!\n/\n\\\n[", "x", FALSE },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (InfIgnoreFile) file = inf_ignore_file_parse (cases[i].text);
      gboolean is_directory = g_str_has_suffix (cases[i].path, "/");
      g_autofree char *path = g_strndup (cases[i].path, strlen (cases[i].path) - is_directory);

      if ((inf_ignore_file_match (file, path, is_directory) == INF_IGNORE_EXCLUDED)
          != cases[i].is_excluded)
        g_test_fail_printf ("pattern '%s', path '%s'", cases[i].text, cases[i].path);
    }
}

static void
test_mistakes_are_refused (void)
{
  static const char *const wrong[]
      = { "#\nx # secret", "#\ndata\\x",    "#\n\"x y\"\t", "#\n“x”", "#\ndata\\*.csv",
          "#\ndata\\",     "#\ndata\\.raw", "#\nx,",        "#\n/p/x" };

  for (guint i = 0; i < G_N_ELEMENTS (wrong); i++)
    {
      g_autoptr (GError) error = NULL;

      g_assert_false (inf_ignore_file_check (wrong[i], "/p", &error));
      g_assert_true (g_str_has_prefix (error->message, "line 2 "));
    }
  g_assert_true (
      inf_ignore_file_check (" # a # b\\c\nx \\#1\nx#\na\\\\b\nit's\n\\\"x\"\n/px/y", "/p", NULL));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/ignore-file/patterns", test_patterns_match_as_in_git);
  g_test_add_func ("/ignore-file/mistakes-are-refused", test_mistakes_are_refused);
  return g_test_run ();
}
