#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "grid/chat/inf-chat-answer.h"
#include "grid/chat/inf-chat-room.h"
#include "tests/grid/chat/chat-fixture.h"

#include <string.h>

/* A room with guests who say what a test wants, and a clock that it sets. */

#define MAX_GUESTS 16

typedef struct
{
  ChatGrid *grid;
  InfChatRoom *room;
  gint64 now_unix_us;
  GPtrArray *frames[MAX_GUESTS]; /* of GBytes: what each guest was sent and has not looked at */
  gboolean is_closed[MAX_GUESTS];
  GPtrArray *kept; /* of InfChatEntry */
} Room;

static Room *
room_new (void)
{
  Room *room = g_new0 (Room, 1);

  room->grid = chat_grid_new ();
  room->now_unix_us = CHAT_NOW_UNIX_US;
  room->room = inf_chat_room_new (room->grid->charter, room->grid->members[0], NULL);
  for (guint i = 0; i < MAX_GUESTS; i++)
    room->frames[i] = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref);
  room->kept = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_chat_entry_unref);
  return room;
}

static void
room_free (Room *room)
{
  inf_chat_room_free (room->room);
  chat_grid_free (room->grid);
  for (guint i = 0; i < MAX_GUESTS; i++)
    g_ptr_array_unref (room->frames[i]);
  g_ptr_array_unref (room->kept);
  g_free (room);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Room, room_free)

static void
carry_out (Room *room)
{
  g_auto (InfChatAction) action = { 0 };

  while (inf_chat_room_take (room->room, &action))
    {
      if (action.entry)
        g_ptr_array_add (room->kept, inf_chat_entry_ref (action.entry));
      else if (action.frame)
        g_ptr_array_add (room->frames[action.guest], g_bytes_ref (action.frame));
      else
        room->is_closed[action.guest] = TRUE;
      inf_chat_action_clear (&action);
    }
}

/* Returns: (transfer full) (nullable): the next frame of that kind that @guest got; those before it
 *   are dropped */
static GVariant *
next_frame (Room *room, guint guest, InfChatFrame wanted)
{
  while (room->frames[guest]->len > 0)
    {
      g_autoptr (GBytes) frame = g_ptr_array_steal_index (room->frames[guest], 0);
      InfChatFrame kind = 0;
      g_autoptr (GVariant) body = inf_chat_frame_decode (frame, &kind, NULL);
      g_assert_nonnull (body);
      if (kind == wanted)
        return g_steal_pointer (&body);
    }
  return NULL;
}

static void
receive (Room *room, guint guest, InfChatFrame kind, GVariant *body)
{
  g_autoptr (GBytes) frame = inf_chat_frame_encode (kind, body);

  inf_chat_room_receive (room->room, guest, frame, room->now_unix_us);
  carry_out (room);
}

static void
connect_guest (Room *room, guint guest, guint member)
{
  const guint8 nonce[INF_CHAT_NONCE_SIZE_BYTES] = { (guint8)guest };

  inf_chat_room_connect (room->room, guest, chat_id (room->grid, member), INF_CHAT_BY_LINK, nonce,
                         room->now_unix_us);
  carry_out (room);
}

/* @signer: whose key answers; @certified: whose certificate is shown */
static void
answer (Room *room, guint guest, guint signer, guint certified, guint64 visit)
{
  InfChatAnswer right = {
    .nonce = { (guint8)guest },
    .server = *chat_id (room->grid, 0),
    .visit = visit,
  };
  memcpy (right.room, room->grid->charter->id, sizeof right.room);
  g_autoptr (GBytes) bytes = inf_chat_answer_sign (&right, chat_keypair (room->grid, signer));
  InfCertificate *certificate = inf_membership_get_certificate (room->grid->members[certified]);

  receive (room, guest, INF_CHAT_ENTER,
           g_variant_new ("(@ay@ay)",
                          inf_wire_variant_from_bytes (inf_certificate_get_bytes (certificate)),
                          inf_wire_variant_from_bytes (bytes)));
}

