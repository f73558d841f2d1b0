#include "grid/chat/inf-chat-session.h"

#include "common/inf-backoff.h"
#include "discovery/identity/inf-signed.h"
#include "grid/chat/inf-chat-event.h"
#include "grid/chat/inf-chat-outbox.h"
#include "grid/chat/inf-chat-pair.h"
#include "grid/chat/inf-chat-roster.h"
#include "grid/chat/inf-chat-wire.h"

#include <sodium.h>
#include <string.h>
#include <sys/socket.h>

/* The states of a session:
 *
 *   SEARCHING ──room found──▶ CHALLENGE, ENTER, WELCOME ──▶ ENTERED ──lost──▶ SEARCHING
 *      │                                                       │
 *      │ no room found, and the session never entered          │ room closed, or member removed
 *      ▼                                                       ▼
 *    ENDED                                                   ENDED
 *
 * If a lost room has no server, the guest that entered first reopens it. The next guest does so
 * 3 s later if the first has not, and so on.
 *
 * The first connection uses the link between the two nodes and is ready in one round trip. The
 * session switches to an MPI pair once that is running, and back to the link if the pair ends. */

#define SEARCH_RETRY_MS 300
/* The timeout for the next frame when the room is expected to send one. */
#define FRAME_TIMEOUT_MS 15000
/* The timeout for entering the room, which includes receiving the history. */
#define ENTER_TIMEOUT_US (300 * G_USEC_PER_SEC)
/* How long to wait for a server that is alive but slow to reply before this node starts serving
 * the room itself. A muted guest waits this much longer, so that other guests go first. */
#define SLOW_SERVER_TIMEOUT_US (120 * G_USEC_PER_SEC)
/* The limit on consecutive failed attempts to enter the room. */
#define MAX_FAILURES 5
#define TAKEOVER_TURN_US (3 * G_USEC_PER_SEC)
/* The delay before starting the MPI connection to the server, which a very short session does
 * not need. Each retry with the same server waits four times as long, up to about an hour. */
static const InfBackoff pair_backoff
    = { .first_us = G_TIME_SPAN_SECOND, .factor = 4, .max_us = 4096 * G_TIME_SPAN_SECOND };
/* After the room gets a new server, a member that has not reconnected within this time is
 * reported as having left. */
#define RECONNECT_TIMEOUT_MS 5000
/* Delivery receipts are batched, because otherwise every member sends one for every message. */
#define RECEIPT_DELAY_MS 30
#define MAX_WAITING 64
#define MAX_CLOCK_LEAD_US (30 * G_TIME_SPAN_DAY)
/* The number of messages remembered in order to skip duplicates. It must exceed the number of
 * entries that a room sends to a new guest. */
#define MAX_SEEN (2 * INF_CHAT_RECENT_ENTRIES)

/* A connection to the room's server. */
typedef struct
{
  InfChatSession *session;
  InfChatWire *wire;
  InfChatTransport transport;
  InfEndpoint *server;
  InfChatRoster *roster;  /* the room's members, as received on this connection */
  gint64 history_unix_us; /* time of the first history message received, or 0 */
  gint64 began_us;
  gboolean resumes; /* whether this replaces a connection to the same server */
  gboolean is_entered;
} Connection;

/* Identifies a message that was already reported to the client. History entry numbers cannot be
 * used for this, because a new server can reuse them. */
typedef struct
{
  InfPeerId author;
  guint64 number;
} Seen;

struct _InfChatSession
{
  GObject parent;

  InfChat *chat;                 /* the chat service; NULL once the session has ended */
  char *name;                    /* the room's name, or NULL for the default room */
  InfChatDescriptor *descriptor; /* NULL until the room is found */
  guint64 number;                /* random session id */
  InfChatRoster *roster;         /* the room's members, as reported to the client */
  GHashTable *known;             /* InfPeerId → InfCertificate: already verified */
  GArray *seen;                  /* ring of Seen: messages already reported to the client */
  guint next_seen;               /* the next element of @seen to overwrite */
  guint absence_timer;

  Connection *connection; /* to the room's server; NULL while searching for the room */
  gboolean has_entered;
  gboolean has_retried;
  gboolean is_lost; /* the "lost" event was emitted */
  gint64 lost_us;
  gint64 turns_begin_us; /* start of the turns in which guests replace a lost server */
  gboolean is_muted;
  InfPeerId last_server;
  guint n_failures; /* consecutive failed attempts to enter */
  guint timer;      /* retries the search, or times out the connection */

