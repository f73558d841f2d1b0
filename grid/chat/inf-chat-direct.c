#include "grid/chat/inf-chat-direct.h"

#include "common/inf-backoff.h"
#include "common/inf-db.h"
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
 * message is resent until the receiver confirms that it is on disk, and the receiver drops
 * duplicates by message number. */

#define WIRE_TIMEOUT_MS 3000
#define IDLE_S 300
/* The longest delay must be below IDLE_S. */
static const InfBackoff retry_backoff
    = { .first_us = 200 * G_TIME_SPAN_MILLISECOND, .factor = 2, .max_us = G_TIME_SPAN_MINUTE };

static const InfRpcMethod direct_method
    = { "chat.direct", &inf_chat_frame_types[INF_CHAT_SEND],
        &inf_chat_frame_types[INF_CHAT_DIRECT_REPLY], 10000, INF_RPC_DURABLE };

/* The all-zero room id. An MPI connection uses it to carry direct messages instead of a room's
 * messages. */
static const guint8 no_room[INF_CHAT_ROOM_ID_SIZE_BYTES];

struct _InfChatDirect
{
  InfJobContext *context;
  InfChatPairs *pairs; /* not owned */
  InfChatMailbox *mailbox;
  InfChatStore *store;       /* not owned */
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
  InfChatMail *sending;        /* the message in flight, or NULL */
  gboolean has_sent;           /* the peer accepted a message since MPI was last used */
  gboolean has_received;       /* this node accepted a message since MPI was last used */
  InfChatPair *pair;           /* the MPI program; set only on the node that started it */
  InfChatWire *wire;           /* the MPI connection; NULL while messages use the link */
  guint n_wires;               /* counts the MPI connections, to tell them apart */
  gboolean is_replying;        /* a reply over MPI waits for the disk */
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

static void
retry_later (Conversation *self)
{
  g_clear_pointer (&self->sending, inf_record_unref);
  self->retry_timer = inf_backoff_add_timeout (&retry_backoff, &self->n_retries, retry_send, self);
}

/* Returns whether a listener has shown @mail. */
static gboolean
notify_listeners (InfChatDirect *direct, InfChatDirectEvent event, const InfChatMail *mail,
                  const char *detail)
{
  gboolean is_shown = FALSE;

  for (guint i = 0; i < direct->listeners->len && !(is_shown && event == INF_CHAT_DIRECT_UNCLAIMED);
       i++)
    {
      const Listener listener = g_array_index (direct->listeners, Listener, i);

      is_shown |= listener.func (event, mail, detail, listener.user_data);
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
    self->has_sent = self->has_received = FALSE;
  g_clear_pointer (&self->wire, inf_chat_wire_close);
  g_clear_pointer (&self->pair, inf_chat_pair_free);
  if (!self->reply_timer)
    return;
  g_clear_handle_id (&self->reply_timer, g_source_remove);
  g_clear_pointer (&self->sending, inf_record_unref);
  send_first (self);
}

static void
conversation_end (gpointer conversation)
{
  Conversation *self = conversation;

  self->direct = NULL;
  g_clear_handle_id (&self->retry_timer, g_source_remove);
  g_clear_handle_id (&self->idle_timer, g_source_remove);
  g_clear_pointer (&self->sending, inf_record_unref);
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
  InfChatDirect *direct = self->direct;
  g_autoptr (InfChatMail) mail = g_steal_pointer (&self->sending);

  g_clear_handle_id (&self->reply_timer, g_source_remove);
  if (reply->should_retry
      || !(*reply->reason ? inf_chat_mailbox_remove (direct->mailbox, mail)
                          : inf_chat_mailbox_complete (direct->mailbox, mail)))
    {
      retry_later (self);
      return;
    }
  if (!*reply->reason)
    notify_listeners (direct, INF_CHAT_DIRECT_DELIVERED, mail, inf_chat_transport_names[transport]);
  else if (!notify_listeners (direct, INF_CHAT_DIRECT_REFUSED, mail, reply->reason))
    g_warning ("%s has refused a direct message", mail->peer_name);
  self->n_retries = 0;
  send_first (self);
}

typedef struct
{
  Conversation *conversation;
  guint n_wires;
  GBytes *frame;
} WireReply;

static void
on_reply_saved (gboolean is_saved, gpointer user_data)
{
  g_autofree WireReply *reply = user_data;
  g_autoptr (GBytes) frame = reply->frame;
  Conversation *self = reply->conversation;

  self->is_replying = FALSE;
  if (is_saved && self->wire && self->n_wires == reply->n_wires)
    inf_chat_wire_send (self->wire, frame);
  g_rc_box_release (self);
}

static void
reply_on_wire (Conversation *self, GBytes *message)
{
  g_autoptr (InfChatFrame) frame = receive_message (self->direct, &self->peer, message);
  const WireReply reply
      = { g_rc_box_acquire (self), self->n_wires, inf_message_encode (direct_method.reply, frame) };

  self->is_replying = TRUE;
  inf_db_when_saved (on_reply_saved, g_memdup2 (&reply, sizeof reply));
}

static void
on_frame (InfChatWire *wire, GBytes *bytes, gpointer user_data)
{
  Conversation *self = user_data;
  g_autoptr (InfChatFrame) frame = bytes ? inf_chat_frame_decode (bytes, NULL) : NULL;

  if (frame && frame->kind == INF_CHAT_SEND && !self->is_replying)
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

  self->n_wires++;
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
      || !self->has_received || !(self->has_sent || self->sending))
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

/* Checks a direct message from @peer, stores it and passes it to the listeners.
 *
 * Returns: (transfer full): the reply */
static InfChatFrame *
receive_message (InfChatDirect *direct, const InfPeerId *peer, GBytes *bytes)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfChatMessage) message = inf_chat_message_parse (bytes, &error);
  g_autoptr (InfPeerInfo) sender = inf_gossip_lookup (direct->context->gossip, peer);