static void
enter (Room *room, guint guest, guint member)
{
  connect_guest (room, guest, member);
  answer (room, guest, member, member, guest);
  g_autoptr (GVariant) welcome = next_frame (room, guest, INF_CHAT_WELCOME);
  g_assert_nonnull (welcome);
}

static void
say (Room *room, guint guest, InfChatMessage *message)
{
  receive (room, guest, INF_CHAT_SAY,
           g_variant_new ("(@ay)", inf_wire_variant_from_bytes (message->bytes)));
  inf_chat_message_free (message);
}

static void
say_text (Room *room, guint guest, guint member, guint64 number, const char *text)
{
  say (room, guest, chat_message (room->grid, member, INF_CHAT_SAID, -1, number, text));
}

static void
assert_heard (Room *room, guint guest, const char *text)
{
  while (room->frames[guest]->len > 0)
    {
      g_autoptr (GBytes) frame = g_ptr_array_steal_index (room->frames[guest], 0);
      g_autoptr (InfChatEntry) entry = inf_chat_entry_parse (frame, NULL);
      if (!entry)
        continue;
      g_assert_cmpstr (entry->message->text, ==, text);
      return;
    }
  g_error ("guest %u did not hear “%s”", guest, text);
}

static void
assert_sent_away (Room *room, guint guest, InfError code)
{
  g_autoptr (GVariant) goodbye = next_frame (room, guest, INF_CHAT_GOODBYE);
  const char *name, *why;

  g_assert_nonnull (goodbye);
  g_variant_get (goodbye, "(&s&s)", &name, &why);
  g_assert_cmpstr (name, ==, inf_error_code_name (code));
  g_assert_true (room->is_closed[guest]);
}

static void
test_what_one_says_reaches_all_in_one_order (void)
{
  g_autoptr (Room) room = room_new ();

  for (guint guest = 1; guest <= 3; guest++)
    enter (room, guest, guest);
  say_text (room, 1, 1, 1, "one");
  say_text (room, 2, 2, 1, "two");
  for (guint guest = 1; guest <= 3; guest++)
    {
      assert_heard (room, guest, "one");
      assert_heard (room, guest, "two");
    }
  g_assert_cmpuint (room->kept->len, ==, 2);
}

static void
test_nobody_enters_as_another (void)
{
  g_autoptr (Room) room = room_new ();

  /* with another's certificate, with another's key, with both on another's way */
  connect_guest (room, 1, 1);
  answer (room, 1, 1, 2, 1);
  assert_sent_away (room, 1, INF_ERROR_CORRUPT);
  connect_guest (room, 2, 1);
  answer (room, 2, 2, 1, 1);
  assert_sent_away (room, 2, INF_ERROR_CORRUPT);
  connect_guest (room, 3, 1);
  answer (room, 3, 2, 2, 1);
  assert_sent_away (room, 3, INF_ERROR_DENIED);
}

static void
test_who_was_removed_from_the_grid_stays_out (void)
{
  g_autoptr (Room) room = room_new ();

  g_assert_true (inf_membership_revoke (room->grid->members[0], chat_id (room->grid, 1), NULL));
  connect_guest (room, 1, 1);
  answer (room, 1, 1, 1, 1);
  assert_sent_away (room, 1, INF_ERROR_DENIED);
}

static void
test_who_is_removed_from_the_grid_says_nothing_more (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  enter (room, 2, 2);
  g_assert_true (inf_membership_revoke (room->grid->members[0], chat_id (room->grid, 1), NULL));
  say_text (room, 1, 1, 1, "still here?");
  assert_sent_away (room, 1, INF_ERROR_DENIED);
  g_assert_cmpuint (room->kept->len, ==, 0);
}

static void
test_a_guest_speaks_for_itself (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  say_text (room, 1, 2, 1, "in another's name");
  g_autoptr (GVariant) refused = next_frame (room, 1, INF_CHAT_REFUSED);
  g_assert_nonnull (refused);
  g_assert_cmpuint (room->kept->len, ==, 0);
}