  InfChatPair *pair;   /* the MPI program that connects to the server, or NULL */
  Connection *upgrade; /* MPI connection that will replace @connection, or NULL */
  guint n_pairs;       /* MPI connections tried with the current server */
  guint pair_timer;

  InfChatOutbox *outbox;
  guint64 last_sent;  /* number of this node's last message */
  guint64 last_entry; /* number of the room's last entry */
  guint receipt_timer;
};

G_DEFINE_FINAL_TYPE (InfChatSession, inf_chat_session, G_TYPE_OBJECT)

enum
{
  SIGNAL_EVENT,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static void connect_to (InfChatSession *self, InfEndpoint *server, gboolean resumes);
static void search_for_room (InfChatSession *self);
static void handle_disconnect (InfChatSession *self);
static void start_pair_later (InfChatSession *self);

static void
connection_free (Connection *connection)
{
  inf_chat_wire_close (connection->wire);
  inf_chat_roster_free (connection->roster);
  inf_endpoint_unref (connection->server);
  g_free (connection);
}

static void
send_frame (Connection *connection, const InfChatFrame *frame)
{
  g_autoptr (GBytes) bytes = inf_chat_frame_encode (frame);

  inf_chat_wire_send (connection->wire, bytes);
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

  g_signal_emit (self, signals[SIGNAL_EVENT], 0, value);
}

/* Returns the gossip record of @peer (transfer full), or NULL. */
static InfPeerInfo *
look_up (InfChatSession *self, const InfPeerId *peer)
{
  return inf_gossip_lookup (inf_chat_get_context (self->chat)->gossip, peer);
}

static void
drop_pair (InfChatSession *self)
{
  g_clear_pointer (&self->upgrade, connection_free);
  g_clear_pointer (&self->pair, inf_chat_pair_free);
}

static void
end_session (InfChatSession *self)
{
  guint *timers[] = { &self->timer, &self->pair_timer, &self->absence_timer, &self->receipt_timer };

  if (!self->chat)
    return;
  for (guint i = 0; i < G_N_ELEMENTS (timers); i++)
    g_clear_handle_id (timers[i], g_source_remove);
  if (self->connection && self->connection->is_entered)
    send_frame (self->connection,
                &(InfChatFrame){ INF_CHAT_GOODBYE,
                                 .code = inf_error_code_name (INF_ERROR_CANCELLED),
                                 .reason = "left" });
  g_clear_pointer (&self->connection, connection_free);
  drop_pair (self);
  inf_chat_direct_remove_listener (inf_chat_get_direct (self->chat), self);
  g_clear_pointer (&self->chat, inf_chat_unref);
}

/* Ends the session and emits the "closed" event. */
static void
end_with_reason (InfChatSession *self, const char *reason)
{
  end_session (self);
  emit (self, inf_chat_event_new ((InfChatEventView){ INF_CHAT_EVENT_CLOSED, .text = reason }));
}

static void
inf_chat_session_dispose (GObject *object)
{
  end_session (INF_CHAT_SESSION (object));
  G_OBJECT_CLASS (inf_chat_session_parent_class)->dispose (object);
}

static void
inf_chat_session_finalize (GObject *object)
{
  InfChatSession *self = INF_CHAT_SESSION (object);

  g_free (self->name);
  g_clear_pointer (&self->descriptor, inf_record_unref);
  inf_chat_roster_free (self->roster);
  g_hash_table_unref (self->known);
  g_array_unref (self->seen);
  inf_chat_outbox_free (self->outbox);
  G_OBJECT_CLASS (inf_chat_session_parent_class)->finalize (object);
}

static void
inf_chat_session_class_init (InfChatSessionClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);

  object_class->dispose = inf_chat_session_dispose;
  object_class->finalize = inf_chat_session_finalize;
  signals[SIGNAL_EVENT] = g_signal_new ("event", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0,
                                        NULL, NULL, NULL, G_TYPE_NONE, 1, G_TYPE_VARIANT);
}

static void
inf_chat_session_init (InfChatSession *self)
{
  randombytes_buf (&self->number, sizeof self->number);
  self->roster = inf_chat_roster_new ();
  self->outbox = inf_chat_outbox_new ();
  self->known
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, inf_record_unref);
  self->seen = g_array_new (FALSE, TRUE, sizeof (Seen));
}

static void
send_message (Connection *connection, const InfChatMessage *message)
{
  send_frame (connection, &(InfChatFrame){ INF_CHAT_SEND, .message = message->bytes });
}

