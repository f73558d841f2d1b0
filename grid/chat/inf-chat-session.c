#include "grid/chat/inf-chat-session.h"

#include "common/inf-backoff.h"
#include "common/inf-hint.h"
#include "common/inf-network-advice.h"
#include "discovery/identity/inf-node-name.h"
#include "grid/chat/inf-chat-event.h"
#include "grid/chat/inf-chat-wire.h"

#include <sodium.h>
#include <string.h>
#include <sys/socket.h>

/* The states of a session, which can end in any of them:
 *
 *   FINDING ──▶ ENTERING ──WELCOME──▶ IN ──MPI starts or ends──▶ SWITCHING ──WELCOME──▶ IN
 *                                     │                              │
 *                                     └───────── link fails ─────────┴──▶ LOST ──WELCOME──▶ IN
 *
 * The first connection uses the link between the two nodes and is ready in one round trip. The
 * session switches to an MPI pair once that is running, and back to the link if the pair ends. It
 * has one connection at a time, and each continues after the last entry of the one before. */

/* The timeout for the next frame when the room is expected to send one. */
#define FRAME_TIMEOUT_MS 15000
/* The timeout for entering the room, which includes receiving the history. */
#define ENTER_TIMEOUT_US (300 * G_USEC_PER_SEC)
/* The limit on consecutive failed attempts to enter the room. */
#define MAX_FAILURES 5
/* The delay before starting the MPI connection to the server, which a very short session does
 * not need. Each retry waits four times as long, up to about an hour. */
static const InfBackoff pair_backoff
    = { .first_us = G_TIME_SPAN_SECOND, .factor = 4, .max_us = 4096 * G_TIME_SPAN_SECOND };
static const InfBackoff reconnect_backoff
    = { .first_us = 200 * G_TIME_SPAN_MILLISECOND, .factor = 2, .max_us = 5 * G_TIME_SPAN_SECOND };
#define MAX_WAITING 64

typedef enum
{
  FINDING,
  ENTERING,
  IN,
  SWITCHING,
  LOST,
} State;

typedef struct
{
  InfPeerId id;
  char *name;
  char *display_name; /* or NULL */
  guint connection;   /* the last connection on which the server has listed this member */
} Member;

struct _InfChatSession
{
  GObject parent;

  InfChat *chat; /* the chat service; NULL once the session has ended */
  State state;
  guint64 number;       /* random session id */
  char *wanted;         /* the room's name, or NULL for the default room */
  InfChatListing *room; /* NULL while FINDING */
  guint8 room_id[INF_CHAT_ROOM_ID_SIZE_BYTES];
  GHashTable *members; /* InfPeerId → Member */
  GHashTable *known;   /* InfPeerId → InfCertificate: already verified */

  InfChatWire *wire; /* the connection to the server, or NULL */
  InfChatTransport transport;
  gint64 connected_us;
  guint n_connections;
  guint n_failures; /* consecutive failed attempts to find or enter the room */
  guint timer;      /* times out the connection, or starts the next one */

  InfChatPair *pair; /* the MPI program that connects to the server, or NULL */
  guint n_pairs;     /* MPI connections tried since the server was last lost */
  guint pair_timer;

  GPtrArray *outbox;  /* of InfChatMessage: sent, but not accepted by the room yet */
  guint64 last_entry; /* the number of the last entry that was reported */
};

G_DEFINE_FINAL_TYPE (InfChatSession, inf_chat_session, G_TYPE_OBJECT)

static gboolean connect_by_link (gpointer session);
static void start_pair_later (InfChatSession *self);

static void
member_free (gpointer data)
{
  Member *member = data;

  g_free (member->name);
  g_free (member->display_name);
  g_free (member);
}

/* Does nothing while there is no connection. */
static void
send_frame (InfChatSession *self, const InfChatFrame *frame)
{
  g_autoptr (GBytes) bytes = inf_chat_frame_encode (frame);

  if (self->wire)
    inf_chat_wire_send (self->wire, bytes);
}

static const InfPeerId *
own_id (InfChatSession *self)
{
  return inf_keypair_get_peer_id (inf_chat_get_context (self->chat)->keypair);
}

static const InfGrid *
get_grid (InfChatSession *self)
{
  return inf_membership_get_grid (inf_chat_get_membership (self->chat));
}

