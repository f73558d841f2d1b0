#include "grid/chat/inf-chat-room.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-name.h"
#include "discovery/identity/inf-node-name.h"
#include "grid/chat/inf-chat-rate-limit.h"

#include <string.h>

/* The states of one connection:
 *
 *   connect ──▶ CONNECTING ──ENTER──▶ ENTERED ──disconnect──▶ LOST ──timeout──▶ removed
 *                   │                    │
 *                   └────── error ───────┴── GOODBYE ──▶ CLOSING ──disconnect──▶ removed
 *
 * A member can have several connections. Other guests see it arrive with the first and leave
 * with the last. They do not see it leave if it reconnects before the timeout. */

#define ENTER_TIMEOUT_US (10 * G_USEC_PER_SEC)
#define RECONNECT_TIMEOUT_US (5 * G_USEC_PER_SEC)
#define TYPING_INTERVAL_US G_USEC_PER_SEC
/* Messages over the rate limit are queued, up to these limits per guest, so that pasting a page
 * works. */
#define MAX_HELD 64
#define MAX_HELD_BYTES (4 * INF_CHAT_MAX_FRAME_BYTES)
#define HELD_RETRY_US (G_USEC_PER_SEC / 5)
/* A guest that has this many messages refused in a row is assumed to be a program flooding the
 * room, and is banned for BAN_US. */
#define MAX_REFUSALS 100
#define BAN_US (60 * G_USEC_PER_SEC)
#define TOO_MANY "too many messages or connections from this node; wait a minute"

typedef enum
{
  CONNECTING,
  ENTERED,
  LOST,
  CLOSING,
} GuestState;

typedef struct
{
  guint number;
  GuestState state;
  InfPeerId peer;
  InfChatTransport transport;
  gint64 since_state_us; /* when the guest became CONNECTING or LOST */

  /* The remaining fields are set when the guest has entered. */
  InfCertificate *certificate;
  GBytes *profile; /* forwarded as it is; the other guests verify it */
  guint64 session;
  gint64 since_unix_us;
  gint64 typed_us;
  guint n_refusals;
  GQueue held; /* of InfChatMessage: delayed by the rate limit */
  gsize held_bytes;
  gint64 held_until_us;
} Guest;

struct _InfChatRoom
{
  guint8 id[INF_CHAT_ROOM_ID_SIZE_BYTES];
  InfMembership *membership;
  GPtrArray *guests; /* of Guest, in order of arrival */
  InfDb *db;
  gint64 unix_offset_us;   /* wall-clock time minus monotonic time */
  GHashTable *rate_limits; /* InfPeerId → InfChatRateLimit; survives reconnects */
  GHashTable *banned;      /* InfPeerId → gint64: end of the ban */
  GQueue actions;          /* of InfChatAction */
};

const char *const inf_chat_transport_names[] = { "link", "mpi", NULL };

static const InfField attendee_fields[] = {
  { "name", INF_STRING (InfChatAttendee, name), .is_valid = inf_name_is_valid },
  { "transport", INF_ENUM (InfChatAttendee, transport, inf_chat_transport_names) },
  { "since", INF_INT64 (InfChatAttendee, since_unix_us) },
};
const InfRecordType inf_chat_attendee_type
    = { "chat member", INF_FIELDS (InfChatAttendee, attendee_fields) };

void
inf_chat_action_clear (InfChatAction *action)
{
  g_clear_pointer (&action->frame, g_bytes_unref);
}

static void
action_free (gpointer data)
{
  inf_chat_action_clear (data);
  g_free (data);
}

static void
guest_free (gpointer data)
{
  Guest *guest = data;

  g_clear_pointer (&guest->certificate, inf_record_unref);
  g_bytes_unref (guest->profile);
  g_queue_clear_full (&guest->held, inf_record_unref);
  g_free (guest);
}

