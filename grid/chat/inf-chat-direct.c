#include "grid/chat/inf-chat-direct.h"

#include "common/inf-error.h"
#include "discovery/rpc/inf-rpc.h"
#include "grid/chat/inf-chat-frame.h"
#include "grid/chat/inf-chat-rate-limit.h"
#include "grid/chat/inf-chat-wire.h"

#include <string.h>

/* Like a guest and a room, two nodes use their link at first and then an MPI pair. The node with
 * the lower id starts the pair.
 *
 *   link ─── both have sent a message ───▶ pair starts ───▶ MPI ─── pair ends or times out ──┐
 *    ▲───────────────────────────────────────────────────────────────────────────────────────┘
 *
 * Only one message is in flight at a time, so switching transports preserves the order. That
 * message is resent on the link if the pair fails, and the receiver drops the duplicate. */

#define WIRE_TIMEOUT_MS 3000
#define IDLE_S 300
#define MAX_WAITING 64
/* A message over the recipient's rate limit is retried. The largest has to wait 4 s. */
#define RETRY_MS 200
#define MAX_RETRIES 50

static const InfRpcMethod direct_method = { "chat.direct", &inf_chat_frame_types[INF_CHAT_SEND],
                                            &inf_chat_frame_types[INF_CHAT_DIRECT_REPLY], 10000 };

/* The all-zero room id. An MPI connection uses it to carry direct messages instead of a room's
 * messages. */
static const guint8 no_room[INF_CHAT_ROOM_ID_SIZE_BYTES];

struct _InfChatDirect
{
  InfJobContext *context;
  InfChatPairs *pairs;       /* not owned */
  GArray *listeners;         /* of Listener */
  GHashTable *conversations; /* InfPeerId → Conversation */
};

typedef struct
{
  InfChatDirectFunc func;
  gpointer user_data;
} Listener;

typedef struct
{
  InfChatDirect *direct; /* the service; NULL once the conversation has ended */
  InfPeerId peer;
  InfChatRateLimit rate_limit; /* limits the peer's messages */
  guint64 last_received;       /* the number of the peer's latest message */
  GQueue waiting;              /* of InfChatMessage */
  gboolean is_sending;         /* the first of those is in flight */
  gboolean has_sent;           /* the peer accepted a message since MPI was last used */
  gboolean has_received;       /* this node accepted a message since MPI was last used */
  InfChatPair *pair;           /* the MPI program; set only on the node that started it */
  InfChatWire *wire;           /* the MPI connection; NULL while messages use the link */
  guint reply_timer;           /* timeout for the reply to a message sent over MPI */
  guint retry_timer;
  guint n_retries;
  guint idle_timer;
} Conversation;

static void send_first (Conversation *self);

static const InfPeerId *
own_id (InfChatDirect *direct)
{
  return inf_keypair_get_peer_id (direct->context->keypair);
}

static gboolean
retry_send (gpointer conversation)
{
  Conversation *self = conversation;

  self->retry_timer = 0;
  send_first (self);
  return G_SOURCE_REMOVE;
}

/* Returns whether a listener has shown @message. */
static gboolean
notify_listeners (InfChatDirect *direct, InfChatDirectEvent event, const InfChatMessage *message,
                  const char *detail)
{
  gboolean is_shown = FALSE;

  for (guint i = 0; i < direct->listeners->len && !(is_shown && event == INF_CHAT_DIRECT_UNCLAIMED);
       i++)
    {
      const Listener listener = g_array_index (direct->listeners, Listener, i);

      is_shown |= listener.func (event, message, detail, listener.user_data);
    }
  return is_shown;
}

static void
fall_back_to_link (gpointer conversation)
{
  Conversation *self = conversation;

  /* If the MPI connection was established, reset the flags so that further messages start a new
   * one. Otherwise leave them set, so that a connection that failed to start is not retried. */
  if (self->wire)
    {
      self->has_sent = FALSE;
      self->has_received = FALSE;
    }
  g_clear_pointer (&self->wire, inf_chat_wire_close);
  g_clear_pointer (&self->pair, inf_chat_pair_free);
  if (!self->reply_timer)
    return;
  g_clear_handle_id (&self->reply_timer, g_source_remove);
  self->is_sending = FALSE;
  send_first (self);
}