/* Emits the "event" signal. Consumes a floating @event. */
static void
emit (InfChatSession *self, GVariant *event)
{
  g_autoptr (GVariant) value = g_variant_ref_sink (event);

  g_signal_emit_by_name (self, "event", value);
}

static gboolean
has_entered (InfChatSession *self)
{
  return self->state != FINDING && self->state != ENTERING;
}

static void
disconnect (InfChatSession *self)
{
  g_clear_handle_id (&self->timer, g_source_remove);
  g_clear_handle_id (&self->pair_timer, g_source_remove);
  g_clear_pointer (&self->wire, inf_chat_wire_close);
  g_clear_pointer (&self->pair, inf_chat_pair_free);
}

/* Leaves the room. No more events are emitted. */
void
inf_chat_session_end (InfChatSession *self)
{
  if (!self->chat)
    return;
  send_frame (self,
              &(InfChatFrame){ INF_CHAT_GOODBYE, .code = inf_error_code_name (INF_ERROR_CANCELLED),
                               .reason = "left" });
  disconnect (self);
  inf_chat_direct_remove_listener (inf_chat_get_direct (self->chat), self);
  g_signal_handlers_disconnect_by_data (inf_chat_get_author (self->chat), self);
  g_clear_pointer (&self->chat, inf_chat_unref);
}

/* Ends the session and emits the "closed" event. */
static void
end_with_reason (InfChatSession *self, const char *reason)
{
  inf_chat_session_end (self);
  emit (self, inf_chat_event_new ((InfChatEventView){ INF_CHAT_EVENT_CLOSED, .text = reason }));
}

static void
inf_chat_session_dispose (GObject *object)
{
  inf_chat_session_end (INF_CHAT_SESSION (object));
  G_OBJECT_CLASS (inf_chat_session_parent_class)->dispose (object);
}

static void
inf_chat_session_finalize (GObject *object)
{
  InfChatSession *self = INF_CHAT_SESSION (object);

  g_free (self->wanted);
  inf_record_unref (self->room);
  g_hash_table_unref (self->members);
  g_hash_table_unref (self->known);
  g_ptr_array_unref (self->outbox);
  G_OBJECT_CLASS (inf_chat_session_parent_class)->finalize (object);
}

static void
inf_chat_session_class_init (InfChatSessionClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);

  object_class->dispose = inf_chat_session_dispose;
  object_class->finalize = inf_chat_session_finalize;
  g_signal_new ("event", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_VARIANT);
}

static void
inf_chat_session_init (InfChatSession *self)
{
  randombytes_buf (&self->number, sizeof self->number);
  self->outbox = inf_record_list_new ();
  self->members = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, member_free);
  self->known
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, inf_record_unref);
}

static void
send_message (InfChatSession *self, const InfChatMessage *message)
{
  send_frame (self, &(InfChatFrame){ INF_CHAT_SEND, .message = message->bytes });
}

static void
emit_member (InfChatSession *self, const Member *member, InfChatEventKind kind)
{
  const InfChatEventView event
      = { kind, .name = member->name, .display_name = member->display_name };

  emit (self, inf_chat_event_new_member (&member->id, event, own_id (self)));
}

/* Reports a member that has left while this session was disconnected. */
static gboolean
report_if_gone (gpointer id, gpointer member, gpointer session)
{
  InfChatSession *self = session;

  if (((Member *)member)->connection == self->n_connections)
    return FALSE;
  emit_member (self, member, INF_CHAT_EVENT_LEFT);
  return TRUE;
}

static void
handle_welcome (InfChatSession *self, const InfChatFrame *frame)
{
  InfChatEventView event
      = { INF_CHAT_EVENT_TRANSPORT, .transport = inf_chat_transport_names[self->transport] };

  if (self->state != SWITCHING)
    {
      event.kind = INF_CHAT_EVENT_ENTERED;
      event.room = self->room->name;
      event.server = self->room->server_name;
      event.is_serving = inf_peer_id_equal (&self->room->server, own_id (self));
      self->n_pairs = 0;
    }
  self->state = IN;
  self->n_failures = 0;
  /* This lowers the number if the server has lost messages, for example with its disk. */
  self->last_entry = frame->number;
  g_hash_table_foreach_remove (self->members, report_if_gone, self);
  emit (self, inf_chat_event_new (event));
  for (guint i = 0; i < self->outbox->len; i++)
    send_message (self, self->outbox->pdata[i]);
  if (self->transport == INF_CHAT_BY_LINK)
    start_pair_later (self);
}