static gboolean
handle_challenge (Connection *connection, const InfChatFrame *frame, GError **error)
{
  InfChatSession *self = connection->session;
  InfCertificate *own = inf_membership_get_certificate (inf_chat_get_membership (self->chat));
  InfChatResponse response = {
    .server = *inf_endpoint_get_peer_id (connection->server),
    .session = self->number,
    .after = connection->resumes ? self->last_entry : 0,
  };

  if (!g_bytes_equal (frame->descriptor, self->descriptor->bytes))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the server sent an invalid challenge for this room");
  memcpy (response.room, self->descriptor->id, sizeof response.room);
  memcpy (response.nonce, frame->nonce, sizeof response.nonce);
  g_autoptr (GBytes) signed_response = inf_signed_encode (
      &inf_chat_response_type, &response, inf_chat_get_context (self->chat)->keypair);
  send_frame (connection, &(InfChatFrame){ INF_CHAT_ENTER, .certificate = own->bytes,
                                           .response = signed_response });
  return TRUE;
}

static void
show_member (InfChatSession *self, const InfChatMember *member)
{
  gboolean is_new = !inf_chat_roster_get (self->roster, &member->id);

  inf_chat_roster_put (self->roster, &member->id, member->name, member->since_unix_us);
  if (is_new)
    emit (self, inf_chat_event_new_member (member, INF_CHAT_EVENT_PRESENT, own_id (self)));
}

static void
show_left (InfChatSession *self, const InfPeerId *id)
{
  const InfChatMember *member = inf_chat_roster_get (self->roster, id);

  if (!member)
    return;
  emit (self, inf_chat_event_new_member (member, INF_CHAT_EVENT_LEFT, own_id (self)));
  inf_chat_roster_remove (self->roster, id);
}

/* Reports that members have left if they have not reconnected since the room got a new server.
 * This runs after a delay, because guests reconnect one at a time. */
static gboolean
on_absence_over (gpointer user_data)
{
  InfChatSession *self = user_data;
  g_autoptr (GPtrArray) shown = inf_chat_roster_list (self->roster);

  self->absence_timer = 0;
  for (guint i = 0; self->connection && self->connection->is_entered && i < shown->len; i++)
    {
      const InfPeerId id = ((InfChatMember *)shown->pdata[i])->id;
      if (!inf_chat_roster_get (self->connection->roster, &id))
        show_left (self, &id);
    }
  return G_SOURCE_REMOVE;
}

static void
handle_welcome (Connection *connection, gboolean may_write)
{
  InfChatSession *self = connection->session;
  g_autoptr (GPtrArray) members = inf_chat_roster_list (connection->roster);
  gboolean is_back = self->has_entered && !self->is_lost;
  gboolean is_other_server
      = !inf_peer_id_equal (&self->last_server, inf_endpoint_get_peer_id (connection->server));

  if (is_other_server)
    self->n_pairs = 0;
  if (connection == self->upgrade)
    {
      g_clear_pointer (&self->connection, connection_free);
      self->connection = g_steal_pointer (&self->upgrade);
    }
  else
    start_pair_later (self);
  connection->is_entered = self->has_entered = TRUE;
  self->is_lost = FALSE;
  self->is_muted = !may_write;
  self->n_failures = 0;
  self->last_server = *inf_endpoint_get_peer_id (connection->server);
  g_clear_handle_id (&self->timer, g_source_remove);
  inf_chat_store_put_room (inf_chat_get_store (self->chat), self->descriptor,
                           inf_peer_id_equal (&self->last_server, own_id (self)));
  if (is_back)
    emit (self, inf_chat_event_new ((InfChatEventView){
                    INF_CHAT_EVENT_TRANSPORT,
                    .transport = inf_chat_transport_names[connection->transport] }));
  else
    {
      g_autoptr (InfPeerInfo) server = look_up (self, &self->last_server);

      inf_chat_send_moderation (self->chat, self->descriptor, &self->last_server);
      emit (self,
            inf_chat_event_new ((InfChatEventView){
                INF_CHAT_EVENT_ENTERED,
                .room = self->descriptor->name,
                .server = server ? server->name : NULL,
                .transport = inf_chat_transport_names[connection->transport],
                .is_moderator = inf_peer_id_equal (&self->descriptor->moderator_id, own_id (self)),
                .is_muted = self->is_muted,
            }));
    }
  for (guint i = 0; i < members->len; i++)
    show_member (self, members->pdata[i]);
  if (!self->absence_timer)
    self->absence_timer = g_timeout_add (RECONNECT_TIMEOUT_MS, on_absence_over, self);
  g_autoptr (GPtrArray) resend = inf_chat_outbox_list (
      self->outbox, is_other_server ? connection->history_unix_us : G_MAXINT64);
  for (guint i = 0; i < resend->len; i++)
    send_message (connection, resend->pdata[i]);
}

