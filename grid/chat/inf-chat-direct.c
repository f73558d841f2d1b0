#include "grid/chat/inf-chat-direct.h"

#include "common/inf-error.h"
#include "discovery/rpc/inf-rpc.h"
#include "grid/chat/inf-chat-frame.h"
#include "grid/chat/inf-chat-rate-limit.h"
#include "grid/chat/inf-chat-pair.h"
#include "grid/chat/inf-chat-wire.h"

#include <string.h>

/* Like a guest and a room, two nodes use their link at first and then an MPI pair. The node with
 * the lower id starts the pair.
 *
 *   link ─── both have sent a message ───▶ pair starts ───▶ MPI ─── pair ends or times out ──┐
 *    ▲───────────────────────────────────────────────────────────────────────────────────────┘
 *
 * Only one message is in flight at a time, so switching transports preserves the order. That
 * message is resent after a switch, and the receiver drops duplicates by message number. */

#define WIRE_TIMEOUT_MS 3000
#define IDLE_S 300
#define MAX_WAITING 64
/* A message is resent if the peer rejects it for exceeding the rate limit. The total time of all
 * retries is longer than the rate limit can delay even the largest message. */
#define RETRY_MS 200
#define MAX_TRIES 50

static const InfRpcMethod direct_method
    = { "chat.direct", &inf_chat_frame_types[INF_CHAT_SEND],
        &inf_chat_frame_types[INF_CHAT_DIRECT_REPLY], .timeout_ms = 10000 };

/* The all-zero room id. An MPI connection uses it to carry direct messages instead of a room's
 * messages. */
static const guint8 no_room[INF_CHAT_ROOM_ID_SIZE_BYTES];

struct _InfChatDirect
{
  InfJobContext *context;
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
  InfChatRateLimit rate_limit;   /* limits the peer's messages */
  guint64 received[MAX_WAITING]; /* ring of recent message numbers, to drop duplicates */
  guint n_received;
  GQueue waiting;        /* of GTask, one per message to send; the head is in flight */
  gboolean has_sent;     /* the peer accepted a message since MPI was last used */
  gboolean has_received; /* this node accepted a message since MPI was last used */
  InfChatPair *pair;     /* the MPI program; set only on the node that started it */
  InfChatWire *wire;     /* the MPI connection; NULL while messages use the link */
  guint reply_timer;     /* timeout for the reply to a message sent over MPI */
  guint retry_timer;     /* resends a message that hit the peer's rate limit */
  guint n_tries;         /* times that the first queued message was rate limited */
  guint idle_timer;
} Conversation;

static void send_first (Conversation *self);

static const InfPeerId *
own_id (InfChatDirect *direct)
{
  return inf_keypair_get_peer_id (direct->context->keypair);
}

static void
retry_send (gpointer conversation)
{
  Conversation *self = conversation;

  self->retry_timer = 0;
  send_first (self);
}

/* Completes the task at the head of the queue, with @error if set, and sends the next message. */
static void
return_first (Conversation *self, InfChatTransport transport, const GError *error)
{
  g_clear_handle_id (&self->reply_timer, g_source_remove);
  g_autoptr (GTask) task = g_queue_pop_head (&self->waiting);
  self->n_tries = 0;
  send_first (self);
  if (error)
    g_task_return_error (task, g_error_copy (error));
  else
    g_task_return_int (task, transport);
}

static void
fail_waiting (Conversation *self, const GError *error)
{
  GQueue waiting = self->waiting;

  g_queue_init (&self->waiting);
  for (GList *link = waiting.head; link; link = link->next)
    g_task_return_error (link->data, g_error_copy (error));
  g_queue_clear_full (&waiting, g_object_unref);
}