static void
test_a_newcomer_hears_what_was_said (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  say_text (room, 1, 1, 1, "before");
  connect_guest (room, 2, 2);
  answer (room, 2, 2, 2, 2);
  assert_heard (room, 2, "before");
  g_autoptr (GVariant) first = next_frame (room, 2, INF_CHAT_PERSON);
  g_autoptr (GVariant) second = next_frame (room, 2, INF_CHAT_PERSON);
  g_autoptr (GVariant) welcome = next_frame (room, 2, INF_CHAT_WELCOME);
  g_assert_true (first && second && welcome);
}

static void
test_history_has_a_largest_size (void)
{
  g_autoptr (Room) room = room_new ();
  g_autofree char *text = g_strnfill (INF_CHAT_MAX_TEXT_BYTES, 'x');
  gsize size = 0;

  enter (room, 1, 1);
  for (guint i = 1; i <= 40; i++)
    {
      room->now_unix_us += 10 * G_USEC_PER_SEC;
      say_text (room, 1, 1, i, text);
    }
  g_assert_cmpuint (room->kept->len, ==, 40);
  connect_guest (room, 2, 2);
  answer (room, 2, 2, 2, 2);
  for (guint i = 0; i < room->frames[2]->len; i++)
    size += g_bytes_get_size (room->frames[2]->pdata[i]);
  g_assert_cmpuint (size, >, INF_CHAT_RECENT_BYTES / 2);
  g_assert_cmpuint (size, <, INF_CHAT_RECENT_BYTES + 4096);
}

static void
test_a_better_way_is_no_coming_and_going (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  enter (room, 2, 2);
  connect_guest (room, 3, 2);
  g_ptr_array_set_size (room->frames[1], 0);
  answer (room, 3, 2, 2, 2);
  g_assert_true (room->is_closed[2]);
  inf_chat_room_disconnect (room->room, 2, room->now_unix_us);
  carry_out (room);
  g_autoptr (GVariant) update = next_frame (room, 1, INF_CHAT_PERSON);
  gboolean is_here = FALSE;
  g_variant_get_child (update, 3, "b", &is_here);
  g_assert_true (is_here);
  g_assert_null (next_frame (room, 1, INF_CHAT_PERSON));
  /* what was said on the way that has gone, and again on the new one, is said once */
  say_text (room, 3, 2, 1, "once");
  say_text (room, 3, 2, 1, "once");
  g_assert_cmpuint (room->kept->len, ==, 1);
}

static void
test_a_clock_step_changes_only_timestamps (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  connect_guest (room, 2, 2);
  gint64 deadline_us = inf_chat_room_get_deadline (room->room);
  inf_chat_room_set_calendar (room->room, room->now_unix_us + G_TIME_SPAN_HOUR, room->now_unix_us);
  inf_chat_room_expire (room->room, room->now_unix_us);
  say_text (room, 1, 1, 1, "later");
  g_assert_false (room->is_closed[2]);
  g_assert_cmpint (inf_chat_room_get_deadline (room->room), ==, deadline_us);
  g_assert_cmpint (((InfChatEntry *)room->kept->pdata[0])->time_unix_us, ==,
                   room->now_unix_us + G_TIME_SPAN_HOUR);
}

static void
test_who_is_lost_has_left_after_a_while (void)
{
  g_autoptr (Room) room = room_new ();
  gboolean is_here = TRUE;

  enter (room, 1, 1);
  enter (room, 2, 2);
  enter (room, 3, 3);
  g_ptr_array_set_size (room->frames[1], 0);
  receive (room, 3, INF_CHAT_GOODBYE, g_variant_new ("(ss)", "cancelled", "left"));
  g_autoptr (GVariant) left = next_frame (room, 1, INF_CHAT_PERSON);
  g_assert_nonnull (left);
  g_assert_true (room->is_closed[3]);
  inf_chat_room_disconnect (room->room, 3, room->now_unix_us);
  inf_chat_room_disconnect (room->room, 2, room->now_unix_us);
  carry_out (room);
  g_assert_null (next_frame (room, 1, INF_CHAT_PERSON));
  inf_chat_room_expire (room->room, inf_chat_room_get_deadline (room->room));
  carry_out (room);
  g_autoptr (GVariant) lost = next_frame (room, 1, INF_CHAT_PERSON);
  g_variant_get_child (lost, 3, "b", &is_here);
  g_assert_false (is_here);
  g_assert_cmpint (inf_chat_room_get_deadline (room->room), ==, G_MAXINT64);
}

