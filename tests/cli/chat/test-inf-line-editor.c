#include "cli/chat/inf-line-editor.h"

#include <string.h>

static InfLineKey
press (InfLineEditor *editor, const char *keys)
{
  InfLineKey key = INF_LINE_NOTHING;

  for (; *keys; keys++)
    key = inf_line_editor_feed (editor, (guint8)*keys);
  return key;
}

static void
assert_entered (InfLineEditor *editor, const char *keys, const char *line)
{
  g_assert_cmpint (press (editor, keys), ==, INF_LINE_ENTERED);
  g_autofree char *entered = inf_line_editor_take (editor);
  g_assert_cmpstr (entered, ==, line);
}

static void
test_keys_edit_the_line (void)
{
  g_autoptr (InfLineEditor) editor = inf_line_editor_new (100);

  assert_entered (editor, "grün\x7f\x7füße\r", "grüße");
  assert_entered (editor, "ab\033[Dx\033[H1\033[F2\r", "1axb2");
  assert_entered (editor, "one two \x17three\r", "one three");
  assert_entered (editor, "gone\x15new\r", "new");
  assert_entered (editor, "äb\001\033[3~\r", "b");
  g_assert_cmpint (press (editor, "\r"), ==, INF_LINE_NOTHING);

  /* Alt+B and a lone Esc are ignored. */
  press (editor, "a\033b\033");
  inf_line_editor_pause (editor);
  assert_entered (editor, "c\r", "ac");
}

static void
test_history (void)
{
  g_autoptr (InfLineEditor) editor = inf_line_editor_new (100);

  assert_entered (editor, "one\r", "one");
  assert_entered (editor, "two\r", "two");
  press (editor, "draft\033[A\033[A\033[A");
  g_assert_cmpstr (inf_line_editor_get_text (editor), ==, "one");
  press (editor, "\033[B\033[B\033[B");
  g_assert_cmpstr (inf_line_editor_get_text (editor), ==, "draft");
}

static void
test_a_pasted_page_is_one_line (void)
{
  g_autoptr (InfLineEditor) editor = inf_line_editor_new (100);

  assert_entered (editor, "\033[200~one\rtwo\n\x03\033[201~\r", "one\ntwo\n");
}

static void
test_leaving (void)
{
  g_autoptr (InfLineEditor) editor = inf_line_editor_new (100);

  g_assert_cmpint (press (editor, "ab\001\004"), ==, INF_LINE_CHANGED);
  g_assert_cmpstr (inf_line_editor_get_text (editor), ==, "b");
  g_assert_cmpint (press (editor, "\003"), ==, INF_LINE_QUIT);
  press (editor, "\x15\005\x15");
  g_assert_cmpint (press (editor, "\004"), ==, INF_LINE_QUIT);
}

static void
test_long_line_scrolls (void)
{
  g_autoptr (InfLineEditor) editor = inf_line_editor_new (100);
  gsize cursor;

  press (editor, "abcdefgh");
  g_autofree char *end = inf_line_editor_render (editor, 5, &cursor);
  g_assert_cmpstr (end, ==, "efgh");
  g_assert_cmpuint (cursor, ==, 4);
  press (editor, "\001");
  g_autofree char *begin = inf_line_editor_render (editor, 5, &cursor);
  g_assert_cmpstr (begin, ==, "abcd…");
  g_assert_cmpuint (cursor, ==, 0);
}

/* The line stays valid UTF-8 and within its size limit for any input. */
static void
test_any_bytes (void)
{
  g_autoptr (InfLineEditor) editor = inf_line_editor_new (50);
  gsize cursor;

  for (guint i = 0; i < 200000; i++)
    {
      inf_line_editor_feed (editor, (guint8)g_test_rand_int_range (0, 256));
      if (i % 64)
        continue;
      g_autofree char *shown = inf_line_editor_render (editor, 20, &cursor);
      g_assert_true (g_utf8_validate (inf_line_editor_get_text (editor), -1, NULL));
      g_assert_cmpuint (strlen (inf_line_editor_get_text (editor)), <=, 50);
      g_assert_cmpuint (cursor, <, 20);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/line-editor/keys", test_keys_edit_the_line);
  g_test_add_func ("/line-editor/history", test_history);
  g_test_add_func ("/line-editor/paste", test_a_pasted_page_is_one_line);
  g_test_add_func ("/line-editor/leaving", test_leaving);
  g_test_add_func ("/line-editor/long-line", test_long_line_scrolls);
  g_test_add_func ("/line-editor/any-bytes", test_any_bytes);
  return g_test_run ();
}
