#include "widgets/chat/inf-conversation.h"

/* A conversation, told events as infinityd does. */

static void
take (InfConversation *room, const char *event)
{
  g_autoptr (GVariant) parsed = g_variant_ref_sink (g_variant_new_parsed (event));

  inf_conversation_take (room, parsed);
}

static InfConversation *
enter (void)
{
  InfConversation *room = inf_conversation_new ("lobby");

  inf_conversation_begin (room);
  take (room, "{'event': <'said'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>,"
              " 'text': <'before'>, 'number': <@t 1>, 'history': <true>}");
  take (room, "{'event': <'entered'>, 'room': <'lobby'>, 'server': <'oak'>, 'founder': <true>}");
  take (room, "{'event': <'here'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>}");
  take (room, "{'event': <'here'>, 'id': <'birchid'>, 'name': <'birch'>, 'own': <true>}");
  return room;
}

static const InfChatFacts *
get_line (InfConversation *room, guint i)
{
  g_autoptr (InfChatLine) line = g_list_model_get_item (inf_conversation_get_lines (room), i);

  g_assert_nonnull (line);
  return inf_chat_line_get_facts (line);
}

static void
test_people_come_and_go (void)
{
  g_autoptr (InfConversation) room = enter ();

  g_assert_cmpint (inf_conversation_get_state (room), ==, INF_CONVERSATION_IN);
  g_assert_cmpuint (inf_conversation_count_people (room), ==, 2);
  take (room, "{'event': <'typing'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>}");
  g_assert_cmpstr (inf_conversation_get_typing (room), ==, "ash");
  take (room, "{'event': <'said'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'text': <'x'>}");
  g_assert_null (inf_conversation_get_typing (room));
  take (room, "{'event': <'gone'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'own': <false>}");
  g_assert_cmpuint (inf_conversation_count_people (room), ==, 1);
}

static void
test_what_is_not_seen_is_unread (void)
{
  g_autoptr (InfConversation) room = enter ();

  g_assert_cmpuint (inf_conversation_get_n_unread (room), ==, 0);
  take (room, "{'event': <'said'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'text': <'one'>}");
  take (room, "{'event': <'said'>, 'own': <true>, 'text': <'two'>}");
  g_assert_cmpuint (inf_conversation_get_n_unread (room), ==, 1);
  inf_conversation_set_read (room, TRUE);
  take (room, "{'event': <'said'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'text': <'three'>}");
  g_assert_cmpuint (inf_conversation_get_n_unread (room), ==, 0);
}

/* It stands below what others say meanwhile, as it will in the room. */
static void
test_what_is_said_waits_for_the_room (void)
{
  g_autoptr (InfConversation) room = enter ();

  inf_conversation_wait_for (room, "hello");
  g_assert_cmpint (get_line (room, 1)->mark, ==, INF_CHAT_WAITING);
  take (room, "{'event': <'said'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'text': <'first'>,"
              " 'number': <@t 2>}");
  g_assert_cmpstr (get_line (room, 1)->text, ==, "first");
  take (room, "{'event': <'said'>, 'own': <true>, 'text': <'hello'>, 'number': <@t 3>}");
  g_assert_cmpuint (g_list_model_get_n_items (inf_conversation_get_lines (room)), ==, 3);
  g_assert_cmpint (get_line (room, 2)->mark, ==, INF_CHAT_TAKEN);
  take (room, "{'event': <'reached'>, 'number': <@t 2>}");
  g_assert_cmpint (get_line (room, 2)->mark, ==, INF_CHAT_TAKEN);
  take (room, "{'event': <'reached'>, 'number': <@t 3>}");
  g_assert_cmpint (get_line (room, 2)->mark, ==, INF_CHAT_REACHED);
}

static void
keep_text (InfConversation *room, const char *text, gpointer user_data)
{
  g_string_append (user_data, text);
}

static void
test_what_is_refused_comes_back (void)
{
  g_autoptr (InfConversation) room = enter ();
  g_autoptr (GString) refused = g_string_new (NULL);

  g_signal_connect (room, "refused", G_CALLBACK (keep_text), refused);
  inf_conversation_wait_for (room, "too fast");
  take (room, "{'event': <'refused'>, 'text': <'too fast'>, 'why': <'slow down'>}");
  g_assert_cmpstr (refused->str, ==, "too fast");
  g_assert_cmpstr (get_line (room, 1)->text, ==, "Not sent: slow down");
  g_assert_cmpuint (g_list_model_get_n_items (inf_conversation_get_lines (room)), ==, 2);
}

static void
test_orders_name_people (void)
{
  g_autoptr (InfConversation) room = enter ();

  take (room, "{'event': <'muted'>, 'id': <'birchid'>, 'name': <'birch'>, 'own': <true>,"
              " 'whom': <'ashi-dash'>, 'text': <'be quiet'>}");
  g_assert_cmpstr (get_line (room, 1)->text, ==, "birch muted ash: be quiet");
  g_assert_true (inf_conversation_is_muted (room, "ashidashid"));
}

static void
test_a_long_conversation_is_cut (void)
{
  g_autoptr (InfConversation) room = enter ();

  for (guint i = 0; i < 2000; i++)
    take (room, "{'event': <'said'>, 'id': <'ashidashid'>, 'name': <'ash'>, 'text': <'x'>}");
  g_assert_cmpuint (g_list_model_get_n_items (inf_conversation_get_lines (room)), <=, 500);
}

static void
test_the_end_says_why (void)
{
  g_autoptr (InfConversation) room = enter ();

  take (room, "{'event': <'lost'>, 'text': <'looking for the room'>}");
  g_assert_true (inf_conversation_is_visited (room));
  take (room, "{'event': <'closed'>, 'text': <'the founder has removed you'>}");
  g_assert_false (inf_conversation_is_visited (room));
  g_assert_cmpstr (inf_conversation_get_problem (room), ==, "the founder has removed you");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/conversation/people-come-and-go", test_people_come_and_go);
  g_test_add_func ("/conversation/what-is-not-seen-is-unread", test_what_is_not_seen_is_unread);
  g_test_add_func ("/conversation/what-is-said-waits", test_what_is_said_waits_for_the_room);
  g_test_add_func ("/conversation/what-is-refused-comes-back", test_what_is_refused_comes_back);
  g_test_add_func ("/conversation/orders-name-people", test_orders_name_people);
  g_test_add_func ("/conversation/a-long-one-is-cut", test_a_long_conversation_is_cut);
  g_test_add_func ("/conversation/the-end-says-why", test_the_end_says_why);
  return g_test_run ();
}