static gboolean
was_seen (InfChatSession *self, const InfChatMessage *message)
{
  const Seen seen = { message->author_id, message->number };

  for (guint i = 0; i < self->seen->len; i++)
    if (memcmp (&g_array_index (self->seen, Seen, i), &seen, sizeof seen) == 0)
      return TRUE;
  if (self->seen->len < MAX_SEEN)
    g_array_append_val (self->seen, seen);
  else
    g_array_index (self->seen, Seen, self->next_seen++ % MAX_SEEN) = seen;
  return FALSE;
}

static gboolean
send_receipt (gpointer user_data)
{
  InfChatSession *self = user_data;

  self->receipt_timer = 0;
  if (self->connection && self->connection->is_entered)
    send_frame (self->connection,
                &(InfChatFrame){ INF_CHAT_DELIVERED, .number = self->last_entry });
  return G_SOURCE_REMOVE;
}

static void
show_entry (InfChatSession *self, const InfChatEntry *entry)
{
  const InfChatMessage *message = entry->message;
  g_autoptr (InfPeerInfo) subject
      = message->verb != INF_CHAT_MESSAGE ? look_up (self, &message->subject) : NULL;

  if ((message->verb == INF_CHAT_MUTED || message->verb == INF_CHAT_UNMUTED)
      && inf_peer_id_equal (&message->subject, own_id (self)))
    self->is_muted = message->verb == INF_CHAT_MUTED;
  const InfChatEventView event = { .target_name = subject ? subject->name : NULL,
                                   .is_history = !self->has_entered,
                                   .has_history = TRUE };
  emit (self, inf_chat_event_new_entry (entry, event, own_id (self)));
}

static gboolean
handle_entry (Connection *connection, GBytes *frame, GError **error)
{
  InfChatSession *self = connection->session;
  g_autoptr (InfChatEntry) entry = inf_chat_entry_parse (frame, error);

  if (!entry)
    return FALSE;
  /* Reject implausible times and entry numbers. A time far in the future would expire the whole
   * stored history, and a huge entry number would leave no numbers for the next server. A real
   * room has fewer entries than there are microseconds since 1970. */
  gint64 latest_unix_us = g_get_real_time () + MAX_CLOCK_LEAD_US;
  if (entry->time_unix_us <= 0 || entry->time_unix_us > latest_unix_us
      || entry->number > (guint64)entry->time_unix_us)
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "the room's server sent an invalid time or entry number; check the clocks of both nodes");
  self->last_entry = entry->number;
  if (!connection->is_entered && !connection->history_unix_us
      && entry->message->verb == INF_CHAT_MESSAGE)
    connection->history_unix_us = entry->time_unix_us;
  if (self->receipt_timer == 0)
    self->receipt_timer = g_timeout_add (RECEIPT_DELAY_MS, send_receipt, self);
  if (was_seen (self, entry->message))
    return TRUE;
  if (!inf_chat_entry_verify (entry, self->descriptor, get_grid (self), self->known, error))
    return FALSE;
  if (inf_peer_id_equal (&entry->message->author_id, own_id (self)))
    {
      inf_chat_outbox_mark_accepted (self->outbox, entry->message->number, entry->time_unix_us);
      /* Keep message numbers increasing even if the clock was set back. The numbers decide which
       * of two mute or removal entries is newer. */
      self->last_sent = MAX (self->last_sent, entry->message->number);
    }
  inf_chat_store_add (inf_chat_get_store (self->chat), entry);
  show_entry (self, entry);
  return TRUE;
}