/* Removes message @number from the outbox and returns it (transfer full), or NULL. */
static InfChatMessage *
steal_waiting (InfChatSession *self, guint64 number)
{
  for (guint i = 0; i < self->outbox->len; i++)
    if (((InfChatMessage *)self->outbox->pdata[i])->number == number)
      return g_ptr_array_steal_index (self->outbox, i);
  return NULL;
}

static gboolean
handle_entry (InfChatSession *self, GBytes *frame, GError **error)
{
  g_autoptr (InfChatEntry) entry = inf_chat_entry_parse (frame, error);
  g_autoptr (InfChatMessage) accepted = NULL;

  if (!entry || !inf_chat_entry_verify (entry, self->room_id, get_grid (self), self->known, error))
    return FALSE;
  if (inf_peer_id_equal (&entry->message->author_id, own_id (self)))
    accepted = steal_waiting (self, entry->message->number);
  /* The server repeats an entry to acknowledge a message that was sent twice. */
  if (entry->number <= self->last_entry && !accepted)
    return TRUE;
  if (has_entered (self) && entry->number - 1 > self->last_entry)
    {
      g_autofree char *text
          = g_strdup_printf ("too many messages to catch up on; skipped %" G_GUINT64_FORMAT,
                             entry->number - 1 - self->last_entry);

      emit (self, inf_chat_event_new ((InfChatEventView){ INF_CHAT_EVENT_NOTICE, .text = text }));
    }
  self->last_entry = MAX (self->last_entry, entry->number);
  const InfChatEventView event = {
    .name = inf_node_name_get (inf_chat_get_membership (self->chat), entry->author),
    .time_unix = entry->time_unix_us,
    .is_history = !has_entered (self),
  };
  emit (self, inf_chat_event_new_message (entry->message, event, own_id (self)));
  return TRUE;
}

static gboolean
handle_presence (InfChatSession *self, const InfChatFrame *frame, GError **error)
{
  g_autoptr (InfCertificate) certificate = inf_certificate_from_bytes (frame->certificate, error);
  g_autoptr (GError) reason = NULL;

  if (!certificate)
    return FALSE;
  const InfPeerId *id = &certificate->peer_id;
  const Member *former = g_hash_table_lookup (self->members, id);
  if (!frame->is_present)
    {
      if (former)
        emit_member (self, former, INF_CHAT_EVENT_LEFT);
      g_hash_table_remove (self->members, id);
      return TRUE;
    }
  /* Ignore a member whose certificate is invalid instead of disconnecting. This node may learn
   * that a grid membership was revoked before the room's server does. */
  if (!inf_membership_check_certificate (inf_chat_get_membership (self->chat), certificate,
                                         &reason))
    {
      g_debug ("chat: ignoring a member with an invalid certificate: %s", reason->message);
      return TRUE;
    }
  Member *member = g_new (Member, 1);
  member->id = *id;
  member->name = g_strdup (inf_node_name_get (inf_chat_get_membership (self->chat), certificate));
  member->display_name
      = inf_chat_profile_read_display_name (frame->profile, &certificate->terms.subject);
  member->connection = self->n_connections;
  if (!former || g_strcmp0 (former->display_name, member->display_name) != 0)
    emit_member (self, member, INF_CHAT_EVENT_PRESENT);
  g_hash_table_replace (self->members, &member->id, member);
  return TRUE;
}

static void
handle_refusal (InfChatSession *self, const InfChatFrame *frame)
{
  g_autoptr (InfChatMessage) message = steal_waiting (self, frame->number);

  if (message)
    emit (self, inf_chat_event_new ((InfChatEventView){
                    INF_CHAT_EVENT_REFUSED, .text = message->text, .reason = frame->reason }));
}