static void
add_action (InfChatRoom *room, guint guest, GBytes *frame)
{
  InfChatAction *action = g_new0 (InfChatAction, 1);

  action->guest = guest;
  action->frame = frame ? g_bytes_ref (frame) : NULL;
  g_queue_push_tail (&room->actions, action);
}

static void
send_frame (InfChatRoom *room, const Guest *guest, const InfChatFrame *frame)
{
  g_autoptr (GBytes) bytes = inf_chat_frame_encode (frame);

  add_action (room, guest->number, bytes);
}

/* Sends @frame to all guests but @except, which may be NULL. */
static void
send_to_all (InfChatRoom *room, const Guest *except, GBytes *frame)
{
  for (guint i = 0; i < room->guests->len; i++)
    {
      const Guest *guest = room->guests->pdata[i];
      if (guest != except && guest->state == ENTERED)
        add_action (room, guest->number, frame);
    }
}

/**
 * inf_chat_room_new:
 * @db: (transfer none): has the history; must outlive the room
 *
 * Returns: (transfer full): a room with no guests
 */
InfChatRoom *
inf_chat_room_new (const guint8 *id, InfMembership *membership, InfDb *db)
{
  InfChatRoom *room = g_new0 (InfChatRoom, 1);

  memcpy (room->id, id, sizeof room->id);
  room->membership = inf_membership_ref (membership);
  room->guests = g_ptr_array_new_with_free_func (guest_free);
  room->db = db;
  room->rate_limits = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  room->banned = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  return room;
}

void
inf_chat_room_free (InfChatRoom *room)
{
  if (!room)
    return;
  g_ptr_array_unref (room->guests);
  g_queue_clear_full (&room->actions, action_free);
  g_hash_table_unref (room->rate_limits);
  g_hash_table_unref (room->banned);
  inf_membership_unref (room->membership);
  g_free (room);
}

static Guest *
find_guest (const InfChatRoom *room, guint number)
{
  for (guint i = 0; i < room->guests->len; i++)
    if (((Guest *)room->guests->pdata[i])->number == number)
      return room->guests->pdata[i];
  return NULL;
}

static gboolean
is_present (const Guest *guest)
{
  return guest->state == ENTERED || guest->state == LOST;
}

static guint
count_sessions (const InfChatRoom *room, const InfPeerId *peer)
{
  guint n = 0;

  for (guint i = 0; i < room->guests->len; i++)
    {
      const Guest *guest = room->guests->pdata[i];
      n += is_present (guest) && inf_peer_id_equal (&guest->peer, peer);
    }
  return n;
}

static guint
count_connecting (const InfChatRoom *room, const InfPeerId *peer)
{
  guint n = 0;

  for (guint i = 0; i < room->guests->len; i++)
    {
      const Guest *guest = room->guests->pdata[i];
      n += guest->state == CONNECTING && inf_peer_id_equal (&guest->peer, peer);
    }
  return n;
}

gboolean
inf_chat_room_has_guest (const InfChatRoom *room, const InfPeerId *peer)
{
  return count_sessions (room, peer) > 0;
}

static GBytes *
encode_presence (const Guest *guest, gboolean is_here)
{
  const InfChatFrame frame = { INF_CHAT_PRESENCE, .certificate = guest->certificate->bytes,
                               .profile = guest->profile, .is_present = is_here };

  return inf_chat_frame_encode (&frame);
}

static void
send_goodbye (InfChatRoom *room, const Guest *guest, InfError code, const char *reason)
{
  const InfChatFrame frame
      = { INF_CHAT_GOODBYE, .code = inf_error_code_name (code), .reason = reason };

  send_frame (room, guest, &frame);
}

/* Stops reading from @guest and closes its connection. A guest in the LOST state has no
 * connection and is removed at once. */
static void
drop (InfChatRoom *room, Guest *guest)
{
  if (guest->state == LOST)
    {
      g_ptr_array_remove (room->guests, guest);
      return;
    }
  add_action (room, guest->number, NULL);
  guest->state = CLOSING;
}

