#include "widgets/chat/inf-conversation.h"

/* Feeds a conversation the events that infinityd would send. */

static void
take (InfConversation *room, const char *event)
{
  g_autoptr (GVariant) parsed = g_variant_ref_sink (g_variant_new_parsed (event));

  inf_conversation_handle_event (room, parsed);
}

static InfConversation *
enter (void)
{
  InfConversation *room = inf_conversation_new ("lobby");

  inf_conversation_begin (room);
  take (room, "{'event': <'message'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>,"
              " 'text': <'before'>, 'number': <@t 1>, 'history': <true>}");
  take (room, "{'event': <'entered'>, 'room': <'lobby'>, 'server': <'oak'>, 'serving': <true>}");
  take (room, "{'event': <'present'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>}");
  take (room, "{'event': <'present'>, 'id': <'birchid'>, 'name': <'birch'>, 'own': <true>}");
  return room;
}

static const InfChatLineInfo *
get_line (InfConversation *room, guint i)
{
  g_autoptr (InfChatLine) line = g_list_model_get_item (inf_conversation_get_lines (room), i);

  g_assert_nonnull (line);
  return inf_chat_line_get_info (line);
}

static void
test_presence (void)
{
  g_autoptr (InfConversation) room = enter ();

  g_assert_cmpint (inf_conversation_get_state (room), ==, INF_CONVERSATION_IN);
  g_assert_cmpuint (inf_conversation_count_people (room), ==, 2);
  take (room, "{'event': <'typing'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>}");
  g_assert_cmpstr (inf_conversation_get_typing (room), ==, "ash");
  take (room, "{'event': <'message'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'text': <'x'>}");
  g_assert_null (inf_conversation_get_typing (room));
  take (room, "{'event': <'left'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>}");
  g_assert_cmpuint (inf_conversation_count_people (room), ==, 1);
}

static void
test_unread_count (void)
{
  g_autoptr (InfConversation) room = enter ();

  g_assert_cmpuint (inf_conversation_get_n_unread (room), ==, 0);
  take (room, "{'event': <'message'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'text': <'one'>}");
  take (room, "{'event': <'message'>, 'own': <true>, 'text': <'two'>}");
  g_assert_cmpuint (inf_conversation_get_n_unread (room), ==, 1);
  inf_conversation_set_read (room, TRUE);
  take (room, "{'event': <'message'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'text': <'three'>}");
  g_assert_cmpuint (inf_conversation_get_n_unread (room), ==, 0);
}

/* A pending message stays below incoming ones, which matches its final position in the room. */
static void
test_pending_message (void)
{
  g_autoptr (InfConversation) room = enter ();

  inf_conversation_add_pending (room, "hello");
  g_assert_true (get_line (room, 1)->is_pending);
  take (room, "{'event': <'message'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'text': <'first'>,"
              " 'number': <@t 2>}");
  g_assert_cmpstr (get_line (room, 1)->text, ==, "first");
  take (room, "{'event': <'message'>, 'own': <true>, 'text': <'hello'>, 'number': <@t 3>}");
  g_assert_cmpuint (g_list_model_get_n_items (inf_conversation_get_lines (room)), ==, 3);
  g_assert_false (get_line (room, 2)->is_pending);
}

static void
append_text (InfConversation *room, const char *text, gpointer user_data)
{
  g_string_append (user_data, text);
}

static void
test_refused_message (void)
{
  g_autoptr (InfConversation) room = enter ();
  g_autoptr (GString) refused = g_string_new (NULL);

  g_signal_connect (room, "refused", G_CALLBACK (append_text), refused);
  inf_conversation_add_pending (room, "too fast");
  take (room, "{'event': <'refused'>, 'text': <'too fast'>, 'reason': <'slow down'>}");
  g_assert_cmpstr (refused->str, ==, "too fast");
  g_assert_cmpstr (get_line (room, 1)->text, ==, "Not sent: slow down");
  g_assert_cmpuint (g_list_model_get_n_items (inf_conversation_get_lines (room)), ==, 2);
}

static void
test_long_conversation_is_truncated (void)
{
  g_autoptr (InfConversation) room = enter ();

  for (guint i = 0; i < 2000; i++)
    take (room, "{'event': <'message'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'text': <'x'>}");
  g_assert_cmpuint (g_list_model_get_n_items (inf_conversation_get_lines (room)), <=, 500);
}

static void
test_end_has_reason (void)
{
  g_autoptr (InfConversation) room = enter ();

  take (room, "{'event': <'lost'>, 'text': <'looking for the room'>}");
  g_assert_true (inf_conversation_is_active (room));
  take (room, "{'event': <'closed'>, 'text': <'the room was closed'>}");
  g_assert_false (inf_conversation_is_active (room));
  g_assert_cmpstr (inf_conversation_get_problem (room), ==, "the room was closed");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/conversation/presence", test_presence);
  g_test_add_func ("/conversation/unread-count", test_unread_count);
  g_test_add_func ("/conversation/pending-message", test_pending_message);
  g_test_add_func ("/conversation/refused-message", test_refused_message);
  g_test_add_func ("/conversation/long-conversation-is-truncated",
                   test_long_conversation_is_truncated);
  g_test_add_func ("/conversation/end-has-reason", test_end_has_reason);
  return g_test_run ();
}
