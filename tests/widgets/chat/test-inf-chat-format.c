#include "widgets/chat/inf-chat-format.h"

#include <string.h>

static void
test_controls_are_replaced (void)
{
  g_autofree char *clean = inf_chat_format_clean (
      "a\u202eb\u2066c\u200fd\x1b[31m\x7f\xc2\x85 \tok\n👩‍🔬 שלום");

  g_assert_cmpstr (clean, ==,
                   "a\ufffdb\ufffdc\ufffdd\ufffd[31m\ufffd\ufffd \tok\n👩‍🔬 שלום");
}

static void
test_markup_is_escaped (void)
{
  static const struct
  {
    const char *text;
    const char *markup;
  } cases[] = {
    { "<b>&amp;</b>", "&lt;b&gt;&amp;amp;&lt;/b&gt;" },
    { "see https://a.example/?x=1&y=2.",
      "see <a href=\"https://a.example/?x=1&amp;y=2\">https://a.example/?x=1&amp;y=2</a>." },
    { "http://a.example/\"><b>",
      "<a href=\"http://a.example/\">http://a.example/</a>&quot;&gt;&lt;b&gt;" },
    { "https:// and javascript:alert(1) file:///etc",
      "https:// and javascript:alert(1) file:///etc" },
    { "", "" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *markup = inf_chat_format_markup (cases[i].text);
      g_assert_cmpstr (markup, ==, cases[i].markup);
    }
}

static void
test_long_messages_are_truncated (void)
{
  g_autofree char *large = g_strnfill (65536, 'x');
  g_autofree char *many_lines = g_strnfill (1000, '\n');
  g_autofree char *first = inf_chat_format_excerpt (large);
  g_autofree char *second = inf_chat_format_excerpt (many_lines);

  g_assert_cmpuint (strlen (first), <, 5000);
  g_assert_cmpuint (strlen (second), <, 50);
  g_assert_null (inf_chat_format_excerpt ("short"));
}

static void
test_people_are_counted (void)
{
  static const char *const nobody[] = { NULL };
  static const char *const some[] = { "ash", "elm", NULL };
  static const char *const many[] = { "ash", "elm", "fir", "oak", "yew", NULL };
  g_autofree char *first = inf_chat_format_people (nobody);
  g_autofree char *second = inf_chat_format_people (some);
  g_autofree char *third = inf_chat_format_people (many);

  g_assert_cmpstr (first, ==, "No other members");
  g_assert_cmpstr (second, ==, "With ash, elm");
  g_assert_cmpstr (third, ==, "With ash, elm, fir and 2 others");
}

static void
test_time_out_of_range (void)
{
  g_autofree char *time = inf_chat_format_time (G_MAXINT64, 0);

  g_assert_cmpstr (time, ==, "");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/chat-format/controls-are-replaced", test_controls_are_replaced);
  g_test_add_func ("/chat-format/markup-is-escaped", test_markup_is_escaped);
  g_test_add_func ("/chat-format/long-messages-are-truncated", test_long_messages_are_truncated);
  g_test_add_func ("/chat-format/people-are-counted", test_people_are_counted);
  g_test_add_func ("/chat-format/time-out-of-range", test_time_out_of_range);
  return g_test_run ();
}