static void
fall_back_to_link (gpointer conversation)
{
  Conversation *self = conversation;

  /* If the MPI connection was established, reset the flags so that further messages start a new
   * one. Otherwise leave them set, so that a connection that failed to start is not retried. */
  if (self->wire)
    self->has_sent = self->has_received = FALSE;
  g_clear_pointer (&self->wire, inf_chat_wire_close);
  g_clear_pointer (&self->pair, inf_chat_pair_free);
  if (!self->reply_timer)
    return;
  g_clear_handle_id (&self->reply_timer, g_source_remove);
  send_first (self);
}

static void
conversation_end (gpointer conversation)
{
  Conversation *self = conversation;
  g_autoptr (GError) error
      = g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED, "the conversation has ended");

  self->direct = NULL;
  g_clear_handle_id (&self->retry_timer, g_source_remove);
  g_clear_handle_id (&self->idle_timer, g_source_remove);
  fail_waiting (self, error);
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
  g_autoptr (GError) error = NULL;

  if (reply->is_rate_limited && ++self->n_tries < MAX_TRIES)
    {
      g_clear_handle_id (&self->reply_timer, g_source_remove);
      self->retry_timer = g_timeout_add_once (RETRY_MS, retry_send, self);
      return;
    }
  if (*reply->reason || reply->is_rate_limited)
    error = g_error_new_literal (INF_ERROR, INF_ERROR_REFUSED, reply->reason);
  return_first (self, transport, error);
}

static void
reply_on_wire (Conversation *self, GBytes *message)
{
  g_autoptr (InfChatFrame) reply = receive_message (self->direct, &self->peer, message);
  g_autoptr (GBytes) bytes = inf_message_encode (direct_method.reply, reply);

  if (self->wire) /* a listener may have closed the MPI connection */
    inf_chat_wire_send (self->wire, bytes);
}

static void
on_frame (InfChatWire *wire, GBytes *bytes, gpointer user_data)
{
  Conversation *self = user_data;
  g_autoptr (InfChatFrame) frame = bytes ? inf_chat_frame_decode (bytes, NULL) : NULL;

  if (frame && frame->kind == INF_CHAT_SEND)
    reply_on_wire (self, frame->message);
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
        = inf_chat_pair_new (self->direct->context, &self->peer, no_room, on_pair, self, &error);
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
   * first message, so a message that is still queued counts as sent. */
  if (memcmp (room, no_room, sizeof no_room) != 0 || !self || starts_pair (self)
      || !self->has_received || !(self->has_sent || self->waiting.length > 0))
    return FALSE;
  if (fd >= 0)
    {
      fall_back_to_link (self);
      on_pair (fd, self);
    }
  return TRUE;
}

static InfChatFrame *
reply_new (const char *reason)
{
  return inf_record_copy (direct_method.reply, &(InfChatFrame){ .reason = reason });
}

/* Checks a direct message from @peer and passes it to the listeners.
 *
 * Returns: (transfer full): the reply */
static InfChatFrame *
receive_message (InfChatDirect *direct, const InfPeerId *peer, GBytes *bytes)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfChatMessage) message = inf_chat_message_parse (bytes, &error);
  gboolean is_accepted = FALSE;

  if (!message)
    return reply_new (error->message);
  if (message->verb != INF_CHAT_DIRECT_MESSAGE || !inf_peer_id_equal (&message->author_id, peer)
      || !inf_peer_id_equal (&message->subject, own_id (direct)))
    return reply_new ("the direct message has the wrong type, sender or recipient");
  Conversation *self = use_conversation (direct, peer);
  for (guint i = 0; i < MIN (self->n_received, MAX_WAITING); i++)
    if (self->received[i] == message->number)
      return reply_new (NULL);
  if (!inf_chat_rate_limit_take (&self->rate_limit, strlen (message->text),
                                 g_get_monotonic_time ()))
    {
      InfChatFrame *reply = reply_new ("too many messages; wait a moment");

      reply->is_rate_limited = TRUE;
      return reply;
    }
  if (!inf_chat_message_verify (message, &error))
    return reply_new (error->message);
  for (guint i = 0; i < direct->listeners->len; i++)
    {
      const Listener listener = g_array_index (direct->listeners, Listener, i);
      is_accepted |= listener.func (message, listener.user_data);
    }
  if (!is_accepted)
    return reply_new ("the recipient is not in a room with you");
  self->received[self->n_received++ % MAX_WAITING] = message->number;
  mark_direction (self, &self->has_received);
  return reply_new (NULL);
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
  g_autoptr (GError) error = NULL;
  g_autoptr (InfChatFrame) reply = NULL;

  if (!inf_rpc_call_finish (result, &reply, &error))
    fail_waiting (self, error); /* fail all queued messages, to avoid a timeout for each */
  else if (self->direct)
    {
      if (!*reply->reason)
        mark_direction (self, &self->has_sent);
      handle_reply (self, INF_CHAT_BY_LINK, reply);
    }
  g_rc_box_release (self);
}

