#include "grid/chat/inf-chat-outbox.h"

/* Returns an outbox with messages 1 to @n. The first @n_accepted are acknowledged, each with its
 * number as the time. */
static InfChatOutbox *
make_outbox (guint n, guint n_accepted)
{
  g_autoptr (InfKeypair) keypair = inf_keypair_generate ();
  const guint8 room[INF_CHAT_ROOM_ID_SIZE_BYTES] = { 0 };
  InfChatOutbox *outbox = inf_chat_outbox_new ();

  for (guint i = 1; i <= n; i++)
    inf_chat_outbox_add (
        outbox, inf_chat_message_new (keypair, room, INF_CHAT_MESSAGE, NULL, i, "hello", NULL));
  for (guint i = 1; i <= n_accepted; i++)
    inf_chat_outbox_mark_accepted (outbox, i, i);
  return outbox;
}

static void
assert_listed (InfChatOutbox *outbox, gint64 accepted_after_unix_us, guint first, guint last)
{
  g_autoptr (GPtrArray) messages = inf_chat_outbox_list (outbox, accepted_after_unix_us);

  g_assert_cmpuint (messages->len, ==, last - first + 1);
  for (guint i = 0; i < messages->len; i++)
    g_assert_cmpuint (((InfChatMessage *)messages->pdata[i])->number, ==, first + i);
}

static void
test_the_latest_are_kept (void)
{
  g_autoptr (InfChatOutbox) outbox = make_outbox (40, 38);

  g_assert_cmpuint (inf_chat_outbox_count_waiting (outbox), ==, 2);
  assert_listed (outbox, G_MAXINT64, 39, 40);
  assert_listed (outbox, 30, 31, 40);
  assert_listed (outbox, 0, 25, 40);
}

static void
test_unacknowledged_are_never_dropped (void)
{
  g_autoptr (InfChatOutbox) outbox = make_outbox (40, 0);

  inf_chat_outbox_mark_accepted (outbox, 40, 1);
  inf_chat_outbox_mark_accepted (outbox, 40, 2);
  inf_chat_outbox_mark_accepted (outbox, 99, 3);
  assert_listed (outbox, G_MAXINT64, 1, 39);
}

static void
test_refused_is_not_resent (void)
{
  g_autoptr (InfChatOutbox) outbox = make_outbox (3, 0);
  g_autoptr (InfChatMessage) refused = inf_chat_outbox_steal (outbox, 1);

  g_assert_cmpuint (refused->number, ==, 1);
  g_assert_null (inf_chat_outbox_steal (outbox, 1));
  assert_listed (outbox, 0, 2, 3);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/chat/outbox/latest-are-kept", test_the_latest_are_kept);
  g_test_add_func ("/chat/outbox/waiting-is-never-dropped", test_unacknowledged_are_never_dropped);
  g_test_add_func ("/chat/outbox/refused", test_refused_is_not_resent);
  return g_test_run ();
}