/* Disconnects @guest. If this was the member's last connection, notifies the other guests that
 * the member has left. */
static void
remove_guest (InfChatRoom *room, Guest *guest)
{
  gboolean was_present = is_present (guest);
  g_autoptr (GBytes) presence = was_present ? encode_presence (guest, FALSE) : NULL;
  InfPeerId peer = guest->peer;

  drop (room, guest);
  if (was_present && count_sessions (room, &peer) == 0)
    send_to_all (room, NULL, presence);
}

static void
disconnect_with_error (InfChatRoom *room, Guest *guest, InfError code, const char *reason)
{
  if (guest->state == CLOSING)
    return;
  if (guest->state != LOST)
    send_goodbye (room, guest, code, reason);
  remove_guest (room, guest);
}

static gboolean
is_banned (InfChatRoom *room, const InfPeerId *peer, gint64 now_us)
{
  const gint64 *until = g_hash_table_lookup (room->banned, peer);

  if (until && *until > now_us)
    return TRUE;
  g_hash_table_remove (room->banned, peer);
  return FALSE;
}

/**
 * inf_chat_room_connect:
 * @guest: a unique connection number above 0
 * @peer: the peer's id, as authenticated by the transport
 * @now_us: the monotonic time
 */
void
inf_chat_room_connect (InfChatRoom *room, guint guest, const InfPeerId *peer,
                       InfChatTransport transport, gint64 now_us)
{
  Guest *new_guest = g_new0 (Guest, 1);

  new_guest->number = guest;
  new_guest->peer = *peer;
  new_guest->transport = transport;
  new_guest->since_state_us = now_us;
  g_ptr_array_add (room->guests, new_guest);
  if (count_connecting (room, peer) > INF_CHAT_MAX_SESSIONS)
    disconnect_with_error (room, new_guest, INF_ERROR_REFUSED, TOO_MANY);
}

/* Finds an earlier connection of the same session as @guest. When a guest reconnects or switches
 * transports, the new connection replaces the earlier one, so that other guests do not see the
 * member leave. */
static Guest *
find_former (const InfChatRoom *room, const Guest *guest)
{
  for (guint i = 0; i < room->guests->len; i++)
    {
      Guest *other = room->guests->pdata[i];
      if (other != guest && is_present (other) && other->session == guest->session
          && inf_peer_id_equal (&other->peer, &guest->peer))
        return other;
    }
  return NULL;
}

static void
send_roster (InfChatRoom *room, const Guest *newcomer)
{
  g_autoptr (GHashTable) listed = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);

  for (guint i = 0; i < room->guests->len; i++)
    {
      Guest *guest = room->guests->pdata[i];
      if (is_present (guest) && g_hash_table_add (listed, &guest->peer))
        {
          g_autoptr (GBytes) presence = encode_presence (guest, TRUE);
          add_action (room, newcomer->number, presence);
        }
    }
}

static gboolean
may_enter (InfChatRoom *room, const Guest *guest, gint64 now_us, GError **error)
{
  if (!inf_peer_id_equal (&guest->certificate->peer_id, &guest->peer))
    return inf_error_set (error, INF_ERROR_DENIED, "the certificate belongs to another node");
  if (is_banned (room, &guest->peer, now_us))
    return inf_error_set (error, INF_ERROR_REFUSED, TOO_MANY);
  if (find_former (room, guest))
    return TRUE;
  if (room->guests->len > INF_CHAT_MAX_GUESTS)
    return inf_error_set (error, INF_ERROR_REFUSED, "the room is full");
  if (count_sessions (room, &guest->peer) >= INF_CHAT_MAX_SESSIONS)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "this node has too many sessions in the room; leave one first");
  return TRUE;
}

/* The history is read in the same step in which the guest starts to receive new messages, so no
 * message can fall between the two. */
