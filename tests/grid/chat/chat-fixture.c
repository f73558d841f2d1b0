#include "tests/grid/chat/chat-fixture.h"

ChatGrid *
chat_grid_new (void)
{
  ChatGrid *grid = g_new0 (ChatGrid, 1);
  g_autoptr (InfKeypair) founder = inf_keypair_generate ();
  g_autoptr (GError) error = NULL;

  grid->members[0]
      = inf_membership_create_grid (founder, NULL, "home", "oak", NULL, CHAT_NOW_UNIX_US, &error);
  g_assert_no_error (error);
  for (guint i = 1; i < CHAT_N_MEMBERS; i++)
    {
      static const char *const names[CHAT_N_MEMBERS] = { "oak", "elm", "ash", "fir" };
      g_autoptr (InfKeypair) keypair = inf_keypair_generate ();
      g_autoptr (InfCertificate) certificate
          = inf_membership_issue (grid->members[0], inf_keypair_get_public_key (keypair), names[i],
                                  TRUE, CHAT_NOW_UNIX_US, &error);
      g_assert_no_error (error);
      grid->members[i] = inf_membership_join (keypair, inf_membership_get_grid (grid->members[0]),
                                              certificate->bytes, NULL, CHAT_NOW_UNIX_US, &error);
      g_assert_no_error (error);
    }
  inf_chat_room_id_of_name (inf_membership_get_grid (grid->members[0]), "lobby", grid->room_id);
  return grid;
}

void
chat_grid_free (ChatGrid *grid)
{
  for (guint i = 0; i < CHAT_N_MEMBERS; i++)
    inf_membership_unref (grid->members[i]);
  g_free (grid);
}

InfKeypair *
chat_keypair (ChatGrid *grid, guint member)
{
  return inf_membership_get_keypair (grid->members[member]);
}

const InfPeerId *
chat_id (ChatGrid *grid, guint member)
{
  return inf_keypair_get_peer_id (chat_keypair (grid, member));
}

InfChatMessage *
chat_message (ChatGrid *grid, guint author, guint64 number, const char *text)
{
  g_autoptr (GError) error = NULL;
  InfChatMessage *message
      = inf_chat_message_new (chat_keypair (grid, author), grid->room_id, INF_CHAT_MESSAGE, NULL,
                              number, NULL, text, &error);

  g_assert_no_error (error);
  return message;
}

InfChatEntry *
chat_entry (ChatGrid *grid, guint author, guint64 number, const char *text)
{
  return inf_chat_entry_new (number, CHAT_NOW_UNIX_US + (gint64)number,
                             chat_message (grid, author, number, text),
                             inf_membership_get_certificate (grid->members[author]));
}