static gboolean
handle_presence (Connection *connection, const InfChatFrame *frame, GError **error)
{
  InfChatSession *self = connection->session;
  g_autoptr (InfCertificate) certificate = inf_certificate_from_bytes (frame->certificate, error);
  g_autoptr (GError) reason = NULL;

  if (!certificate)
    return FALSE;
  const InfPeerId *id = &certificate->peer_id;
  if (!frame->is_present)
    {
      inf_chat_roster_remove (connection->roster, id);
      if (connection->is_entered)
        show_left (self, id);
      return TRUE;
    }
  /* Ignore a member whose certificate is invalid instead of disconnecting. This node may learn
   * that a grid membership was revoked before the room's server does. */
  if (!inf_membership_check_certificate (inf_chat_get_membership (self->chat), certificate,
                                         g_get_real_time (), &reason))
    {
      g_debug ("chat: ignoring a member with an invalid certificate: %s", reason->message);
      return TRUE;
    }
  inf_chat_roster_put (connection->roster, id, certificate->terms.name, frame->time_unix_us);
  if (connection->is_entered)
    show_member (self, inf_chat_roster_get (connection->roster, id));
  return TRUE;
}

static void
handle_typing (Connection *connection, const InfPeerId *id)
{
  const InfChatMember *member = inf_chat_roster_get (connection->roster, id);

  if (member)
    emit (connection->session,
          inf_chat_event_new_member (member, INF_CHAT_EVENT_TYPING, own_id (connection->session)));
}

static void
handle_refusal (InfChatSession *self, const InfChatFrame *frame)
{
  g_autoptr (InfChatMessage) message = inf_chat_outbox_steal (self->outbox, frame->number);

  if (message)
    emit (self, inf_chat_event_new ((InfChatEventView){
                    INF_CHAT_EVENT_REFUSED, .text = message->text, .reason = frame->reason }));
}

static gboolean
retry_search (gpointer user_data)
{
  InfChatSession *self = user_data;

  self->timer = 0;
  search_for_room (self);
  return G_SOURCE_REMOVE;
}

static gboolean
on_frame_timeout (gpointer user_data)
{
  InfChatSession *self = user_data;

  self->timer = 0;
  handle_disconnect (self);
  return G_SOURCE_REMOVE;
}

/* Starts the timeout for the next frame if one is expected. A frame is expected until the
 * session has entered the room. Over MPI, which has no keepalive, a frame is also expected while
 * messages are unacknowledged. */
static void
watch_connection (InfChatSession *self)
{
  if (!self->connection
      || (self->timer && !self->connection->is_entered
          && g_get_monotonic_time () - self->connection->began_us > ENTER_TIMEOUT_US))
    return;
  g_clear_handle_id (&self->timer, g_source_remove);
  if (!self->connection->is_entered
      || (self->connection->transport == INF_CHAT_BY_MPI
          && inf_chat_outbox_count_waiting (self->outbox) > 0))
    self->timer = g_timeout_add (FRAME_TIMEOUT_MS, on_frame_timeout, self);
}

/* Switches to the MPI connection without waiting for its WELCOME frame. The room closes the old
 * connection as soon as it accepts the new one, and this node may see the old one close before
 * that frame arrives. */
static void
switch_to_upgrade (InfChatSession *self)
{
  connection_free (self->connection);
  self->connection = g_steal_pointer (&self->upgrade);
  watch_connection (self);
}