static void
enter (InfChatRoom *room, Guest *guest, const InfChatFrame *frame, gint64 now_us)
{
  guint max_entries = frame->resumes ? G_MAXUINT : INF_CHAT_RECENT_ENTRIES;
  gsize max_bytes = frame->resumes ? INF_CHAT_RESUME_BYTES : INF_CHAT_RECENT_BYTES;
  InfChatFrame welcome = { INF_CHAT_WELCOME };
  g_autoptr (GPtrArray) history = NULL;
  g_autoptr (GError) error = NULL;

  guest->session = frame->session;
  guest->profile = g_bytes_ref (frame->profile);
  guest->certificate = inf_membership_check (room->membership, frame->certificate, &error);
  if (guest->certificate && may_enter (room, guest, now_us, &error))
    history = inf_chat_store_read (room->db, room->id, frame->number, max_entries, max_bytes,
                                   &welcome.number, &error);
  if (!history)
    {
      disconnect_with_error (
          room, guest, error->domain == INF_ERROR ? error->code : INF_ERROR_DENIED, error->message);
      return;
    }
  Guest *former = find_former (room, guest);
  guest->since_unix_us = former ? former->since_unix_us : now_us + room->unix_offset_us;
  if (former)
    drop (room, former);
  guest->state = ENTERED;
  for (guint i = history->len; i-- > 0;)
    add_action (room, guest->number, history->pdata[i]);
  send_roster (room, guest);
  send_frame (room, guest, &welcome);
  g_autoptr (GBytes) presence = encode_presence (guest, TRUE);
  send_to_all (room, guest, presence);
}

static InfChatRateLimit *
ensure_rate_limit (InfChatRoom *room, const InfPeerId *peer)
{
  InfChatRateLimit *rate_limit = g_hash_table_lookup (room->rate_limits, peer);

  if (rate_limit)
    return rate_limit;
  rate_limit = g_new0 (InfChatRateLimit, 1);
  g_hash_table_insert (room->rate_limits, inf_peer_id_copy (peer), rate_limit);
  return rate_limit;
}

static gboolean
may_publish (const InfChatRoom *room, const Guest *guest, const InfChatMessage *message,
             GError **error)
{
  if (memcmp (message->room, room->id, sizeof message->room) != 0
      || !inf_peer_id_equal (&message->author_id, &guest->peer)
      || message->verb == INF_CHAT_DIRECT_MESSAGE)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the message has the wrong room, author or type");
  return inf_chat_message_verify (message, error);
}

static void
refuse (InfChatRoom *room, Guest *guest, guint64 number, const char *reason, gint64 now_us)
{
  if (++guest->n_refusals < MAX_REFUSALS)
    {
      send_frame (room, guest,
                  &(InfChatFrame){ INF_CHAT_REFUSED, .number = number, .reason = reason });
      return;
    }
  gint64 until_us = now_us + BAN_US;
  g_hash_table_replace (room->banned, inf_peer_id_copy (&guest->peer),
                        g_memdup2 (&until_us, sizeof until_us));
  disconnect_with_error (room, guest, INF_ERROR_REFUSED, TOO_MANY);
}

/* Publishes or refuses a message that has passed the rate limit. Takes ownership of @queued. */
static void
publish (InfChatRoom *room, Guest *guest, InfChatMessage *queued, gint64 now_us)
{
  g_autoptr (InfChatMessage) message = queued;
  g_autoptr (GError) error = NULL;

  /* Check that the author still belongs to the grid. Guests disconnect from a room that forwards
   * a message from a node outside the grid. */
  if (!inf_membership_check_certificate (room->membership, guest->certificate, &error))
    {
      disconnect_with_error (room, guest, error->code, error->message);
      return;
    }
  if (!may_publish (room, guest, message, &error))
    {
      refuse (room, guest, message->number, error->message, now_us);
      return;
    }
  guest->n_refusals = 0;
  guest->typed_us = 0;
  /* Authors resend a message when they miss its acknowledgment. */
  g_autoptr (GBytes) frame = inf_chat_store_find (room->db, message);
  if (frame)
    {
      add_action (room, guest->number, frame);
      return;
    }
  frame = inf_chat_store_append (room->db, message, guest->certificate,
                                 now_us + room->unix_offset_us, NULL);
  if (frame)
    send_to_all (room, NULL, frame);
  else
    refuse (room, guest, message->number,
            "the room's server cannot save the message; its disk may be full", now_us);
}