static void
conversation_end (gpointer conversation)
{
  Conversation *self = conversation;

  self->direct = NULL;
  g_clear_handle_id (&self->retry_timer, g_source_remove);
  g_clear_handle_id (&self->idle_timer, g_source_remove);
  g_queue_clear_full (&self->waiting, inf_record_unref);
  fall_back_to_link (self);
  g_rc_box_release (self);
}

static void
on_idle_timeout (gpointer conversation)
{
  Conversation *self = conversation;

  self->idle_timer = 0;
  g_hash_table_remove (self->direct->conversations, &self->peer);
}

/* Finds or creates the conversation with @peer and restarts its idle timer. */
static Conversation *
use_conversation (InfChatDirect *direct, const InfPeerId *peer)
{
  Conversation *self = g_hash_table_lookup (direct->conversations, peer);

  if (!self)
    {
      self = g_rc_box_new0 (Conversation);
      self->direct = direct;
      self->peer = *peer;
      g_hash_table_insert (direct->conversations, &self->peer, self);
    }
  g_clear_handle_id (&self->idle_timer, g_source_remove);
  self->idle_timer = g_timeout_add_once (IDLE_S * 1000, on_idle_timeout, self);
  return self;
}

static InfChatFrame *receive_message (InfChatDirect *direct, const InfPeerId *peer, GBytes *bytes);

/* Handles the reply to the message in flight. */
static void
handle_reply (Conversation *self, InfChatTransport transport, const InfChatFrame *reply)
{
  self->is_sending = FALSE;
  g_clear_handle_id (&self->reply_timer, g_source_remove);
  if (reply->should_retry && self->n_retries++ < MAX_RETRIES)
    {
      self->retry_timer = g_timeout_add (RETRY_MS, retry_send, self);
      return;
    }
  g_autoptr (InfChatMessage) message = g_queue_pop_head (&self->waiting);
  if (*reply->reason)
    notify_listeners (self->direct, INF_CHAT_DIRECT_REFUSED, message, reply->reason);
  else
    notify_listeners (self->direct, INF_CHAT_DIRECT_DELIVERED, message,
                      inf_chat_transport_names[transport]);
  self->n_retries = 0;
  send_first (self);
}

static void
on_frame (InfChatWire *wire, GBytes *bytes, gpointer user_data)
{
  Conversation *self = user_data;
  g_autoptr (InfChatFrame) frame = bytes ? inf_chat_frame_decode (bytes, NULL) : NULL;

  if (frame && frame->kind == INF_CHAT_SEND)
    {
      g_autoptr (InfChatFrame) reply = receive_message (self->direct, &self->peer, frame->message);
      g_autoptr (GBytes) encoded = inf_message_encode (direct_method.reply, reply);

      inf_chat_wire_send (wire, encoded);
    }
  else if (frame && frame->kind == INF_CHAT_DIRECT_REPLY && self->reply_timer)
    handle_reply (self, INF_CHAT_BY_MPI, frame);
  else
    fall_back_to_link (self);
}

static void
on_pair (int fd, gpointer user_data)
{
  Conversation *self = user_data;

  if (fd >= 0)
    self->wire = inf_chat_wire_new (fd, on_frame, self);
  else
    fall_back_to_link (self);
}

static gboolean
starts_pair (const Conversation *self)
{
  return inf_peer_id_compare (own_id (self->direct), &self->peer) < 0;
}

/* Sets @flag (has_sent or has_received), and starts an MPI connection to the peer once both
 * flags are set. Requiring both stops a peer from getting a sandbox on this node just by sending
 * unsolicited messages. */
static void
mark_direction (Conversation *self, gboolean *flag)
{
  g_autoptr (GError) error = NULL;

  if (*flag || self->direct->listeners->len == 0)
    return;
  *flag = TRUE;
  if (self->has_sent && self->has_received && starts_pair (self))
    self->pair
        = inf_chat_pair_new (self->direct->pairs, &self->peer, no_room, on_pair, self, &error);
  if (error)
    g_debug ("chat: not using MPI: %s", error->message);
}

