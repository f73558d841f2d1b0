#include "grid/chat/inf-chat-session.h"

#include "common/inf-backoff.h"
#include "discovery/identity/inf-node-name.h"
#include "discovery/identity/inf-signed.h"
#include "grid/chat/inf-chat-feed.h"
#include "grid/chat/inf-chat-locator.h"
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
 *      │ no node knows the room                                │ room closed, or member removed
 *      ▼                                                       ▼
 *    ENDED                                                   ENDED
 *
 * The first connection uses the link between the two nodes and is ready in one round trip. The
 * session switches to an MPI pair once that is running, and back to the link if the pair ends. */

/* The timeout for the next frame when the room is expected to send one. */
#define FRAME_TIMEOUT_MS 15000
/* The timeout for entering the room, which includes receiving the history. */
#define ENTER_TIMEOUT_US (300 * G_USEC_PER_SEC)
/* The limit on consecutive failed attempts to enter the room. */
#define MAX_FAILURES 5
/* The delay before starting the MPI connection to the server, which a very short session does
 * not need. Each retry with the same server waits four times as long, up to about an hour. */
static const InfBackoff pair_backoff
    = { .first_us = G_TIME_SPAN_SECOND, .factor = 4, .max_us = 4096 * G_TIME_SPAN_SECOND };
/* After the room gets a new server, a member that has not reconnected within this time is
 * reported as having left. */
#define RECONNECT_TIMEOUT_MS 5000
#define MAX_WAITING 64

/* A connection to the room's server. */
typedef struct
{
  InfChatSession *session;
  InfChatWire *wire;
  InfChatTransport transport;
  InfPeerId server;
  InfChatRoster *roster; /* the room's members, as received on this connection */
  gint64 began_us;
  gboolean has_responded; /* ENTER was sent */
  gboolean is_entered;
} Connection;

struct _InfChatSession
{
  GObject parent;

  InfChat *chat;                 /* the chat service; NULL once the session has ended */
  InfChatLocator *locator;       /* NULL once the session has ended */
  InfChatDescriptor *descriptor; /* NULL until the room is found */
  guint64 number;                /* random session id */
  InfChatFeed *feed;             /* NULL until the room is found */
  GHashTable *known;             /* InfPeerId → InfCertificate: already verified */
  guint absence_timer;

  Connection *connection; /* to the room's server; NULL while searching for the room */
  gboolean has_entered;
  gboolean is_lost; /* the "lost" event was emitted */
  gboolean is_muted;
  guint64 last_muting; /* the number of the latest message that muted or unmuted this node */
  InfPeerId last_server;
  guint n_failures; /* consecutive failed attempts to enter */
  guint timer;      /* times out the connection */

  InfChatPair *pair;   /* the MPI program that connects to the server, or NULL */
  Connection *upgrade; /* MPI connection that will replace @connection, or NULL */
  guint n_pairs;       /* MPI connections tried with the current server */
  guint pair_timer;

  GPtrArray *outbox;  /* of InfChatMessage: sent, but not accepted by the room yet */
  guint64 last_entry; /* the highest entry number from the current server */
};

G_DEFINE_FINAL_TYPE (InfChatSession, inf_chat_session, G_TYPE_OBJECT)

enum
{
  SIGNAL_EVENT,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static void connect_to (InfChatSession *self, const InfPeerId *server, gboolean resumes);
static void handle_disconnect (InfChatSession *self);
static void start_pair_later (InfChatSession *self);

static void
connection_free (Connection *connection)
{
  inf_chat_wire_close (connection->wire);
  inf_chat_roster_free (connection->roster);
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
emit (gpointer self, GVariant *event)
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
  guint *timers[] = { &self->timer, &self->pair_timer, &self->absence_timer };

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
  g_clear_pointer (&self->locator, inf_chat_locator_free);
  inf_chat_direct_remove_listener (inf_chat_get_direct (self->chat), self);
  g_signal_handlers_disconnect_by_data (inf_chat_get_sync (self->chat), self);
  g_signal_handlers_disconnect_by_data (inf_chat_get_author (self->chat), self);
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

  g_clear_pointer (&self->descriptor, inf_record_unref);
  g_clear_pointer (&self->feed, inf_chat_feed_free);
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
  signals[SIGNAL_EVENT] = g_signal_new ("event", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0,
                                        NULL, NULL, NULL, G_TYPE_NONE, 1, G_TYPE_VARIANT);
}

static void
inf_chat_session_init (InfChatSession *self)
{
  randombytes_buf (&self->number, sizeof self->number);
  self->outbox = inf_record_list_new ();
  self->known
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, inf_record_unref);
}