/* Publishes queued messages. The rate limit is checked first, because verifying a signature is
 * the most expensive step. */
static void
publish_held (InfChatRoom *room, Guest *guest, gint64 now_us)
{
  InfChatRateLimit *rate_limit = ensure_rate_limit (room, &guest->peer);
  InfChatMessage *message;

  while (guest->state == ENTERED && (message = g_queue_peek_head (&guest->held)))
    {
      if (!inf_chat_rate_limit_take (rate_limit, strlen (message->text), now_us))
        break;
      g_queue_pop_head (&guest->held);
      guest->held_bytes -= g_bytes_get_size (message->bytes);
      publish (room, guest, message, now_us);
    }
  guest->held_until_us = now_us + HELD_RETRY_US;
}

static void
handle_send (InfChatRoom *room, Guest *guest, GBytes *bytes, gint64 now_us)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfChatMessage) message = inf_chat_message_parse (bytes, &error);

  if (!message)
    disconnect_with_error (room, guest, INF_ERROR_INVALID, error->message);
  else if (guest->held.length >= MAX_HELD
           || guest->held_bytes + g_bytes_get_size (bytes) > MAX_HELD_BYTES)
    refuse (room, guest, message->number, "too many messages; wait a moment", now_us);
  else
    {
      guest->held_bytes += g_bytes_get_size (bytes);
      g_queue_push_tail (&guest->held, g_steal_pointer (&message));
      publish_held (room, guest, now_us);
    }
}

static void
handle_typing (InfChatRoom *room, Guest *guest, gint64 now_us)
{
  if (ABS (now_us - guest->typed_us) < TYPING_INTERVAL_US)
    return;
  guest->typed_us = now_us;
  g_autoptr (GBytes) frame
      = inf_chat_frame_encode (&(InfChatFrame){ INF_CHAT_TYPING, .member = guest->peer });
  send_to_all (room, guest, frame);
}

static void
handle_profile (InfChatRoom *room, Guest *guest, GBytes *profile, gint64 now_us)
{
  g_bytes_unref (guest->profile);
  guest->profile = g_bytes_ref (profile);
  if (!inf_chat_rate_limit_take (ensure_rate_limit (room, &guest->peer), 0, now_us))
    return;
  g_autoptr (GBytes) presence = encode_presence (guest, TRUE);
  send_to_all (room, NULL, presence);
}

/**
 * inf_chat_room_receive:
 *
 * Handles an untrusted @frame from connection @guest. @now_us is the monotonic time.
 */
void
inf_chat_room_receive (InfChatRoom *room, guint guest, GBytes *frame, gint64 now_us)
{
  Guest *sender = find_guest (room, guest);

  if (!sender || sender->state == CLOSING)
    return;
  g_autoptr (InfChatFrame) body = inf_chat_frame_decode (frame, NULL);
  if (body && sender->state == CONNECTING && body->kind == INF_CHAT_ENTER)
    enter (room, sender, body, now_us);
  else if (body && sender->state == ENTERED && body->kind == INF_CHAT_SEND)
    handle_send (room, sender, body->message, now_us);
  else if (body && sender->state == ENTERED && body->kind == INF_CHAT_TYPING)
    handle_typing (room, sender, now_us);
  else if (body && sender->state == ENTERED && body->kind == INF_CHAT_PROFILE)
    handle_profile (room, sender, body->profile, now_us);
  else if (body && sender->state == ENTERED && body->kind == INF_CHAT_GOODBYE)
    remove_guest (room, sender);
  else
    disconnect_with_error (room, sender, INF_ERROR_INVALID, "malformed or unexpected chat frame");
}

