#include "grid/chat/inf-chat-author.h"
#include "grid/chat/inf-chat-event.h"
#include "tests/grid/chat/chat-fixture.h"

static void
test_valid_names (void)
{
  static const char *const names[]
      = { "Ada Lovelace", "Jean-Luc O’Neil Jr.", "张伟", "प्रिया", "Nguyễn" };

  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    g_assert_true (inf_chat_display_name_is_valid (names[i]));
}

/* A modified node can sign any name. */
static void
test_deceptive_names_are_hidden (void)
{
  static const char *const names[] = {
    "Ada (oak)",
    "Ada （oak）",
    "oak: hello",
    "oak\nelm",
    "oak\033[8m",
    "oak\u202e",
    "oak\u3164\u3164",
    "oak  x",
    "oak ",
    "· oak left",
    "a\u0301\u0301\u0301\u0301",
    "a name that is longer than the limit",
  };
  g_autoptr (ChatGrid) grid = chat_grid_new ();

  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    {
      g_autoptr (InfChatMessage) message
          = inf_chat_message_new (chat_keypair (grid, 1), grid->room_id, INF_CHAT_MESSAGE, NULL, 1,
                                  names[i], "hello", NULL);
      g_autoptr (GVariant) event = g_variant_ref_sink (inf_chat_event_new_message (
          message, (InfChatEventView){ .name = "elm" }, chat_id (grid, 0)));

      g_assert_false (g_variant_lookup (event, "display-name", "&s", NULL));
    }
}

static void
test_profile_belongs_to_its_signer (void)
{
  g_autoptr (ChatGrid) grid = chat_grid_new ();
  g_autoptr (InfChatAuthor) author = inf_chat_author_new (chat_keypair (grid, 1), "/nonexistent");
  g_autoptr (GBytes) profile = inf_chat_author_sign_profile (author);
  g_autofree char *name = inf_chat_profile_read_display_name (
      profile, inf_keypair_get_public_key (chat_keypair (grid, 1)));

  g_assert_cmpstr (name, ==, "");
  g_assert_null (inf_chat_profile_read_display_name (
      profile, inf_keypair_get_public_key (chat_keypair (grid, 2))));
}

static void
test_node_name_cannot_imitate_a_label (void)
{
  g_autofree char *genuine = inf_chat_label_new ("Ada", "oak");
  g_autofree char *imitation = inf_chat_label_new ("", "Ada (oak)");

  g_assert_cmpstr (genuine, ==, "Ada (oak)");
  g_assert_cmpstr (imitation, ==, "\"Ada (oak)\"");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/chat-author/valid-names", test_valid_names);
  g_test_add_func ("/chat-author/deceptive-names", test_deceptive_names_are_hidden);
  g_test_add_func ("/chat-author/profile", test_profile_belongs_to_its_signer);
  g_test_add_func ("/chat-author/label", test_node_name_cannot_imitate_a_label);
  return g_test_run ();
}
