#include "cli/chat/inf-chat-text.h"

#include <string.h>

#define ZWNJ "\u200c"
#define ZWJ "\u200d"

/* Checks that the output after the timestamp is @shown. */
static void
assert_shown (const char *name, const char *text, const char *shown)
{
  g_autoptr (GVariant) event = g_variant_ref_sink (
      g_variant_new_parsed ("{'event': <'message'>, 'name': <%s>, 'text': <%s>}", name, text));
  g_autofree char *line = inf_chat_text_of_event (event, 0);

  g_assert_cmpstr (line + strlen ("00:00 "), ==, shown);
}

static void
test_joiners_stay (void)
{
  assert_shown ("oak", "👩" ZWJ "💻", "oak: 👩" ZWJ "💻");
  assert_shown ("oak", "a" ZWNJ "b", "oak: a" ZWNJ "b");
  assert_shown ("oak", ZWJ ZWNJ "a" ZWJ, "oak: " ZWJ ZWNJ "a" ZWJ);
}

/* U+200B and U+200E are the code points next to the joiners. */
static void
test_neighbors_of_joiners_are_escaped (void)
{
  assert_shown ("oak", "\x1b" ZWJ "\u200b" ZWNJ "\u200e",
                "oak: \\x1b" ZWJ "\\u200b" ZWNJ "\\u200e");
}

/* Otherwise one member could impersonate another. */
static void
test_joiners_in_names_are_escaped (void)
{
  assert_shown ("o" ZWJ "ak", "hello", "o\\u200dak: hello");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/chat-text/joiners-stay", test_joiners_stay);
  g_test_add_func ("/chat-text/around-joiners-is-escaped", test_neighbors_of_joiners_are_escaped);
  g_test_add_func ("/chat-text/joiners-in-names-are-escaped", test_joiners_in_names_are_escaped);
  return g_test_run ();
}
