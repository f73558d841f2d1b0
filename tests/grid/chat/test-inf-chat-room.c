#include "common/inf-error.h"
#include "discovery/identity/inf-administration.h"
#include "grid/chat/inf-chat-room.h"
#include "tests/grid/chat/chat-fixture.h"

#include <string.h>

/* Tests the room's state machine with scripted guests and a fake clock. */

#define MAX_GUESTS 16

typedef struct
{
  ChatGrid *grid;
  InfDb *db;
  InfChatRoom *room;
  gint64 now_unix_us;
  GPtrArray *frames[MAX_GUESTS]; /* of GBytes: each guest's unread frames */
  gboolean is_closed[MAX_GUESTS];
  GPtrArray *stored; /* of InfChatEntry */
} Room;

static Room *
room_new (void)
{
  Room *room = g_new0 (Room, 1);

  room->grid = chat_grid_new ();
  room->now_unix_us = CHAT_NOW_UNIX_US;
  room->db = inf_db_open_in_memory (&inf_chat_store_schema, NULL);
  room->room = inf_chat_room_new (room->grid->room_id, room->grid->members[0], room->db);
  for (guint i = 0; i < MAX_GUESTS; i++)
    room->frames[i] = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref);
  room->stored = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_chat_entry_free);
  return room;
}

static void
room_free (Room *room)
{
  inf_chat_room_free (room->room);
  inf_db_close (room->db);
  chat_grid_free (room->grid);
  for (guint i = 0; i < MAX_GUESTS; i++)
    g_ptr_array_unref (room->frames[i]);
  g_ptr_array_unref (room->stored);
  g_free (room);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Room, room_free)

static void
run_actions (Room *room)
{
  g_auto (InfChatAction) action = { 0 };
  guint64 last;
  g_autoptr (GPtrArray) saved = inf_chat_store_read (
      room->db, room->grid->room_id, room->stored->len, G_MAXUINT, G_MAXSIZE, &last, NULL);

  for (guint i = saved->len; i-- > 0;)
    g_ptr_array_add (room->stored, inf_chat_entry_parse (saved->pdata[i], NULL));
  while (inf_chat_room_pop_action (room->room, &action))
    {
      if (action.frame)
        g_ptr_array_add (room->frames[action.guest], g_bytes_ref (action.frame));
      else
        room->is_closed[action.guest] = TRUE;
      inf_chat_action_clear (&action);
    }
}

/* Returns @guest's next frame of kind @wanted (transfer full), or NULL. Earlier
 * frames are discarded. */
static InfChatFrame *
next_frame (Room *room, guint guest, InfChatFrameKind wanted)
{
  while (room->frames[guest]->len > 0)
    {
      g_autoptr (GBytes) frame = g_ptr_array_steal_index (room->frames[guest], 0);
      g_autoptr (InfChatFrame) body = inf_chat_frame_decode (frame, NULL);
      g_assert_nonnull (body);
      if (body->kind == wanted)
        return g_steal_pointer (&body);
    }
  return NULL;
}

static void
receive (Room *room, guint guest, const InfChatFrame *body)
{
  g_autoptr (GBytes) frame = inf_chat_frame_encode (body);

  inf_chat_room_receive (room->room, guest, frame, room->now_unix_us);
  run_actions (room);
}

static void
connect_guest (Room *room, guint guest, guint member)
{

  inf_chat_room_connect (room->room, guest, chat_id (room->grid, member), INF_CHAT_BY_LINK,
                         room->now_unix_us);
  run_actions (room);
}

static void
send_enter (Room *room, guint guest, guint member, guint64 session)
{
  InfCertificate *certificate = inf_membership_get_certificate (room->grid->members[member]);

  receive (
      room, guest,
      &(InfChatFrame){ INF_CHAT_ENTER, .certificate = certificate->bytes, .session = session });
}

static void
enter (Room *room, guint guest, guint member)
{
  connect_guest (room, guest, member);
  send_enter (room, guest, member, guest);
  g_autoptr (InfChatFrame) welcome = next_frame (room, guest, INF_CHAT_WELCOME);
  g_assert_nonnull (welcome);
}

static void
send_message (Room *room, guint guest, InfChatMessage *message)
{
  receive (room, guest, &(InfChatFrame){ INF_CHAT_SEND, .message = message->bytes });
  inf_record_unref (message);
}

static void
send_text (Room *room, guint guest, guint member, guint64 number, const char *text)
{
  send_message (room, guest, chat_message (room->grid, member, number, text));
}

static void
assert_received (Room *room, guint guest, const char *text)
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
  g_error ("guest %u did not receive '%s'", guest, text);
}