/**
 * inf_chat_direct_admit:
 * @room: the room id in the request for an MPI connection
 * @peer: the node that requested the connection
 * @fd: the connection's stream, which this function owns if it returns %TRUE; -1 to only check
 *   whether the connection is allowed
 *
 * Accepts an MPI connection that @peer opens to carry direct messages. Such a request has a special
 * room id, and is valid only after both nodes have sent a message.
 *
 * Returns: whether the connection is accepted
 */
gboolean
inf_chat_direct_admit (InfChatDirect *direct, const guint8 *room, const InfPeerId *peer, int fd)
{
  Conversation *self = g_hash_table_lookup (direct->conversations, peer);

  /* The peer's request for an MPI connection can arrive before the peer's reply to this node's
   * first message, so a message in flight counts as sent. */
  if (memcmp (room, no_room, sizeof no_room) != 0 || !self || starts_pair (self)
      || !self->has_received || !(self->has_sent || self->is_sending))
    return FALSE;
  if (fd >= 0)
    {
      fall_back_to_link (self);
      on_pair (fd, self);
    }
  return TRUE;
}

static InfChatFrame *
reply_new (const char *reason, gboolean should_retry)
{
  return inf_record_copy (direct_method.reply,
                          &(InfChatFrame){ .reason = reason, .should_retry = should_retry });
}

/* Checks a direct message from @peer and passes it to the listeners.
 *
 * Returns: (transfer full): the reply */
static InfChatFrame *
receive_message (InfChatDirect *direct, const InfPeerId *peer, GBytes *bytes)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfChatMessage) message = inf_chat_message_parse (bytes, &error);

  if (!message)
    return reply_new (error->message, FALSE);
  if (message->verb != INF_CHAT_DIRECT_MESSAGE || !inf_peer_id_equal (&message->author_id, peer)
      || !inf_peer_id_equal (&message->subject, own_id (direct)))
    return reply_new ("the direct message has the wrong type, sender or recipient", FALSE);
  Conversation *self = use_conversation (direct, peer);
  if (message->number == self->last_received)
    return reply_new (NULL, FALSE);
  if (!inf_chat_rate_limit_take (&self->rate_limit, strlen (message->text),
                                 g_get_monotonic_time ()))
    return reply_new ("too many messages; wait a moment", TRUE);
  if (!inf_chat_message_verify (message, &error))
    return reply_new (error->message, FALSE);
  if (!notify_listeners (direct, INF_CHAT_DIRECT_RECEIVED, message, NULL)
      && !notify_listeners (direct, INF_CHAT_DIRECT_UNCLAIMED, message, NULL))
    return reply_new ("the recipient is not in any chat room", FALSE);
  self->last_received = message->number;
  mark_direction (self, &self->has_received);
  return reply_new (NULL, FALSE);
}

static void
on_direct_message (InfRpcCall *call, gpointer request, gpointer user_data)
{
  g_autoptr (InfChatFrame) reply
      = receive_message (user_data, inf_rpc_get_peer_id (call), ((InfChatFrame *)request)->message);

  inf_rpc_return (call, reply);
}

static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Conversation *self = user_data;
  g_autoptr (InfChatFrame) reply = NULL;

  if (!inf_rpc_call_finish (result, &reply, NULL))
    reply = reply_new ("the recipient did not confirm the message, and may be offline", FALSE);
  if (self->direct)
    {
      if (!*reply->reason)
        mark_direction (self, &self->has_sent);
      handle_reply (self, INF_CHAT_BY_LINK, reply);
    }
  g_rc_box_release (self);
}

/* Sends the oldest message that waits for the peer, unless one is in flight. */
static void
send_first (Conversation *self)
{
  const InfChatMessage *message = g_queue_peek_head (&self->waiting);

  if (!message || self->is_sending || self->retry_timer)
    return;
  self->is_sending = TRUE;
  use_conversation (self->direct, &self->peer);
  InfJobContext *context = self->direct->context;
  const InfChatFrame request = { INF_CHAT_SEND, .message = message->bytes };
  if (self->wire)
    {
      g_autoptr (GBytes) frame = inf_chat_frame_encode (&request);

      inf_chat_wire_send (self->wire, frame);
      self->reply_timer = g_timeout_add_once (WIRE_TIMEOUT_MS, fall_back_to_link, self);
      return;
    }
  inf_rpc_call_async (context->links, &self->peer, &direct_method, &request, NULL, on_reply,
                      g_rc_box_acquire (self));
}