static void
test_two_of_one_member_don_t_hide_each_other (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  enter (room, 2, 1);
  say_text (room, 1, 1, 5, "later written");
  say_text (room, 2, 1, 4, "earlier written");
  g_assert_cmpuint (room->kept->len, ==, 2);
}

static void
test_the_founder_mutes_and_removes (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 0);
  enter (room, 2, 1);
  say (room, 1, chat_message (room->grid, 0, INF_CHAT_MUTED, 1, 1, "too loud"));
  say_text (room, 2, 1, 1, "but");
  g_autoptr (GVariant) refused = next_frame (room, 2, INF_CHAT_REFUSED);
  g_assert_nonnull (refused);
  say (room, 1, chat_message (room->grid, 0, INF_CHAT_UNMUTED, 1, 2, ""));
  say_text (room, 2, 1, 2, "thanks");
  assert_heard (room, 2, "");
  assert_heard (room, 2, "thanks");
  say (room, 1, chat_message (room->grid, 0, INF_CHAT_REMOVED, 1, 3, "still"));
  assert_sent_away (room, 2, INF_ERROR_DENIED);
  connect_guest (room, 3, 1);
  answer (room, 3, 1, 1, 3);
  assert_sent_away (room, 3, INF_ERROR_DENIED);

  /* and so it stays where another serves the room */
  g_autoptr (InfChatRoom) again
      = inf_chat_room_new (room->grid->charter, room->grid->members[0], room->kept);
  InfChatRoom *former = room->room;
  room->room = again;
  connect_guest (room, 4, 1);
  answer (room, 4, 1, 1, 4);
  assert_sent_away (room, 4, INF_ERROR_DENIED);
  room->room = former;
}

static void
test_nobody_else_does (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  enter (room, 2, 2);
  say (room, 1, chat_message (room->grid, 1, INF_CHAT_REMOVED, 2, 1, ""));
  g_autoptr (GVariant) refused = next_frame (room, 1, INF_CHAT_REFUSED);
  g_assert_nonnull (refused);
  g_assert_false (room->is_closed[2]);
}

static void
test_who_floods_is_refused_and_then_sent_away (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  enter (room, 2, 2);
  for (guint i = 1; i <= 200 && !room->is_closed[1]; i++)
    say_text (room, 1, 1, i, "flood");
  g_assert_true (room->is_closed[1]);
  g_assert_cmpuint (room->kept->len, <=, 25);
  connect_guest (room, 3, 1);
  assert_sent_away (room, 3, INF_ERROR_REFUSED);
  room->now_unix_us += 61 * G_USEC_PER_SEC;
  enter (room, 4, 1);
}

static void
test_what_is_pasted_waits_for_its_turn (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  for (guint i = 1; i <= 50; i++)
    say_text (room, 1, 1, i, "a line");
  g_assert_cmpuint (room->kept->len, ==, 20);
  while (inf_chat_room_get_deadline (room->room) != G_MAXINT64)
    {
      room->now_unix_us = inf_chat_room_get_deadline (room->room);
      inf_chat_room_expire (room->room, room->now_unix_us);
      carry_out (room);
    }
  g_assert_cmpint (room->now_unix_us - CHAT_NOW_UNIX_US, >=, 6 * G_USEC_PER_SEC);
  g_assert_cmpuint (room->kept->len, ==, 50);
  for (guint i = 0; i < room->kept->len; i++)
    g_assert_cmpuint (((InfChatEntry *)room->kept->pdata[i])->message->number, ==, i + 1);
}