  if (!message)
    return reply_new (error->message, FALSE);
  if (message->verb != INF_CHAT_DIRECT_MESSAGE || !inf_peer_id_equal (&message->author_id, peer)
      || !inf_peer_id_equal (&message->subject, own_id (direct)))
    return reply_new ("the direct message has the wrong type, sender or recipient", FALSE);
  if (inf_chat_mailbox_has_received (direct->mailbox, message))
    return reply_new (NULL, FALSE);
  if (inf_chat_store_is_removed (direct->store, message->room, peer))
    return reply_new ("a moderator has removed you from the recipient's room", FALSE);
  if (!sender)
    return reply_new ("the sender is not known yet", TRUE);
  Conversation *self = use_conversation (direct, peer);
  if (!inf_chat_rate_limit_take (&self->rate_limit, strlen (message->text),
                                 g_get_monotonic_time ()))
    return reply_new ("too many messages; wait a moment", TRUE);
  if (!inf_chat_message_verify (message, &error))
    return reply_new (error->message, FALSE);
  g_autoptr (InfChatMail) mail
      = inf_chat_mailbox_add (direct->mailbox, message, FALSE, sender->name, NULL);
  if (!mail)
    return reply_new ("the recipient cannot store more messages", TRUE);
  if (notify_listeners (direct, INF_CHAT_DIRECT_RECEIVED, mail, NULL)
      || notify_listeners (direct, INF_CHAT_DIRECT_UNCLAIMED, mail, NULL))
    inf_chat_mailbox_complete (direct->mailbox, mail);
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

  if (inf_rpc_call_finish (result, &reply, NULL) && self->direct)
    {
      if (!*reply->reason)
        mark_direction (self, &self->has_sent);
      handle_reply (self, INF_CHAT_BY_LINK, reply);
    }
  else if (self->direct)
    retry_later (self);
  g_rc_box_release (self);
}

/* Sends the oldest message that waits for the peer, unless one is in flight. */
static void
send_first (Conversation *self)
{
  if (!self->direct || self->sending)
    return;
  g_clear_handle_id (&self->retry_timer, g_source_remove);
  self->sending = inf_chat_mailbox_find_next (self->direct->mailbox, &self->peer);
  if (!self->sending)
    return;
  use_conversation (self->direct, &self->peer);
  InfJobContext *context = self->direct->context;
  const InfChatFrame request = { INF_CHAT_SEND, .message = self->sending->bytes };
  if (self->wire)
    {
      g_autoptr (GBytes) frame = inf_chat_frame_encode (&request);

      inf_chat_wire_send (self->wire, frame);
      self->reply_timer = g_timeout_add_once (WIRE_TIMEOUT_MS, fall_back_to_link, self);
      return;
    }
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (context->gossip, &self->peer);
  if (!info || (info->state != INF_PEER_ALIVE && info->state != INF_PEER_SUSPECT))
    {
      retry_later (self);
      return;
    }
  inf_rpc_call_async (context->links, &self->peer, &direct_method, &request, NULL, on_reply,
                      g_rc_box_acquire (self));
}

/**
 * inf_chat_direct_send:
 * @message: an %INF_CHAT_DIRECT_MESSAGE
 * @error: as for inf_chat_mailbox_add()
 *
 * Queues @message for its recipient, the node in its `subject` field. The listeners learn the
 * outcome later.
 *
 * Returns: (transfer full) (nullable): the queued message
 */
InfChatMail *
inf_chat_direct_send (InfChatDirect *direct, const InfChatMessage *message,
                      const char *recipient_name, GError **error)
{
  InfChatMail *mail = inf_chat_mailbox_add (direct->mailbox, message, TRUE, recipient_name, error);

  if (mail)
    send_first (use_conversation (direct, &mail->peer));
  return mail;
}

InfChatMailbox *
inf_chat_direct_get_mailbox (InfChatDirect *direct)
{
  return direct->mailbox;
}

static void
on_peer_joined (InfGossip *gossip, const InfPeerId *id, gpointer user_data)
{
  InfChatDirect *direct = user_data;
  Conversation *self = g_hash_table_lookup (direct->conversations, id);

  if (!self)
    return;
  self->n_retries = 0;
  send_first (self);
}

/**
 * inf_chat_direct_new:
 * @mailbox: (transfer full)
 * @store: (transfer none): lists the removed members; must outlive the service
 *
 * Starts accepting direct messages from grid members, and sending those that wait in @mailbox.
 */
InfChatDirect *
inf_chat_direct_new (InfJobContext *context, InfChatPairs *pairs, InfChatMailbox *mailbox,
                     InfChatStore *store)
{
  InfChatDirect *direct = g_new (InfChatDirect, 1);
  g_autoptr (GArray) recipients = inf_chat_mailbox_list_recipients (mailbox);

  direct->pairs = pairs;
  direct->context = inf_job_context_ref (context);
  direct->mailbox = mailbox;
  direct->store = store;
  direct->listeners = g_array_new (FALSE, FALSE, sizeof (Listener));
  direct->conversations
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, conversation_end);
  inf_rpc_add_handler (context->links, &direct_method, on_direct_message, direct, NULL);
  g_signal_connect (context->gossip, "peer-joined", G_CALLBACK (on_peer_joined), direct);
  for (guint i = 0; i < recipients->len; i++)
    retry_later (use_conversation (direct, &g_array_index (recipients, InfPeerId, i)));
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
  g_signal_handlers_disconnect_by_data (direct->context->gossip, direct);
  g_hash_table_unref (direct->conversations);
  inf_chat_mailbox_close (direct->mailbox);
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
