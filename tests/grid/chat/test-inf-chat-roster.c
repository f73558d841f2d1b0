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

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/chat-roster/successor", test_takeover_order_is_unique);
  return g_test_run ();
}