static void
send_first (Conversation *self)
{
  if (self->waiting.length == 0)
    return;
  InfJobContext *context = self->direct->context;
  const InfChatFrame request
      = { INF_CHAT_SEND, .message = g_task_get_task_data (g_queue_peek_head (&self->waiting)) };
  if (self->wire)
    {
      g_autoptr (GBytes) frame = inf_chat_frame_encode (&request);

      inf_chat_wire_send (self->wire, frame);
      self->reply_timer = g_timeout_add_once (WIRE_TIMEOUT_MS, fall_back_to_link, self);
      return;
    }
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (context->gossip, &self->peer);
  g_autoptr (InfEndpoint) endpoint
      = inf_endpoint_new (&self->peer, info ? (const char *const *)info->addresses : NULL);
  inf_rpc_call_async (context->links, endpoint, &direct_method, &request, NULL, on_reply,
                      g_rc_box_acquire (self));
}

/**
 * inf_chat_direct_send_async:
 * @message: an %INF_CHAT_DIRECT_MESSAGE
 *
 * Sends @message straight to its recipient, the node in its `subject` field.
 */
void
inf_chat_direct_send_async (InfChatDirect *direct, const InfChatMessage *message,
                            GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);
  Conversation *self = use_conversation (direct, &message->subject);

  if (self->waiting.length >= MAX_WAITING)
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_REFUSED,
                               "too many messages are waiting for delivery; wait a moment");
      return;
    }
  g_task_set_task_data (task, g_bytes_ref (message->bytes), (GDestroyNotify)g_bytes_unref);
  g_queue_push_tail (&self->waiting, g_steal_pointer (&task));
  if (self->waiting.length == 1)
    send_first (self);
}

/**
 * inf_chat_direct_send_finish:
 * @ret_transport: (out): the transport that delivered the message
 * @error: #INF_ERROR_REFUSED, or any error of inf_rpc_call_finish()
 */
gboolean
inf_chat_direct_send_finish (GAsyncResult *result, InfChatTransport *ret_transport, GError **error)
{
  gssize transport = g_task_propagate_int (G_TASK (result), error);

  if (transport < 0)
    return FALSE;
  *ret_transport = transport;
  return TRUE;
}

/**
 * inf_chat_direct_new:
 *
 * Starts accepting direct messages from grid members and passes them to the listeners.
 */
InfChatDirect *
inf_chat_direct_new (InfJobContext *context)
{
  InfChatDirect *direct = g_new (InfChatDirect, 1);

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
 * Calls each listener with %NULL and frees @direct. The node's links must already be stopped.
 */
void
inf_chat_direct_free (InfChatDirect *direct)
{
  while (direct->listeners->len > 0)
    {
      const Listener listener = g_array_index (direct->listeners, Listener, 0);

      g_array_remove_index (direct->listeners, 0);
      listener.func (NULL, listener.user_data);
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

  self->has_sent = self->has_received = FALSE;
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
