#include "common/inf-error.h"
#include "grid/chat/inf-chat-roster.h"
#include "tests/grid/chat/chat-fixture.h"

static void
test_takeover_order_is_unique (void)
{
  g_autoptr (ChatGrid) grid = chat_grid_new ();
  g_autoptr (InfChatRoster) roster = inf_chat_roster_new ();
  gboolean is_taken[CHAT_N_MEMBERS] = { FALSE };

  /* The first member is the server. The last two entered at the same time. */
  for (guint i = 0; i < CHAT_N_MEMBERS; i++)
    inf_chat_roster_put (roster, chat_id (grid, i), "somebody", NULL, MIN (i, CHAT_N_MEMBERS - 2));
  g_assert_cmpuint (inf_chat_roster_count_before (roster, chat_id (grid, 1), chat_id (grid, 0)), ==,
                    0);
  for (guint i = 1; i < CHAT_N_MEMBERS; i++)
    {
      guint turn = inf_chat_roster_count_before (roster, chat_id (grid, i), chat_id (grid, 0));
      g_assert_cmpuint (turn, <, CHAT_N_MEMBERS);
      g_assert_false (is_taken[turn]);
      is_taken[turn] = TRUE;
    }
}

static void
test_ambiguous_name_is_refused (void)
{
  g_autoptr (ChatGrid) grid = chat_grid_new ();
  g_autoptr (InfChatRoster) roster = inf_chat_roster_new ();
  g_autofree char *short_id = inf_peer_id_to_short (chat_id (grid, 2));
  g_autofree char *absent = inf_peer_id_to_text (chat_id (grid, 3));
  g_autoptr (GError) error = NULL;
  InfPeerId id;

  inf_chat_roster_put (roster, chat_id (grid, 1), "elm", NULL, 1);
  g_assert_true (inf_chat_roster_find (roster, "elm", &id, NULL));
  g_assert_true (inf_peer_id_equal (&id, chat_id (grid, 1)));
  inf_chat_roster_put (roster, chat_id (grid, 2), "elm", NULL, 2);
  g_assert_false (inf_chat_roster_find (roster, "elm", &id, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  g_assert_true (inf_chat_roster_find (roster, short_id, &id, NULL));
  g_assert_true (inf_peer_id_equal (&id, chat_id (grid, 2)));
  g_clear_error (&error);
  g_assert_false (inf_chat_roster_find (roster, "fir", &id, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
  g_assert_true (inf_chat_roster_find (roster, absent, &id, NULL));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/chat-roster/successor", test_takeover_order_is_unique);
  g_test_add_func ("/chat-roster/names", test_ambiguous_name_is_refused);
  return g_test_run ();
}