static void
test_a_mark_comes_when_all_have_it (void)
{
  g_autoptr (Room) room = room_new ();

  for (guint guest = 1; guest <= 3; guest++)
    enter (room, guest, guest);
  say_text (room, 1, 1, 1, "hello");
  receive (room, 2, INF_CHAT_REACHED, g_variant_new ("(t)", G_GUINT64_CONSTANT (1)));
  g_assert_null (next_frame (room, 1, INF_CHAT_REACHED));
  receive (room, 3, INF_CHAT_REACHED, g_variant_new ("(t)", G_GUINT64_CONSTANT (99)));
  g_autoptr (GVariant) reached = next_frame (room, 1, INF_CHAT_REACHED);
  g_assert_nonnull (reached);
  g_assert_cmpstr (g_variant_get_type_string (reached), ==, "(t)");
  /* nobody else has said anything to wait for */
  g_assert_null (next_frame (room, 2, INF_CHAT_REACHED));
}

static void
test_who_does_not_answer_is_sent_away (void)
{
  g_autoptr (Room) room = room_new ();

  g_assert_cmpint (inf_chat_room_get_deadline (room->room), ==, G_MAXINT64);
  connect_guest (room, 1, 1);
  inf_chat_room_expire (room->room, inf_chat_room_get_deadline (room->room));
  carry_out (room);
  assert_sent_away (room, 1, INF_ERROR_TIMED_OUT);
}

static void
test_nonsense_ends_the_connection (void)
{
  g_autoptr (Room) room = room_new ();
  g_autoptr (GBytes) nonsense = g_bytes_new_static ("nonsense", 8);

  enter (room, 1, 1);
  inf_chat_room_receive (room->room, 1, nonsense, room->now_unix_us);
  carry_out (room);
  assert_sent_away (room, 1, INF_ERROR_INVALID);
  connect_guest (room, 2, 2);
  say_text (room, 2, 2, 1, "before entering");
  assert_sent_away (room, 2, INF_ERROR_INVALID);
}

static void
test_an_old_order_reaches_newcomers (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 0);
  say (room, 1, chat_message (room->grid, 0, INF_CHAT_REMOVED, 1, 1, "long ago"));
  for (guint i = 0; i < INF_CHAT_RECENT_ENTRIES; i++)
    {
      room->now_unix_us += G_USEC_PER_SEC;
      say_text (room, 1, 0, 2 + i, "since");
    }
  connect_guest (room, 2, 2);
  answer (room, 2, 2, 2, 2);
  assert_heard (room, 2, "long ago");
  g_assert_false (inf_chat_orders_is_in_good_standing (inf_chat_room_get_orders (room->room),
                                                       chat_id (room->grid, 1)));
}

static void
test_coming_back_is_no_way_to_say_more (void)
{
  g_autoptr (Room) room = room_new ();

  for (guint guest = 1; guest <= 3; guest++)
    {
      enter (room, guest, 1);
      for (guint i = 0; i < 20; i++)
        say_text (room, guest, 1, 100 * guest + i, "flood");
      receive (room, guest, INF_CHAT_GOODBYE, g_variant_new ("(ss)", "cancelled", "left"));
    }
  g_assert_cmpuint (room->kept->len, ==, 20);
}

static void
test_silent_connections_do_not_fill_the_room (void)
{
  g_autoptr (Room) room = room_new ();

  for (guint guest = 1; guest <= INF_CHAT_MAX_VISITS + 1; guest++)
    connect_guest (room, guest, 1);
  assert_sent_away (room, INF_CHAT_MAX_VISITS + 1, INF_ERROR_REFUSED);
}