static void
send_message (Connection *connection, const InfChatMessage *message)
{
  send_frame (connection, &(InfChatFrame){ INF_CHAT_SEND, .message = message->bytes });
}

static gboolean
handle_challenge (Connection *connection, const InfChatFrame *frame)
{
  InfChatSession *self = connection->session;
  InfCertificate *own = inf_membership_get_certificate (inf_chat_get_membership (self->chat));
  InfChatResponse response = {
    .server = connection->server,
    .session = self->number,
    .after = self->last_entry,
  };

  /* The room may just have merged with another one, so search for it again. */
  if (!g_bytes_equal (frame->descriptor, self->descriptor->bytes))
    return FALSE;
  memcpy (response.room, self->descriptor->id, sizeof response.room);
  memcpy (response.nonce, frame->nonce, sizeof response.nonce);
  g_autoptr (GBytes) signed_response = inf_signed_encode (
      &inf_chat_response_type, &response, inf_chat_get_context (self->chat)->keypair);
  connection->has_responded = TRUE;
  g_autoptr (GBytes) profile = inf_chat_author_sign_profile (inf_chat_get_author (self->chat));
  send_frame (connection, &(InfChatFrame){ INF_CHAT_ENTER, .certificate = own->bytes,
                                           .profile = profile, .response = signed_response });
  return TRUE;
}

/* Reports that members have left if they have not reconnected since the room got a new server.
 * This runs after a delay, because guests reconnect one at a time. */
static gboolean
on_absence_over (gpointer user_data)
{
  InfChatSession *self = user_data;
  g_autoptr (GPtrArray) shown = inf_chat_roster_list (inf_chat_feed_get_members (self->feed));

  self->absence_timer = 0;
  for (guint i = 0; self->connection && self->connection->is_entered && i < shown->len; i++)
    {
      const InfPeerId id = ((InfChatMember *)shown->pdata[i])->id;
      if (!inf_chat_roster_get (self->connection->roster, &id))
        inf_chat_feed_remove_member (self->feed, &id);
    }
  return G_SOURCE_REMOVE;
}