/* Handles a connection that has ended or timed out. */
static void
handle_disconnect (gpointer session)
{
  InfChatSession *self = session;

  disconnect (self);
  if (self->transport == INF_CHAT_BY_MPI)
    {
      self->state = SWITCHING;
      connect_by_link (self);
      return;
    }
  if (self->state == ENTERING && self->n_failures + 1 >= MAX_FAILURES)
    {
      end_with_reason (self,
                       "cannot enter the room: the connection to its server failed repeatedly");
      return;
    }
  self->timer
      = inf_backoff_add_timeout (&reconnect_backoff, &self->n_failures, connect_by_link, self);
  if (self->state == ENTERING || self->state == LOST)
    return;
  g_autofree char *text = g_strdup_printf (
      "lost the connection to %s, which serves this room; reconnecting", self->room->server_name);
  self->state = LOST;
  emit (self, inf_chat_event_new ((InfChatEventView){ INF_CHAT_EVENT_LOST, .text = text }));
}

/* Starts the timeout for the next frame if one is expected. A frame is expected until the
 * session has entered the room. Over MPI, which has no keepalive, a frame is also expected while
 * messages are unacknowledged. */
static void
watch_connection (InfChatSession *self)
{
  if (!self->wire
      || (self->state != IN && g_get_monotonic_time () - self->connected_us > ENTER_TIMEOUT_US))
    return;
  g_clear_handle_id (&self->timer, g_source_remove);
  if (self->state != IN || (self->transport == INF_CHAT_BY_MPI && self->outbox->len > 0))
    self->timer = g_timeout_add_once (FRAME_TIMEOUT_MS, handle_disconnect, self);
}

static void
handle_goodbye (InfChatSession *self, const InfChatFrame *frame)
{
  InfError code = INF_ERROR_FAILED;

  inf_error_code_parse (frame->code, &code);
  if (code == INF_ERROR_UNREACHABLE)
    handle_disconnect (self);
  else
    end_with_reason (self, frame->reason);
}

static gboolean
handle_frame (InfChatSession *self, GBytes *frame, GError **error)
{
  if (inf_message_has_type (&inf_chat_frame_types[INF_CHAT_ENTRY], frame))
    return handle_entry (self, frame, error);
  g_autoptr (InfChatFrame) body = inf_chat_frame_decode (frame, error);
  if (!body)
    return FALSE;
  switch (body->kind)
    {
    case INF_CHAT_PRESENCE:
      return handle_presence (self, body, error);
    case INF_CHAT_WELCOME:
      if (self->state != IN)
        handle_welcome (self, body);
      return TRUE;
    case INF_CHAT_TYPING:
      if (g_hash_table_contains (self->members, &body->member))
        emit_member (self, g_hash_table_lookup (self->members, &body->member),
                     INF_CHAT_EVENT_TYPING);
      return TRUE;
    case INF_CHAT_REFUSED:
      handle_refusal (self, body);
      return TRUE;
    case INF_CHAT_GOODBYE:
      handle_goodbye (self, body);
      return TRUE;
    default:
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "unexpected frame from the room's server");
      return FALSE;
    }
}

static void
on_frame (InfChatWire *wire, GBytes *frame, gpointer user_data)
{
  g_autoptr (InfChatSession) self = g_object_ref (user_data);
  g_autoptr (GError) error = NULL;

  if (!frame)
    handle_disconnect (self);
  else if (handle_frame (self, frame, &error))
    watch_connection (self);
  else
    end_with_reason (self, error->message);
}

/* Enters the room through @fd (transfer full), which replaces the current connection. */
static void
enter (InfChatSession *self, int fd, InfChatTransport transport)
{
  g_autoptr (GBytes) profile = inf_chat_author_sign_profile (inf_chat_get_author (self->chat));
  const InfChatFrame frame = {
    INF_CHAT_ENTER,
    .certificate = inf_membership_get_certificate (inf_chat_get_membership (self->chat))->bytes,
    .profile = profile,
    .session = self->number,
    .resumes = has_entered (self) || self->last_entry > 0,
    .number = self->last_entry,
  };

  inf_chat_wire_close (self->wire);
  self->wire = inf_chat_wire_new (fd, on_frame, self);
  self->transport = transport;
  self->connected_us = g_get_monotonic_time ();
  self->n_connections++;
  send_frame (self, &frame);
  watch_connection (self);
}

