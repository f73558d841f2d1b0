#include "common/inf-log-sanitizer.h"

#include <string.h>

/* Sanitizes @bytes in one chunk and byte by byte. Both results must be the same. */
static void
assert_cleaned (const char *bytes, gsize size_bytes, const char *expected)
{
  InfLogSanitizer whole = { 0 };
  InfLogSanitizer pieces = { 0 };
  g_autoptr (GString) out = g_string_new (NULL);
  g_autoptr (GString) slowly = g_string_new (NULL);

  inf_log_sanitizer_feed (&whole, (const guint8 *)bytes, size_bytes, out, NULL);
  for (gsize i = 0; i < size_bytes; i++)
    inf_log_sanitizer_feed (&pieces, (const guint8 *)bytes + i, 1, slowly, NULL);
  g_assert_cmpstr (out->str, ==, expected);
  g_assert_cmpstr (slowly->str, ==, expected);
  g_assert_true (g_utf8_validate (out->str, (gssize)out->len, NULL));
}

static void
assert_text_cleaned (const char *text, const char *expected)
{
  assert_cleaned (text, strlen (text), expected);
}

static void
test_plain_text_is_unchanged (void)
{
  assert_text_cleaned ("ein Öltanker, 油, 🛢\n\tend", "ein Öltanker, 油, 🛢\n\tend");
}

static void
test_escape_sequences_are_removed (void)
{
  assert_text_cleaned ("\033[1;31mred\033[0m\033[K.", "red.");
  assert_text_cleaned ("\033]0;title\007a\033]8;;http://x\033\\b\033(Bc\033=d", "abcd");
}

static void
test_newline_ends_sequence (void)
{
  assert_text_cleaned ("a\033]0;never closed\nb\033[12\nc", "a\nb\nc");
}

static void
test_unterminated_sequence_is_abandoned (void)
{
  g_autoptr (GString) text = g_string_new ("\033]");

  for (guint i = 0; i < 5000; i++)
    g_string_append_c (text, 'x');
  g_string_append (text, "seen");
  {
    InfLogSanitizer cleaner = { 0 };
    g_autoptr (GString) out = g_string_new (NULL);

    inf_log_sanitizer_feed (&cleaner, (const guint8 *)text->str, text->len, out, NULL);
    g_assert_true (g_str_has_suffix (out->str, "seen"));
  }
}

static void
test_invalid_utf8_is_replaced (void)
{
  assert_cleaned ("a\xFFz\xC3\nb\xE2\x82", 8,
                  "a\xEF\xBF\xBDz\xEF\xBF\xBD\n"
                  "b");
  /* An overlong slash and a lone surrogate each become one replacement character. */
  assert_text_cleaned ("\xC0\xAF\xED\xA0\x80.", "\xEF\xBF\xBD\xEF\xBF\xBD.");
}

static void
test_controls_become_symbols (void)
{
  assert_cleaned ("a\0b\bc\x7F", 6, "a␀b␈c␡");
}

static void
test_bidi_controls_have_no_effect (void)
{
  assert_text_cleaned ("a\u202Eb\u2066c\xC2\x85", "a\uFFFDb\uFFFDc\uFFFD");
}

static void
test_carriage_returns (void)
{
  assert_text_cleaned ("one\r\ntwo\r\r\n", "one\ntwo\n");
  assert_text_cleaned ("10 %\r20 %\n", "10 %\r20 %\n");
  assert_text_cleaned ("10 %\r\033[K20 %", "10 %\r20 %");
}

static void
test_terminal (void)
{
  static const struct
  {
    const char *text;
    const char *shown;
    gboolean is_inside_line;
    gboolean is_plain;
  } cases[] = {
    { "\033[1;38;5;8ma\n\033[m", "\033[1m\033[38;5;8ma\n\033[m", FALSE, TRUE },
    { "1\r\033[2K2\r", "1\r\033[2K2\r", TRUE, TRUE },
    { "1\r\033[K", "1\r\033[K", FALSE, TRUE },
    { "\033[A\033[2J\033[6n\033[?1K\033[>4;2m\033]52;c;eA==\a\033c", "", FALSE, TRUE },
    { "\033[5;8;11;31m\033[38;8m\033[0:1m", "\033[31m", FALSE, FALSE },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      InfLogSanitizer sanitizer = { .is_for_terminal = TRUE };
      g_autoptr (GString) out = g_string_new (NULL);

      for (const char *c = cases[i].text; *c; c++)
        inf_log_sanitizer_feed (&sanitizer, (const guint8 *)c, 1, out, NULL);
      g_assert_cmpstr (out->str, ==, cases[i].shown);
      g_assert_cmpint (sanitizer.is_inside_line, ==, cases[i].is_inside_line);
      g_assert_cmpint (inf_log_style_is_plain (&sanitizer.style), ==, cases[i].is_plain);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/log-sanitizer/plain-text-is-unchanged", test_plain_text_is_unchanged);
  g_test_add_func ("/log-sanitizer/escape-sequences-are-removed",
                   test_escape_sequences_are_removed);
  g_test_add_func ("/log-sanitizer/newline-ends-sequence", test_newline_ends_sequence);
  g_test_add_func ("/log-sanitizer/unterminated-sequence-is-abandoned",
                   test_unterminated_sequence_is_abandoned);
  g_test_add_func ("/log-sanitizer/invalid-utf8-is-replaced", test_invalid_utf8_is_replaced);
  g_test_add_func ("/log-sanitizer/controls-become-symbols", test_controls_become_symbols);
  g_test_add_func ("/log-sanitizer/bidi-controls-have-no-effect",
                   test_bidi_controls_have_no_effect);
  g_test_add_func ("/log-sanitizer/carriage-returns", test_carriage_returns);
  g_test_add_func ("/log-sanitizer/terminal", test_terminal);
  return g_test_run ();
}