static void
assert_disconnected (Room *room, guint guest, InfError code)
{
  g_autoptr (InfChatFrame) goodbye = next_frame (room, guest, INF_CHAT_GOODBYE);

  g_assert_nonnull (goodbye);
  g_assert_cmpstr (goodbye->code, ==, inf_error_code_name (code));
  g_assert_true (room->is_closed[guest]);
}

static void
test_all_guests_see_one_order (void)
{
  g_autoptr (Room) room = room_new ();

  for (guint guest = 1; guest <= 3; guest++)
    enter (room, guest, guest);
  send_text (room, 1, 1, 1, "one");
  send_text (room, 2, 2, 1, "two");
  for (guint guest = 1; guest <= 3; guest++)
    {
      assert_received (room, guest, "one");
      assert_received (room, guest, "two");
    }
  g_assert_cmpuint (room->stored->len, ==, 2);
}

static void
test_impersonation_is_rejected (void)
{
  g_autoptr (Room) room = room_new ();

  connect_guest (room, 3, 1);
  send_enter (room, 3, 2, 1);
  assert_disconnected (room, 3, INF_ERROR_DENIED);
}

static void
test_revoked_member_cannot_enter (void)
{
  g_autoptr (Room) room = room_new ();

  g_assert_true (
      inf_administration_remove (room->grid->members[0], NULL, chat_id (room->grid, 1), 0, NULL));
  connect_guest (room, 1, 1);
  send_enter (room, 1, 1, 1);
  assert_disconnected (room, 1, INF_ERROR_DENIED);
}

static void
test_revoked_member_cannot_send (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  enter (room, 2, 2);
  g_assert_true (
      inf_administration_remove (room->grid->members[0], NULL, chat_id (room->grid, 1), 0, NULL));
  send_text (room, 1, 1, 1, "still here?");
  assert_disconnected (room, 1, INF_ERROR_DENIED);
  g_assert_cmpuint (room->stored->len, ==, 0);
}

static void
test_wrong_author_is_refused (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  send_text (room, 1, 2, 1, "in another's name");
  g_autoptr (InfChatFrame) refused = next_frame (room, 1, INF_CHAT_REFUSED);
  g_assert_nonnull (refused);
  g_assert_cmpuint (room->stored->len, ==, 0);
}

static void
test_newcomer_receives_history (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  send_text (room, 1, 1, 1, "before");
  connect_guest (room, 2, 2);
  send_enter (room, 2, 2, 2);
  assert_received (room, 2, "before");
  g_autoptr (InfChatFrame) first = next_frame (room, 2, INF_CHAT_PRESENCE);
  g_autoptr (InfChatFrame) second = next_frame (room, 2, INF_CHAT_PRESENCE);
  g_autoptr (InfChatFrame) welcome = next_frame (room, 2, INF_CHAT_WELCOME);
  g_assert_true (first && second && welcome);
}

static void
test_history_size_is_limited (void)
{
  g_autoptr (Room) room = room_new ();
  g_autofree char *text = g_strnfill (INF_CHAT_MAX_TEXT_BYTES, 'x');
  gsize size = 0;

  enter (room, 1, 1);
  for (guint i = 1; i <= 40; i++)
    {
      room->now_unix_us += 10 * G_USEC_PER_SEC;
      send_text (room, 1, 1, i, text);
    }
  g_assert_cmpuint (room->stored->len, ==, 40);
  connect_guest (room, 2, 2);
  send_enter (room, 2, 2, 2);
  for (guint i = 0; i < room->frames[2]->len; i++)
    size += g_bytes_get_size (room->frames[2]->pdata[i]);
  g_assert_cmpuint (size, >, INF_CHAT_RECENT_BYTES / 2);
  g_assert_cmpuint (size, <, INF_CHAT_RECENT_BYTES + 4096);
}

static void
test_transport_switch_keeps_presence (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  enter (room, 2, 2);
  connect_guest (room, 3, 2);
  g_ptr_array_set_size (room->frames[1], 0);
  send_enter (room, 3, 2, 2);
  g_assert_true (room->is_closed[2]);
  inf_chat_room_disconnect (room->room, 2, room->now_unix_us);
  run_actions (room);
  g_autoptr (InfChatFrame) update = next_frame (room, 1, INF_CHAT_PRESENCE);
  g_assert_true (update->is_present);
  g_assert_null (next_frame (room, 1, INF_CHAT_PRESENCE));
  /* A message that is resent after a transport switch is published only once. */
  send_text (room, 3, 2, 1, "once");
  send_text (room, 3, 2, 1, "once");
  g_assert_cmpuint (room->stored->len, ==, 1);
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
  send_text (room, 1, 1, 1, "later");
  g_assert_false (room->is_closed[2]);
  g_assert_cmpint (inf_chat_room_get_deadline (room->room), ==, deadline_us);
  g_assert_cmpint (((InfChatEntry *)room->stored->pdata[0])->time_unix_us, ==,
                   room->now_unix_us + G_TIME_SPAN_HOUR);
}