static void
test_others_see_who_types (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  enter (room, 2, 2);
  for (guint i = 0; i < 2; i++)
    receive (room, 1, INF_CHAT_TYPING, g_variant_new_parsed ("(@ay [],)"));
  g_autoptr (GVariant) typing = next_frame (room, 2, INF_CHAT_TYPING);
  g_assert_nonnull (typing);
  g_assert_null (next_frame (room, 2, INF_CHAT_TYPING));
}

static gboolean
hand_over (Room *room, guint author, InfChatVerb verb, guint64 number)
{
  g_autoptr (InfChatEntry) entry = inf_chat_entry_new (
      1, CHAT_NOW_UNIX_US,
      chat_message (room->grid, author, verb, verb == INF_CHAT_SAID ? -1 : 2, number, "so"),
      inf_membership_get_certificate (room->grid->members[author]));

  return inf_chat_room_take_order (room->room, entry, room->now_unix_us);
}

static void
test_only_later_orders_of_the_founder_are_taken_over (void)
{
  g_autoptr (Room) room = room_new ();

  g_assert_false (hand_over (room, 1, INF_CHAT_MUTED, 5));
  g_assert_false (hand_over (room, 0, INF_CHAT_SAID, 5));
  g_assert_true (hand_over (room, 0, INF_CHAT_MUTED, 5));
  g_assert_false (hand_over (room, 0, INF_CHAT_MUTED, 5));
  g_assert_false (hand_over (room, 0, INF_CHAT_UNMUTED, 4));
  g_assert_false (inf_chat_orders_is_in_good_standing (inf_chat_room_get_orders (room->room),
                                                       chat_id (room->grid, 2)));
  g_assert_true (hand_over (room, 0, INF_CHAT_UNMUTED, 6));
  g_assert_true (inf_chat_orders_is_in_good_standing (inf_chat_room_get_orders (room->room),
                                                      chat_id (room->grid, 2)));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/chat-room/order", test_what_one_says_reaches_all_in_one_order);
  g_test_add_func ("/chat-room/impostor", test_nobody_enters_as_another);
  g_test_add_func ("/chat-room/revoked", test_who_was_removed_from_the_grid_stays_out);
  g_test_add_func ("/chat-room/revoked-inside",
                   test_who_is_removed_from_the_grid_says_nothing_more);
  g_test_add_func ("/chat-room/own-name", test_a_guest_speaks_for_itself);
  g_test_add_func ("/chat-room/history", test_a_newcomer_hears_what_was_said);
  g_test_add_func ("/chat-room/large-history", test_history_has_a_largest_size);
  g_test_add_func ("/chat-room/better-way", test_a_better_way_is_no_coming_and_going);
  g_test_add_func ("/chat-room/clock-step", test_a_clock_step_changes_only_timestamps);
  g_test_add_func ("/chat-room/lost", test_who_is_lost_has_left_after_a_while);
  g_test_add_func ("/chat-room/two-visits", test_two_of_one_member_don_t_hide_each_other);
  g_test_add_func ("/chat-room/founder", test_the_founder_mutes_and_removes);
  g_test_add_func ("/chat-room/no-founder", test_nobody_else_does);
  g_test_add_func ("/chat-room/flood", test_who_floods_is_refused_and_then_sent_away);
  g_test_add_func ("/chat-room/reached", test_a_mark_comes_when_all_have_it);
  g_test_add_func ("/chat-room/no-answer", test_who_does_not_answer_is_sent_away);
  g_test_add_func ("/chat-room/nonsense", test_nonsense_ends_the_connection);
  g_test_add_func ("/chat-room/old-order", test_an_old_order_reaches_newcomers);
  g_test_add_func ("/chat-room/coming-back", test_coming_back_is_no_way_to_say_more);
  g_test_add_func ("/chat-room/silent-connections", test_silent_connections_do_not_fill_the_room);
  g_test_add_func ("/chat-room/typing", test_others_see_who_types);
  g_test_add_func ("/chat/room/pasted", test_what_is_pasted_waits_for_its_turn);
  g_test_add_func ("/chat/room/orders-handed-over",
                   test_only_later_orders_of_the_founder_are_taken_over);
  return g_test_run ();
}