/**
 * inf_chat_direct_send:
 * @message: an %INF_CHAT_DIRECT_MESSAGE
 * @error: #INF_ERROR_UNREACHABLE if the recipient is offline, #INF_ERROR_INVALID,
 *   #INF_ERROR_UNSUPPORTED, #INF_ERROR_REFUSED
 *
 * Queues @message for its recipient, the node in its `subject` field. The listeners learn the
 * outcome later.
 */
gboolean
inf_chat_direct_send (InfChatDirect *direct, InfChatMessage *message, GError **error)
{
  g_autoptr (InfPeerInfo) peer = inf_gossip_lookup (direct->context->gossip, &message->subject);

  if (peer && peer->is_self)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "cannot send a direct message to this node itself");
  if (!peer || (peer->state != INF_PEER_ALIVE && peer->state != INF_PEER_SUSPECT))
    return inf_error_set (error, INF_ERROR_UNREACHABLE,
                          "cannot send the direct message: %s is offline",
                          peer ? peer->name : "the recipient");
  if (inf_protocols_compare (&peer->protocols, INF_PROTOCOL_CHAT) != 0)
    return inf_error_set (error, INF_ERROR_UNSUPPORTED,
                          "%s runs an incompatible release of Infinity", peer->name);
  Conversation *self = use_conversation (direct, &peer->id);
  if (self->waiting.length >= MAX_WAITING)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "too many messages are waiting for %s; wait a moment", peer->name);
  g_queue_push_tail (&self->waiting, inf_record_ref (message));
  send_first (self);
  return TRUE;
}

/* Starts accepting direct messages from grid members. */
InfChatDirect *
inf_chat_direct_new (InfJobContext *context, InfChatPairs *pairs)
{
  InfChatDirect *direct = g_new (InfChatDirect, 1);

  direct->pairs = pairs;
  direct->context = inf_job_context_ref (context);
  direct->listeners = g_array_new (FALSE, FALSE, sizeof (Listener));
  direct->conversations
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, conversation_end);
  inf_rpc_add_handler (context->links, &direct_method, on_direct_message, direct, NULL);
  return direct;
}

/**
 * inf_chat_direct_free:
 *
 * Notifies each listener and frees @direct. The node's links must already be stopped.
 */
void
inf_chat_direct_free (InfChatDirect *direct)
{
  while (direct->listeners->len > 0)
    {
      const Listener listener = g_array_index (direct->listeners, Listener, 0);

      g_array_remove_index (direct->listeners, 0);
      listener.func (INF_CHAT_DIRECT_STOPPED, NULL, NULL, listener.user_data);
    }
  g_hash_table_unref (direct->conversations);
  g_array_unref (direct->listeners);
  inf_job_context_unref (direct->context);
  g_free (direct);
}

void
inf_chat_direct_add_listener (InfChatDirect *direct, InfChatDirectFunc func, gpointer user_data)
{
  const Listener listener = { func, user_data };

  g_array_append_val (direct->listeners, listener);
}

static void
suspend_conversation (gpointer peer, gpointer conversation, gpointer user_data)
{
  Conversation *self = conversation;

  self->has_sent = FALSE;
  self->has_received = FALSE;
  fall_back_to_link (self);
}

/* Removes the listener with @user_data. Removing the last listener closes all MPI connections
 * for direct messages; queued messages are then sent over the regular link. */
void
inf_chat_direct_remove_listener (InfChatDirect *direct, gpointer user_data)
{
  for (guint i = direct->listeners->len; i-- > 0;)
    if (g_array_index (direct->listeners, Listener, i).user_data == user_data)
      g_array_remove_index (direct->listeners, i);
  if (direct->listeners->len == 0)
    g_hash_table_foreach (direct->conversations, suspend_conversation, NULL);
}