/* Other failures need no handling here, because they close the connection's socket. */
static void
on_channel_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfChatSession) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLinkChannel) channel
      = inf_links_open_channel_finish (INF_LINKS (source), result, &error);

  if (!channel && self->chat && g_error_matches (error, INF_ERROR, INF_ERROR_NOT_FOUND))
    end_with_reason (self, "the room was closed");
}

static gboolean
connect_by_link (gpointer session)
{
  InfChatSession *self = session;
  g_autoptr (GBytes) header = g_bytes_new (self->room_id, sizeof self->room_id);
  int fds[2];

  self->timer = 0;
  if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0)
    {
      end_with_reason (self, "cannot enter the room: this node has too many open connections");
      return G_SOURCE_REMOVE;
    }
  const InfSplice splice = { fds[1], fds[1] };
  enter (self, fds[0], INF_CHAT_BY_LINK);
  inf_links_open_channel_async (inf_chat_get_context (self->chat)->links, &self->room->server,
                                INF_SERVICE_CHAT, header, &splice, NULL, on_channel_opened,
                                g_object_ref (self));
  return G_SOURCE_REMOVE;
}

static void
on_pair (int fd, gpointer user_data)
{
  InfChatSession *self = user_data;

  if (fd >= 0)
    {
      self->state = SWITCHING;
      enter (self, fd, INF_CHAT_BY_MPI);
    }
  else if (self->transport == INF_CHAT_BY_MPI)
    handle_disconnect (self);
  else
    {
      g_clear_pointer (&self->pair, inf_chat_pair_free);
      start_pair_later (self);
    }
}

static gboolean
start_pair (gpointer user_data)
{
  InfChatSession *self = user_data;
  g_autoptr (GError) error = NULL;

  self->pair_timer = 0;
  self->pair = inf_chat_pair_new (inf_chat_get_pairs (self->chat), &self->room->server,
                                  self->room_id, on_pair, self, &error);
  if (!self->pair)
    g_debug ("chat: not using MPI: %s", error->message);
  return G_SOURCE_REMOVE;
}

static void
start_pair_later (InfChatSession *self)
{
  self->pair_timer = inf_backoff_add_timeout (&pair_backoff, &self->n_pairs, start_pair, self);
}

static char *
explain_not_found (const char *name, gboolean is_complete)
{
  if (!is_complete)
    return g_strdup (
        "no room was found, but some nodes did not reply; " INF_NETWORK_ADVICE INF_NETWORK_HINT);
  if (!name)
    return g_strdup ("no room is open on any online node" INF_HINT
                     "open one with 'infinity chat serve'");
  return g_strdup_printf ("no room named '%s' is open on any online node" INF_HINT
                          "open it with 'infinity chat serve %s'",
                          name, name);
}

static void
on_rooms_found (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfChatSession) self = user_data;
  gboolean is_complete;
  g_autoptr (GPtrArray) listings = inf_chat_find_finish (result, &is_complete);
  InfChatListing *room
      = inf_chat_listings_find (listings, self->wanted ? self->wanted : INF_CHAT_DEFAULT_ROOM);

  if (!self->chat)
    return;
  if (!room && !self->wanted && listings->len > 0)
    room = listings->pdata[0];
  /* The first request to a node may have been sent over a dead link. */
  if (!room && !is_complete && self->n_failures++ == 0)
    {
      inf_chat_find_async (inf_chat_get_context (self->chat), on_rooms_found, g_object_ref (self));
      return;
    }
  if (!room)
    {
      g_autofree char *reason = explain_not_found (self->wanted, is_complete);

      end_with_reason (self, reason);
      return;
    }
  self->state = ENTERING;
  self->room = inf_record_ref (room);
  inf_chat_room_id_of_name (get_grid (self), room->name, self->room_id);
  g_ptr_array_remove (listings, room);
  const InfChatListing *other = inf_chat_listings_find (listings, room->name);
  if (other)
    {
      g_autofree char *text
          = g_strdup_printf ("%s also serves a room with this name; entering the older one, on %s",
                             other->server_name, room->server_name);

      emit (self, inf_chat_event_new ((InfChatEventView){ INF_CHAT_EVENT_NOTICE, .text = text }));
    }
  connect_by_link (self);
}