/* Handles a connection that ended, or that failed before the session entered the room. */
static void
handle_disconnect (InfChatSession *self)
{
  if (self->connection && self->upgrade)
    {
      switch_to_upgrade (self);
      return;
    }
  Connection *connection = g_steal_pointer (&self->connection);
  gboolean has_entered = connection && connection->is_entered;
  gboolean was_by_mpi = connection && connection->transport == INF_CHAT_BY_MPI;
  g_autoptr (InfEndpoint) server = connection ? inf_endpoint_ref (connection->server) : NULL;

  g_clear_handle_id (&self->timer, g_source_remove);
  g_clear_pointer (&connection, connection_free);
  drop_pair (self);
  if (was_by_mpi)
    {
      connect_to (self, server, TRUE);
      return;
    }
  if (!self->has_entered && ++self->n_failures >= MAX_FAILURES)
    {
      end_with_reason (self,
                       "cannot enter the room: the connection to its server failed repeatedly");
      return;
    }
  if (self->has_entered && !self->is_lost)
    {
      self->is_lost = TRUE;
      self->lost_us = self->turns_begin_us = g_get_monotonic_time ();
      emit (self, inf_chat_event_new ((InfChatEventView){
                      INF_CHAT_EVENT_LOST,
                      .text = "lost the connection to the room's server; reconnecting" }));
    }
  self->timer = g_timeout_add (has_entered ? 0 : SEARCH_RETRY_MS, retry_search, self);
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
handle_frame (Connection *connection, GBytes *frame, GError **error)
{
  InfChatSession *self = connection->session;

  /* An entry is stored as it was received. */
  if (inf_message_has_type (&inf_chat_frame_types[INF_CHAT_ENTRY], frame))
    return handle_entry (connection, frame, error);
  g_autoptr (InfChatFrame) body = inf_chat_frame_decode (frame, error);
  if (!body)
    return FALSE;
  switch (body->kind)
    {
    case INF_CHAT_CHALLENGE:
      return handle_challenge (connection, body, error);
    case INF_CHAT_PRESENCE:
      return handle_presence (connection, body, error);
    case INF_CHAT_WELCOME:
      if (!connection->is_entered)
        handle_welcome (connection, body->may_write);
      return TRUE;
    case INF_CHAT_TYPING:
      handle_typing (connection, &body->member);
      return TRUE;
    case INF_CHAT_DELIVERED:
      emit (self, inf_chat_event_new (
                      (InfChatEventView){ INF_CHAT_EVENT_DELIVERED, .number = body->number }));
      return TRUE;
    case INF_CHAT_REFUSED:
      handle_refusal (self, body);
      return TRUE;
    case INF_CHAT_GOODBYE:
      if (connection == self->upgrade)
        return FALSE;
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
  Connection *connection = user_data;
  g_autoptr (InfChatSession) self = g_object_ref (connection->session);
  g_autoptr (GError) error = NULL;

  if (frame && handle_frame (connection, frame, &error))
    {
      watch_connection (self);
      return;
    }
  if (connection == self->upgrade)
    {
      drop_pair (self);
      start_pair_later (self);
    }
  else if (error)
    end_with_reason (self, error->message);
  else
    handle_disconnect (self);
}

static Connection *
connection_new (InfChatSession *self, int fd, InfChatTransport transport, InfEndpoint *server)
{
  Connection *connection = g_new0 (Connection, 1);

  connection->session = self;
  connection->began_us = g_get_monotonic_time ();
  connection->transport = transport;
  connection->server = inf_endpoint_ref (server);
  connection->roster = inf_chat_roster_new ();
  connection->wire = inf_chat_wire_new (fd, on_frame, connection);
  return connection;
}

static void
connect_to (InfChatSession *self, InfEndpoint *server, gboolean resumes)
{
  g_autoptr (GBytes) header = g_bytes_new (self->descriptor->id, sizeof self->descriptor->id);
  int fds[2];

  if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0)
    {
      end_with_reason (self, "cannot enter the room: this node has too many open connections");
      return;
    }
  const InfSplice splice = { fds[1], fds[1], -1 };
  self->connection = connection_new (self, fds[0], INF_CHAT_BY_LINK, server);
  self->connection->resumes = resumes;
  watch_connection (self);
  /* No callback is needed: if the channel cannot be opened, the socket is closed and the
   * connection ends. */
  inf_links_open_channel_async (inf_chat_get_context (self->chat)->links, server, INF_SERVICE_CHAT,
                                header, &splice, NULL, NULL, NULL);
}

static void
on_pair (int fd, gpointer user_data)
{
  InfChatSession *self = user_data;

  if (fd >= 0)
    {
      self->upgrade = connection_new (self, fd, INF_CHAT_BY_MPI, self->connection->server);
      self->upgrade->resumes = TRUE;
      return;
    }
  /* If the session was using this MPI program, the session's connection has ended too. */
  if (self->connection && self->connection->transport == INF_CHAT_BY_MPI)
    handle_disconnect (self);
  else
    drop_pair (self);
  start_pair_later (self);
}

static gboolean
start_pair (gpointer user_data)
{
  InfChatSession *self = user_data;
  g_autoptr (GError) error = NULL;

  self->pair_timer = 0;
  if (self->pair || !self->connection || !self->connection->is_entered)
    return G_SOURCE_REMOVE;
  self->pair = inf_chat_pair_new (inf_chat_get_context (self->chat),
                                  inf_endpoint_get_peer_id (self->connection->server),
                                  self->descriptor->id, on_pair, self, &error);
  self->n_pairs++;
  if (!self->pair)
    g_debug ("chat: not using MPI: %s", error->message);
  return G_SOURCE_REMOVE;
}

static void
start_pair_later (InfChatSession *self)
{
  guint wait_ms = (guint)(inf_backoff_get_delay_us (&pair_backoff, self->n_pairs) / 1000);

  if (self->chat && !self->pair_timer)
    self->pair_timer = g_timeout_add (wait_ms, start_pair, self);
}

static void
on_taken_over (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfChatSession) self = user_data;
  g_autoptr (GError) error = NULL;

  if (!self->chat)
    return;
  if (inf_chat_open_finish (self->chat, result, &error))
    search_for_room (self);
  else
    end_with_reason (self, error->message);
}