static void
handle_welcome (Connection *connection, gboolean may_write)
{
  InfChatSession *self = connection->session;
  g_autoptr (GPtrArray) members = inf_chat_roster_list (connection->roster);
  gboolean is_back = self->has_entered && !self->is_lost;
  gboolean is_other_server = !inf_peer_id_equal (&self->last_server, &connection->server);

  if (is_other_server)
    self->n_pairs = 0;
  if (connection == self->upgrade)
    {
      g_clear_pointer (&self->connection, connection_free);
      self->connection = g_steal_pointer (&self->upgrade);
    }
  else
    start_pair_later (self);
  if (!self->has_entered)
    inf_chat_feed_start (self->feed);
  connection->is_entered = self->has_entered = TRUE;
  self->is_lost = FALSE;
  self->is_muted = !may_write;
  self->n_failures = 0;
  self->last_server = connection->server;
  g_clear_handle_id (&self->timer, g_source_remove);
  if (is_back)
    emit (self, inf_chat_event_new ((InfChatEventView){
                    INF_CHAT_EVENT_TRANSPORT,
                    .transport = inf_chat_transport_names[connection->transport] }));
  else
    {
      g_autoptr (InfPeerInfo) server = look_up (self, &self->last_server);
      g_autofree char *warning = inf_chat_describe_split (self->chat, self->descriptor);

      inf_chat_merge_with (self->chat, &self->last_server);
      inf_chat_sync_report_delivered (inf_chat_get_sync (self->chat), self->descriptor);
      emit (self,
            inf_chat_event_new ((InfChatEventView){
                INF_CHAT_EVENT_ENTERED,
                .text = warning,
                .room = self->descriptor->name,
                .server = server ? server->name : NULL,
                .transport = inf_chat_transport_names[connection->transport],
                .is_moderator = inf_peer_id_equal (&self->descriptor->moderator_id, own_id (self)),
                .is_muted = self->is_muted,
            }));
    }
  for (guint i = 0; i < members->len; i++)
    inf_chat_feed_add_member (self->feed, members->pdata[i]);
  if (!self->absence_timer)
    self->absence_timer = g_timeout_add (RECONNECT_TIMEOUT_MS, on_absence_over, self);
  for (guint i = 0; i < self->outbox->len; i++)
    send_message (connection, self->outbox->pdata[i]);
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

/* Applies the effects on this node of a verified @message that the room has accepted. */
static void
apply_message (InfChatSession *self, const InfChatMessage *message)
{
  if ((message->verb == INF_CHAT_MUTED || message->verb == INF_CHAT_UNMUTED)
      && inf_peer_id_equal (&message->subject, own_id (self))
      && message->number > self->last_muting)
    {
      self->is_muted = message->verb == INF_CHAT_MUTED;
      self->last_muting = message->number;
    }
  if (!inf_peer_id_equal (&message->author_id, own_id (self)))
    return;
  inf_record_unref (steal_waiting (self, message->number));
  inf_chat_author_skip_past (inf_chat_get_author (self->chat), message->number);
}

static gboolean
handle_entry (Connection *connection, GBytes *frame, GError **error)
{
  InfChatSession *self = connection->session;
  g_autoptr (InfChatEntry) entry = inf_chat_entry_parse (frame, error);

  if (!entry || !inf_chat_entry_check_time (entry, g_get_real_time (), error))
    return FALSE;
  gboolean is_own = inf_peer_id_equal (&entry->message->author_id, own_id (self));
  gboolean is_remote = !inf_peer_id_equal (&connection->server, own_id (self));
  self->last_entry = MAX (self->last_entry, entry->number);
  if (!is_own && inf_chat_feed_has_message (self->feed, entry->message))
    return TRUE;
  if (!inf_chat_entry_verify (entry, self->descriptor, get_grid (self), self->known, error))
    return FALSE;
  apply_message (self, entry->message);
  inf_chat_feed_add_entry (self->feed, entry);
  if (is_remote)
    inf_chat_store_add (inf_chat_get_store (self->chat), entry, !is_own);
  if (!is_own || !connection->is_entered)
    return TRUE;
  /* The server forwards a message before it is on disk, so that does not prove delivery. If saving
   * it fails, the server retries by pulling it from this node. */
  InfChatSync *sync = inf_chat_get_sync (self->chat);
  if (is_remote)
    inf_chat_sync_notify_peer (sync, self->descriptor, &connection->server);
  inf_chat_sync_report_delivered (sync, self->descriptor);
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
        inf_chat_feed_remove_member (self->feed, id);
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
  g_autofree char *display_name
      = inf_chat_profile_read_display_name (frame->profile, &certificate->terms.subject);
  inf_chat_roster_put (connection->roster, id,
                       inf_node_name_get (inf_chat_get_membership (self->chat), certificate),
                       display_name, frame->time_unix_us);
  if (connection->is_entered)
    inf_chat_feed_add_member (self->feed, inf_chat_roster_get (connection->roster, id));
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
  g_autoptr (InfChatMessage) message = steal_waiting (self, frame->number);

  if (message)
    emit (self, inf_chat_event_new ((InfChatEventView){
                    INF_CHAT_EVENT_REFUSED, .text = message->text, .reason = frame->reason }));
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
      || (self->connection->transport == INF_CHAT_BY_MPI && self->outbox->len > 0))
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
  InfPeerId server = connection ? connection->server : (InfPeerId){ 0 };

  g_clear_handle_id (&self->timer, g_source_remove);
  g_clear_pointer (&connection, connection_free);
  drop_pair (self);
  if (was_by_mpi)
    {
      connect_to (self, &server, TRUE);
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
      inf_chat_locator_set_lost (
          self->locator, &self->last_server,
          inf_chat_roster_count_before (inf_chat_feed_get_members (self->feed), own_id (self),
                                        &self->last_server),
          self->is_muted);
      emit (self, inf_chat_event_new ((InfChatEventView){
                      INF_CHAT_EVENT_LOST,
                      .text = "lost the connection to the room's server; reconnecting" }));
    }
  inf_chat_locator_start (self->locator, !has_entered);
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
      return handle_challenge (connection, body);
    case INF_CHAT_PRESENCE:
      return handle_presence (connection, body, error);
    case INF_CHAT_WELCOME:
      if (!connection->is_entered)
        handle_welcome (connection, body->may_write);
      return TRUE;
    case INF_CHAT_TYPING:
      handle_typing (connection, &body->member);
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
connection_new (InfChatSession *self, int fd, InfChatTransport transport, const InfPeerId *server)
{
  Connection *connection = g_new0 (Connection, 1);

  connection->session = self;
  connection->began_us = g_get_monotonic_time ();
  connection->transport = transport;
  connection->server = *server;
  connection->roster = inf_chat_roster_new ();
  connection->wire = inf_chat_wire_new (fd, on_frame, connection);
  return connection;
}

static void
connect_to (InfChatSession *self, const InfPeerId *server, gboolean resumes)
{
  g_autoptr (GBytes) header = g_bytes_new (self->descriptor->id, sizeof self->descriptor->id);
  int fds[2];

  if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0)
    {
      end_with_reason (self, "cannot enter the room: this node has too many open connections");
      return;
    }
  const InfSplice splice = { fds[1], fds[1] };
  self->connection = connection_new (self, fds[0], INF_CHAT_BY_LINK, server);
  if (!resumes)
    self->last_entry = 0;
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
      self->upgrade = connection_new (self, fd, INF_CHAT_BY_MPI, &self->connection->server);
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
  self->pair = inf_chat_pair_new (inf_chat_get_pairs (self->chat), &self->connection->server,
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

typedef struct
{
  InfChatSession *session;
  InfPeerId server;
} FirstConnection;

static void
on_history_loaded (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree FirstConnection *first = user_data;
  g_autoptr (InfChatSession) self = first->session;
  g_autoptr (GPtrArray) history = inf_chat_store_read_finish (result, NULL);

  if (!self->chat)
    return;
  for (guint i = 0; history && i < history->len; i++)
    {
      apply_message (self, ((InfChatEntry *)history->pdata[i])->message);
      inf_chat_feed_add_entry (self->feed, history->pdata[i]);
    }
  connect_to (self, &first->server, FALSE);
}

static void
on_located (const InfChatListing *listing, const char *failure, gpointer user_data)
{
  InfChatSession *self = user_data;

  if (!listing)
    {
      end_with_reason (self, failure);
      return;
    }
  /* The descriptor changes when the room merges with another one of the same name. */
  inf_record_unref (self->descriptor);
  self->descriptor = inf_record_ref (listing->descriptor);
  inf_chat_remember_room (self->chat, self->descriptor);
  if (self->feed)
    connect_to (self, &listing->server, FALSE);
  else
    {
      const FirstConnection first = { g_object_ref (self), listing->server };

      /* The local history can have messages that the server lacks. */
      self->feed = inf_chat_feed_new (self->chat, self->descriptor, emit, self);
      inf_chat_store_load_async (inf_chat_get_store (self->chat), self->descriptor,
                                 INF_CHAT_RECENT_ENTRIES, on_history_loaded,
                                 g_memdup2 (&first, sizeof first));
    }
}

static gboolean
is_in_room (InfChatSession *self, const guint8 *room_id)
{
  return self->descriptor
         && memcmp (self->descriptor->id, room_id, sizeof self->descriptor->id) == 0;
}

static gboolean
on_direct_event (InfChatDirectEvent event, const InfChatMail *mail, const char *detail,
                 gpointer user_data)
{
  g_autoptr (InfChatSession) self = g_object_ref (user_data);

  if (event == INF_CHAT_DIRECT_STOPPED)
    end_with_reason (self, "this node is no longer connected to its grid");
  if (!mail || !self->has_entered
      || (event != INF_CHAT_DIRECT_UNCLAIMED && !is_in_room (self, mail->message->room)))
    return FALSE;
  if (event == INF_CHAT_DIRECT_DELIVERED)
    inf_chat_feed_mark_delivered (self->feed, mail->message->number, detail);
  else if (event == INF_CHAT_DIRECT_REFUSED)
    emit (self, inf_chat_event_new ((InfChatEventView){
                    INF_CHAT_EVENT_REFUSED, .text = mail->message->text, .reason = detail }));
  else
    inf_chat_feed_add_mail (self->feed, mail);
  return TRUE;
}

static void
on_merged (InfChatSession *self, InfChatDescriptor *room, GPtrArray *entries)
{
  if (!is_in_room (self, room->id))
    return;
  for (guint i = 0; i < entries->len; i++)
    apply_message (self, ((InfChatEntry *)entries->pdata[i])->message);
  inf_chat_feed_add_merged (self->feed, entries);
}

static void
on_delivered (InfChatSession *self, InfChatDescriptor *room, GArray *numbers)
{
  for (guint i = 0; is_in_room (self, room->id) && i < numbers->len; i++)
    inf_chat_feed_mark_delivered (self->feed, g_array_index (numbers, guint64, i), NULL);
}

static void
on_renamed (InfChatSession *self, InfChatAuthor *author)
{
  g_autoptr (GBytes) profile = inf_chat_author_sign_profile (author);
  Connection *connections[] = { self->connection, self->upgrade };

  for (guint i = 0; i < G_N_ELEMENTS (connections); i++)
    if (connections[i] && connections[i]->has_responded)
      send_frame (connections[i], &(InfChatFrame){ INF_CHAT_PROFILE, .profile = profile });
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
  self->locator = inf_chat_locator_new (chat, room, on_located, self);
  inf_chat_direct_add_listener (inf_chat_get_direct (chat), on_direct_event, self);
  g_signal_connect_swapped (inf_chat_get_sync (chat), "merged", G_CALLBACK (on_merged), self);
  g_signal_connect_swapped (inf_chat_get_sync (chat), "delivered", G_CALLBACK (on_delivered), self);
  g_signal_connect_swapped (inf_chat_get_author (chat), "renamed", G_CALLBACK (on_renamed), self);
  inf_chat_locator_start (self->locator, FALSE);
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
  g_autofree char *name = NULL;
  InfPeerId subject;

  if (!session->chat || !session->has_entered)
    return inf_error_set (error, INF_ERROR_CANCELLED, "you are not in a room");
  if (session->outbox->len >= MAX_WAITING)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "too many messages are waiting for the room's server; wait a moment");
  if (verb != INF_CHAT_MESSAGE
      && !(name = inf_chat_feed_find_node (session->feed, target, &subject, error)))
    return FALSE;
  g_autoptr (InfChatMessage) message
      = inf_chat_author_sign (inf_chat_get_author (session->chat), session->descriptor->id, verb,
                              name ? &subject : NULL, text, error);
  if (!message)
    return FALSE;
  if (verb == INF_CHAT_DIRECT_MESSAGE)
    {
      if (inf_peer_id_equal (&subject, own_id (session)))
        return inf_error_set (error, INF_ERROR_INVALID,
                              "cannot send a direct message to this node itself");
      g_autoptr (InfChatMail) mail
          = inf_chat_direct_send (inf_chat_get_direct (session->chat), message, name, error);
      if (mail)
        inf_chat_feed_add_mail (session->feed, mail);
      return mail != NULL;
    }
  g_ptr_array_add (session->outbox, inf_record_ref (message));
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