static gboolean
on_direct_event (InfChatDirectEvent kind, const InfChatMessage *message, const char *detail,
                 gpointer user_data)
{
  g_autoptr (InfChatSession) self = g_object_ref (user_data);

  if (kind == INF_CHAT_DIRECT_STOPPED)
    end_with_reason (self, "this node is no longer connected to its grid");
  if (!message || !has_entered (self)
      || (kind != INF_CHAT_DIRECT_UNCLAIMED
          && memcmp (message->room, self->room_id, sizeof self->room_id) != 0))
    return FALSE;
  if (kind == INF_CHAT_DIRECT_REFUSED)
    {
      emit (self, inf_chat_event_new ((InfChatEventView){
                      INF_CHAT_EVENT_REFUSED, .text = message->text, .reason = detail }));
      return TRUE;
    }
  gboolean is_own = kind == INF_CHAT_DIRECT_DELIVERED;
  g_autofree char *peer = inf_links_dup_peer_name (
      inf_chat_get_context (self->chat)->links, is_own ? &message->subject : &message->author_id);
  const InfChatEventView event = {
    .name = is_own ? NULL : peer,
    .target = is_own ? peer : NULL,
    .time_unix = g_get_real_time (),
    .transport = detail,
  };
  emit (self, inf_chat_event_new_message (message, event, own_id (self)));
  return TRUE;
}

static void
on_renamed (InfChatSession *self, InfChatAuthor *author)
{
  g_autoptr (GBytes) profile = inf_chat_author_sign_profile (author);

  send_frame (self, &(InfChatFrame){ INF_CHAT_PROFILE, .profile = profile });
}

/**
 * inf_chat_session_new:
 * @chat: must not be stopped
 * @room: (nullable): a room name; %NULL selects "lobby", or the oldest room if there is no lobby
 *
 * Returns: (transfer full): a session that reports its progress with the "event" signal
 */
InfChatSession *
inf_chat_session_new (InfChat *chat, const char *room)
{
  InfChatSession *self = g_object_new (INF_TYPE_CHAT_SESSION, NULL);

  self->chat = inf_chat_ref (chat);
  self->wanted = g_strdup (room);
  inf_chat_direct_add_listener (inf_chat_get_direct (chat), on_direct_event, self);
  g_signal_connect_swapped (inf_chat_get_author (chat), "renamed", G_CALLBACK (on_renamed), self);
  inf_chat_find_async (inf_chat_get_context (chat), on_rooms_found, g_object_ref (self));
  return self;
}

/**
 * inf_chat_session_send:
 * @target: (nullable): the name or id of a node, for a direct message
 * @text: valid UTF-8
 * @error: #INF_ERROR_REFUSED if too many messages are unacknowledged, #INF_ERROR_NOT_FOUND for an
 *   unknown @target, #INF_ERROR_TOO_LARGE, #INF_ERROR_CANCELLED if the session is not in a room,
 *   or as for inf_chat_direct_send()
 *
 * Queues a message. A later event reports whether it was accepted.
 */
gboolean
inf_chat_session_send (InfChatSession *session, const char *target, const char *text,
                       GError **error)
{
  InfChatVerb verb = target ? INF_CHAT_DIRECT_MESSAGE : INF_CHAT_MESSAGE;
  InfPeerId subject;

  if (!session->chat || !has_entered (session))
    return inf_error_set (error, INF_ERROR_CANCELLED, "you are not in a room");
  if (session->outbox->len >= MAX_WAITING)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "too many messages are waiting for the room's server; wait a moment");
  if (target
      && !inf_node_name_resolve (inf_chat_get_membership (session->chat), target, &subject, error))
    return FALSE;
  g_autoptr (InfChatMessage) message
      = inf_chat_author_sign (inf_chat_get_author (session->chat), session->room_id, verb,
                              target ? &subject : NULL, text, error);
  if (!message)
    return FALSE;
  if (target)
    return inf_chat_direct_send (inf_chat_get_direct (session->chat), message, error);
  g_ptr_array_add (session->outbox, inf_record_ref (message));
  if (session->state == IN)
    send_message (session, message);
  if (!session->timer)
    watch_connection (session);
  return TRUE;
}

/**
 * inf_chat_session_notify_typing:
 *
 * Notifies the other members that the user is typing.
 */
void
inf_chat_session_notify_typing (InfChatSession *session)
{
  if (session->state == IN)
    send_frame (session, &(InfChatFrame){ INF_CHAT_TYPING });
}