static void
test_lost_guest_times_out (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  enter (room, 2, 2);
  enter (room, 3, 3);
  g_ptr_array_set_size (room->frames[1], 0);
  receive (room, 3, &(InfChatFrame){ INF_CHAT_GOODBYE, .code = "cancelled", .reason = "left" });
  g_autoptr (InfChatFrame) left = next_frame (room, 1, INF_CHAT_PRESENCE);
  g_assert_nonnull (left);
  g_assert_true (room->is_closed[3]);
  inf_chat_room_disconnect (room->room, 3, room->now_unix_us);
  inf_chat_room_disconnect (room->room, 2, room->now_unix_us);
  run_actions (room);
  g_assert_null (next_frame (room, 1, INF_CHAT_PRESENCE));
  inf_chat_room_expire (room->room, inf_chat_room_get_deadline (room->room));
  run_actions (room);
  g_autoptr (InfChatFrame) lost = next_frame (room, 1, INF_CHAT_PRESENCE);
  g_assert_false (lost->is_present);
  g_assert_cmpint (inf_chat_room_get_deadline (room->room), ==, G_MAXINT64);
}

static void
test_two_sessions_of_one_member (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  enter (room, 2, 1);
  send_text (room, 1, 1, 5, "later written");
  send_text (room, 2, 1, 4, "earlier written");
  g_assert_cmpuint (room->stored->len, ==, 2);
}

static void
test_flooding_guest_is_banned (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  enter (room, 2, 2);
  for (guint i = 1; i <= 200 && !room->is_closed[1]; i++)
    send_text (room, 1, 1, i, "flood");
  g_assert_true (room->is_closed[1]);
  g_assert_cmpuint (room->stored->len, <=, 25);
  connect_guest (room, 3, 1);
  send_enter (room, 3, 1, 3);
  assert_disconnected (room, 3, INF_ERROR_REFUSED);
  room->now_unix_us += 61 * G_USEC_PER_SEC;
  enter (room, 4, 1);
}

static void
test_burst_is_queued (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  for (guint i = 1; i <= 50; i++)
    send_text (room, 1, 1, i, "a line");
  g_assert_cmpuint (room->stored->len, ==, 20);
  while (inf_chat_room_get_deadline (room->room) != G_MAXINT64)
    {
      room->now_unix_us = inf_chat_room_get_deadline (room->room);
      inf_chat_room_expire (room->room, room->now_unix_us);
      run_actions (room);
    }
  g_assert_cmpint (room->now_unix_us - CHAT_NOW_UNIX_US, >=, 6 * G_USEC_PER_SEC);
  g_assert_cmpuint (room->stored->len, ==, 50);
  for (guint i = 0; i < room->stored->len; i++)
    g_assert_cmpuint (((InfChatEntry *)room->stored->pdata[i])->message->number, ==, i + 1);
}

static void
test_enter_times_out (void)
{
  g_autoptr (Room) room = room_new ();

  g_assert_cmpint (inf_chat_room_get_deadline (room->room), ==, G_MAXINT64);
  connect_guest (room, 1, 1);
  inf_chat_room_expire (room->room, inf_chat_room_get_deadline (room->room));
  run_actions (room);
  assert_disconnected (room, 1, INF_ERROR_TIMED_OUT);
}

static void
test_invalid_frame_disconnects (void)
{
  g_autoptr (Room) room = room_new ();
  g_autoptr (GBytes) nonsense = g_bytes_new_static ("nonsense", 8);

  enter (room, 1, 1);
  inf_chat_room_receive (room->room, 1, nonsense, room->now_unix_us);
  run_actions (room);
  assert_disconnected (room, 1, INF_ERROR_INVALID);
  connect_guest (room, 2, 2);
  send_text (room, 2, 2, 1, "before entering");
  assert_disconnected (room, 2, INF_ERROR_INVALID);
}

static void
test_rate_limit_survives_reconnect (void)
{
  g_autoptr (Room) room = room_new ();

  for (guint guest = 1; guest <= 3; guest++)
    {
      enter (room, guest, 1);
      for (guint i = 0; i < 20; i++)
        send_text (room, guest, 1, 100 * guest + i, "flood");
      receive (room, guest,
               &(InfChatFrame){ INF_CHAT_GOODBYE, .code = "cancelled", .reason = "left" });
    }
  g_assert_cmpuint (room->stored->len, ==, 20);
}