/**
 * inf_chat_room_disconnect:
 *
 * Reports that connection @guest has ended, for any reason. @now_us is the monotonic time.
 */
void
inf_chat_room_disconnect (InfChatRoom *room, guint guest, gint64 now_us)
{
  Guest *gone = find_guest (room, guest);

  if (!gone)
    return;
  if (gone->state != ENTERED)
    {
      g_ptr_array_remove (room->guests, gone);
      return;
    }
  gone->state = LOST;
  gone->since_state_us = now_us;
}

/**
 * inf_chat_room_close:
 * @reason: #INF_ERROR_NOT_FOUND if the room is closed permanently, #INF_ERROR_UNREACHABLE if
 *   the guests should reconnect
 *
 * Disconnects all guests.
 */
void
inf_chat_room_close (InfChatRoom *room, const GError *reason)
{
  for (guint i = 0; i < room->guests->len; i++)
    {
      Guest *guest = room->guests->pdata[i];
      if (guest->state == CLOSING)
        continue;
      guest->state = CLOSING;
      send_goodbye (room, guest, reason->code, reason->message);
      add_action (room, guest->number, NULL);
    }
}

static gint64
deadline_of (const Guest *guest)
{
  if (guest->state == ENTERED && guest->held.length > 0)
    return guest->held_until_us;
  return guest->state == CONNECTING ? guest->since_state_us + ENTER_TIMEOUT_US
         : guest->state == LOST     ? guest->since_state_us + RECONNECT_TIMEOUT_US
                                    : G_MAXINT64;
}

/* Sets the room's wall-clock time, which is used for timestamps and for checking certificates,
 * but never for timeouts. */
void
inf_chat_room_set_calendar (InfChatRoom *room, gint64 now_unix_us, gint64 now_us)
{
  room->unix_offset_us = now_unix_us - now_us;
}

/**
 * inf_chat_room_get_deadline:
 *
 * Returns: the monotonic time at which to call inf_chat_room_expire(), or %G_MAXINT64 for never
 */
gint64
inf_chat_room_get_deadline (const InfChatRoom *room)
{
  gint64 deadline = G_MAXINT64;

  for (guint i = 0; i < room->guests->len; i++)
    deadline = MIN (deadline, deadline_of (room->guests->pdata[i]));
  return deadline;
}

void
inf_chat_room_expire (InfChatRoom *room, gint64 now_us)
{
  for (guint i = room->guests->len; i-- > 0;)
    {
      Guest *guest = room->guests->pdata[i];

      if (deadline_of (guest) > now_us)
        continue;
      if (guest->state == ENTERED)
        publish_held (room, guest, now_us);
      else
        disconnect_with_error (room, guest, INF_ERROR_TIMED_OUT,
                               "timed out waiting for the guest to enter");
    }
}

/**
 * inf_chat_room_pop_action:
 * @ret_action: (out) (transfer full): the next action; unchanged if there is none
 *
 * Returns: whether there was an action
 */
gboolean
inf_chat_room_pop_action (InfChatRoom *room, InfChatAction *ret_action)
{
  g_autofree InfChatAction *action = g_queue_pop_head (&room->actions);

  if (!action)
    return FALSE;
  *ret_action = *action;
  return TRUE;
}

/* Appends a new #InfChatAttendee to @people for each present member, in order of arrival. */
void
inf_chat_room_list_people (const InfChatRoom *room, GPtrArray *people)
{
  g_autoptr (GHashTable) listed = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);

  for (guint i = 0; i < room->guests->len; i++)
    {
      Guest *guest = room->guests->pdata[i];
      if (!is_present (guest) || !g_hash_table_add (listed, &guest->peer))
        continue;
      const InfChatAttendee person = { inf_node_name_get (room->membership, guest->certificate),
                                       guest->transport, guest->since_unix_us };
      g_ptr_array_add (people, inf_record_copy (&inf_chat_attendee_type, &person));
    }
}