/* Returns whether this node should now replace the room's lost server. A server that the gossip
 * protocol still reports as alive may just be slow, so it gets more time. */
static gboolean
is_own_turn (InfChatSession *self, gboolean is_complete)
{
  g_autoptr (InfPeerInfo) server = look_up (self, &self->last_server);
  guint n_before = inf_chat_roster_count_before (self->roster, own_id (self), &self->last_server);
  gint64 now_us = g_get_monotonic_time ();

  if (!is_complete && server
      && (server->state == INF_PEER_ALIVE || server->state == INF_PEER_SUSPECT)
      && now_us - self->lost_us < SLOW_SERVER_TIMEOUT_US)
    {
      self->turns_begin_us = now_us;
      return FALSE;
    }
  return now_us - self->turns_begin_us
         >= n_before * TAKEOVER_TURN_US + (self->is_muted ? SLOW_SERVER_TIMEOUT_US : 0);
}

/* Handles a search that found no room. @is_complete is whether all nodes replied. */
static void
handle_not_found (InfChatSession *self, gboolean is_complete)
{
  if (!self->has_entered && !is_complete && !self->has_retried)
    {
      self->has_retried = TRUE;
      self->timer = g_timeout_add (SEARCH_RETRY_MS, retry_search, self);
      return;
    }
  if (!self->has_entered && !is_complete)
    {
      end_with_reason (self, "no room was found, but some nodes did not reply; try again");
      return;
    }
  if (!self->has_entered)
    {
      g_autofree char *reason
          = self->name ? g_strdup_printf (
                "no room named '%s' is open; open it with 'infinity chat serve %s'", self->name,
                self->name)
                       : g_strdup ("no room is open; open one with 'infinity chat serve'");
      end_with_reason (self, reason);
      return;
    }
  if (is_own_turn (self, is_complete))
    inf_chat_reopen_async (self->chat, self->descriptor, on_taken_over, g_object_ref (self));
  else
    self->timer = g_timeout_add (SEARCH_RETRY_MS, retry_search, self);
}

static void
on_found (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfChatSession) self = user_data;
  gboolean is_complete;
  g_autoptr (GPtrArray) listings = inf_chat_find_finish (result, &is_complete);

  if (!self->chat || self->connection)
    return;
  for (guint i = listings->len; self->descriptor && i-- > 0;)
    if (!g_bytes_equal (((InfChatListing *)listings->pdata[i])->descriptor->bytes,
                        self->descriptor->bytes))
      g_ptr_array_remove_index (listings, i);
  InfChatListing *listing
      = inf_chat_listings_choose (listings, self->name ? self->name : INF_CHAT_DEFAULT_ROOM);
  if (!listing && !self->name)
    listing = inf_chat_listings_choose (listings, NULL);
  if (!listing)
    {
      handle_not_found (self, is_complete);
      return;
    }
  if (!self->descriptor)
    self->descriptor = inf_record_ref (listing->descriptor);
  connect_to (self, listing->server, FALSE);
}

static void
search_for_room (InfChatSession *self)
{
  const char *name = self->descriptor ? self->descriptor->name
                     : self->name     ? self->name
                                      : INF_CHAT_DEFAULT_ROOM;
  /* Skip the DHT when searching for a room whose server was lost, because the DHT still names
   * the old server. */
  InfDht *table = self->descriptor ? NULL : inf_chat_get_table (self->chat);

  inf_chat_find_async (inf_chat_get_context (self->chat), table, &get_grid (self)->id, name,
                       on_found, g_object_ref (self));
}

static gboolean
on_direct_message (const InfChatMessage *message, gpointer user_data)
{
  InfChatSession *self = user_data;

  if (!message)
    {
      g_autoptr (InfChatSession) keep = g_object_ref (self);
      end_with_reason (self, "this node is no longer connected to its grid");
      return FALSE;
    }
  /* Accept direct messages only from members of this room. */
  const InfChatMember *member = inf_chat_roster_get (self->roster, &message->author_id);
  if (!member || memcmp (message->room, self->descriptor->id, sizeof message->room) != 0)
    return FALSE;
  /* No room gives a direct message its time. */
  const InfChatEventView event = { .name = member->name, .time_unix = g_get_real_time () };
  emit (self, inf_chat_event_new_message (message, event, own_id (self)));
  return TRUE;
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
  self->name = g_strdup (room);
  inf_chat_direct_add_listener (inf_chat_get_direct (chat), on_direct_message, self);
  search_for_room (self);
  return self;
}

