#include "tasks/inf-json-text.h"

#include <glib.h>
#include <stdlib.h>

static void
check (const char *text, gsize size_bytes, const char *expected)
{
  char *json = NULL;
  size_t length;
  FILE *file = open_memstream (&json, &length);

  inf_json_write_string (file, text, size_bytes);
  fclose (file);
  g_assert_cmpstr (json, ==, expected);
  g_assert_true (g_utf8_validate (json, -1, NULL));
  free (json);
}

static void
test_escapes (void)
{
  check ("", 0, "\"\"");
  check ("a\"b\\c/", 6, "\"a\\\"b\\\\c/\"");
  check ("\n\x1b[0m\x7f\0", 7, "\"\\u000a\\u001b[0m\\u007f\\u0000\"");
}

static void
test_keeps_characters (void)
{
  const char *text = "ä€𝄞";

  check (text, strlen (text), "\"ä€𝄞\"");
}

/* Covers Latin-1, truncated characters, surrogates, overlong forms and code points beyond
 * Unicode. */
static void
test_converts_invalid_utf8 (void)
{
  check ("M\xfcller", 6, "\"Müller\"");
  check ("\xe2\x82", 2, "\"â\xc2\x82\"");
  check ("\xed\xa0\x80", 3, "\"í\xc2\xa0\xc2\x80\"");
  check ("\xc0\xaf", 2, "\"À¯\"");
  check ("\xf4\x90\x80\x80", 4, "\"ô\xc2\x90\xc2\x80\xc2\x80\"");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/json-text/escapes", test_escapes);
  g_test_add_func ("/json-text/keeps-characters", test_keeps_characters);
  g_test_add_func ("/json-text/converts-invalid-utf8", test_converts_invalid_utf8);
  return g_test_run ();
}