static void
test_silent_connections_do_not_fill_the_room (void)
{
  g_autoptr (Room) room = room_new ();

  for (guint guest = 1; guest <= INF_CHAT_MAX_SESSIONS + 1; guest++)
    connect_guest (room, guest, 1);
  assert_disconnected (room, INF_CHAT_MAX_SESSIONS + 1, INF_ERROR_REFUSED);
}

static void
test_typing_is_forwarded (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  enter (room, 2, 2);
  for (guint i = 0; i < 2; i++)
    receive (room, 1, &(InfChatFrame){ INF_CHAT_TYPING });
  g_autoptr (InfChatFrame) typing = next_frame (room, 2, INF_CHAT_TYPING);
  g_assert_nonnull (typing);
  g_assert_null (next_frame (room, 2, INF_CHAT_TYPING));
}

static void
send_numbers (Room *room, guint first, guint last)
{
  for (guint i = first; i <= last; i++)
    {
      room->now_unix_us += G_USEC_PER_SEC;
      send_text (room, 1, 1, i, "busy");
    }
}

static void
assert_numbers (Room *room, guint guest, guint first, guint last)
{
  for (guint i = first; i <= last; i++)
    {
      g_autoptr (InfChatFrame) entry = next_frame (room, guest, INF_CHAT_ENTRY);

      g_assert_nonnull (entry);
      g_assert_cmpuint (entry->number, ==, i);
    }
  g_assert_null (next_frame (room, guest, INF_CHAT_ENTRY));
}

static void
test_busy_room_has_no_gaps (void)
{
  g_autoptr (Room) room = room_new ();
  GBytes *certificate = inf_membership_get_certificate (room->grid->members[2])->bytes;

  enter (room, 1, 1);
  connect_guest (room, 2, 2);
  send_numbers (room, 1, 250);
  send_enter (room, 2, 2, 2);
  send_numbers (room, 251, 260);
  assert_numbers (room, 2, 251 - INF_CHAT_RECENT_ENTRIES, 260);

  /* A guest that reconnects gets more than the history of a new one. */
  inf_chat_room_disconnect (room->room, 2, room->now_unix_us);
  send_numbers (room, 261, 600);
  connect_guest (room, 3, 2);
  receive (room, 3,
           &(InfChatFrame){ INF_CHAT_ENTER, .certificate = certificate, .session = 2,
                            .resumes = TRUE, .number = 260 });
  send_numbers (room, 601, 610);
  assert_numbers (room, 3, 261, 610);
}

static void
test_oldest_messages_are_deleted (void)
{
  g_autoptr (Room) room = room_new ();

  enter (room, 1, 1);
  send_numbers (room, 1, 3);
  /* Pretend that the third message was huge. */
  g_assert_true (
      inf_db_run (room->db, "UPDATE messages SET total = 1 << 30 WHERE number = 3", NULL));
  send_numbers (room, 4, 4);
  connect_guest (room, 2, 2);
  send_enter (room, 2, 2, 2);
  assert_numbers (room, 2, 3, 4);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/chat-room/order", test_all_guests_see_one_order);
  g_test_add_func ("/chat-room/impostor", test_impersonation_is_rejected);
  g_test_add_func ("/chat-room/revoked", test_revoked_member_cannot_enter);
  g_test_add_func ("/chat-room/revoked-inside", test_revoked_member_cannot_send);
  g_test_add_func ("/chat-room/own-name", test_wrong_author_is_refused);
  g_test_add_func ("/chat-room/history", test_newcomer_receives_history);
  g_test_add_func ("/chat-room/large-history", test_history_size_is_limited);
  g_test_add_func ("/chat-room/transport-switch", test_transport_switch_keeps_presence);
  g_test_add_func ("/chat-room/clock-step", test_a_clock_step_changes_only_timestamps);
  g_test_add_func ("/chat-room/lost", test_lost_guest_times_out);
  g_test_add_func ("/chat-room/two-sessions", test_two_sessions_of_one_member);
  g_test_add_func ("/chat-room/flood", test_flooding_guest_is_banned);
  g_test_add_func ("/chat-room/enter-timeout", test_enter_times_out);
  g_test_add_func ("/chat-room/invalid-frame", test_invalid_frame_disconnects);
  g_test_add_func ("/chat-room/reconnect", test_rate_limit_survives_reconnect);
  g_test_add_func ("/chat-room/silent-connections", test_silent_connections_do_not_fill_the_room);
  g_test_add_func ("/chat-room/typing", test_typing_is_forwarded);
  g_test_add_func ("/chat/room/pasted", test_burst_is_queued);
  g_test_add_func ("/chat-room/no-gaps", test_busy_room_has_no_gaps);
  g_test_add_func ("/chat-room/retention", test_oldest_messages_are_deleted);
  return g_test_run ();
}