/**
 * inf_chat_session_end:
 *
 * Leaves the room. No more events are emitted.
 */
void
inf_chat_session_end (InfChatSession *session)
{
  end_session (session);
}

typedef struct
{
  InfChatSession *session;
  InfChatMessage *message;
  char *name;
} DirectSend;

static void
on_delivered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree DirectSend *direct_send = user_data;
  g_autoptr (InfChatSession) self = direct_send->session;
  g_autoptr (InfChatMessage) message = direct_send->message;
  g_autofree char *name = direct_send->name;
  g_autoptr (GError) error = NULL;
  InfChatTransport transport;

  if (!self->chat)
    return;
  if (inf_chat_direct_send_finish (result, &transport, &error))
    emit (self, inf_chat_event_new_message (
                    message,
                    (InfChatEventView){ .time_unix = g_get_real_time (),
                                        .target = name,
                                        .transport = inf_chat_transport_names[transport] },
                    &message->author_id));
  else
    emit (self, inf_chat_event_new ((InfChatEventView){
                    INF_CHAT_EVENT_REFUSED, .text = message->text, .reason = error->message }));
}

static void
send_direct (InfChatSession *self, InfChatMessage *message, const char *name)
{
  DirectSend *direct_send = g_new (DirectSend, 1);

  *direct_send = (DirectSend){ g_object_ref (self), message, g_strdup (name) };
  inf_chat_direct_send_async (inf_chat_get_direct (self->chat), message, on_delivered, direct_send);
}

/* Finds the node that @target names, by name or id. For muting and removing, @target can also be
 * a node of the grid that is not in the room. */
static gboolean
find_subject (InfChatSession *self, InfChatVerb verb, const char *target, InfPeerId *ret_id,
              GError **error)
{
  if (verb == INF_CHAT_DIRECT_MESSAGE)
    return inf_chat_roster_find (self->roster, target, ret_id, error);
  if (inf_chat_roster_find (self->roster, target, ret_id, NULL))
    return TRUE;
  g_autoptr (GPtrArray) peers = inf_gossip_list (inf_chat_get_context (self->chat)->gossip);
  g_autoptr (InfChatRoster) members = inf_chat_roster_new ();
  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *info = peers->pdata[i];
      inf_chat_roster_put (members, &info->id, info->name, 0);
    }
  return inf_chat_roster_find (members, target, ret_id, error);
}

/**
 * inf_chat_session_send:
 * @target: (nullable): a member's name or id; required for all verbs but %INF_CHAT_MESSAGE
 * @text: valid UTF-8
 * @error: #INF_ERROR_REFUSED if too many messages are unacknowledged, #INF_ERROR_NOT_FOUND for an
 *   unknown @target, #INF_ERROR_TOO_LARGE, #INF_ERROR_CANCELLED if the session is not in a room
 *
 * Queues a message. A later event reports whether it was accepted.
 */
gboolean
inf_chat_session_send (InfChatSession *session, InfChatVerb verb, const char *target,
                       const char *text, GError **error)
{
  InfPeerId subject;

  if (!session->chat || !session->has_entered)
    return inf_error_set (error, INF_ERROR_CANCELLED, "you are not in a room");
  if (inf_chat_outbox_count_waiting (session->outbox) >= MAX_WAITING)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "too many messages are waiting for the room's server; wait a moment");
  if (verb != INF_CHAT_MESSAGE && !find_subject (session, verb, target, &subject, error))
    return FALSE;
  guint64 number = MAX ((guint64)g_get_real_time (), session->last_sent + 1);
  InfChatMessage *message = inf_chat_message_new (
      inf_chat_get_context (session->chat)->keypair, session->descriptor->id, verb,
      verb != INF_CHAT_MESSAGE ? &subject : NULL, number, text, error);
  if (!message)
    return FALSE;
  session->last_sent = number;
  if (verb == INF_CHAT_DIRECT_MESSAGE)
    {
      send_direct (session, message, target);
      return TRUE;
    }
  inf_chat_outbox_add (session->outbox, message);
  if (session->connection && session->connection->is_entered)
    send_message (session->connection, message);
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
  if (session->connection && session->connection->is_entered)
    send_frame (session->connection, &(InfChatFrame){ INF_CHAT_TYPING });
}
