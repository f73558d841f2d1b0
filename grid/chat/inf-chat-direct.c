#include "grid/chat/inf-chat-direct.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "grid/chat/inf-chat-frame.h"
#include "grid/chat/inf-chat-pace.h"
#include "grid/chat/inf-chat-pair.h"
#include "grid/chat/inf-chat-wire.h"

#include <string.h>

/* Two nodes talk as a guest and a room do: over their link at first, then through an MPI program of
 * their own, which the node with the lower id starts.
 *
 *   by link ─── both have written ───▶ the program starts ──▶ by MPI ── it ends, or is silent ──┐
 *      ▲───────────────────────────────────────────────────────────────────────────────────────┘
 *
 * One message is under way at a time, so a change of ways keeps their order. It is sent again after
 * such a change, and the other node knows it by its number. */

#define METHOD_TELL "chat.tell" /* a signed message → a frame, as make_reply() gives */
#define LINK_TIMEOUT_MS 10000
#define WIRE_TIMEOUT_MS 3000
#define IDLE_S 300
#define MAX_WAITING 64
/* A rate-limited message is retried for longer than the largest one has to wait. */
#define AGAIN_MS 200
#define MAX_TRIES 50

/* What the MPI program of a conversation names in place of a room */
static const guint8 no_room[INF_CHAT_ROOM_ID_SIZE_BYTES];

struct _InfChatDirect
{
  InfJobContext *context;
  GArray *listeners;         /* of Listener */
  GHashTable *conversations; /* InfPeerId → Conversation */
};

typedef struct
{
  InfChatToldFunc func;
  gpointer user_data;
} Listener;

typedef struct
{
  InfChatDirect *direct; /* NULL once it has ended */
  InfPeerId peer;
  InfChatPace pace;           /* the peer's */
  guint64 taken[MAX_WAITING]; /* a ring: the numbers of the peer's last messages */
  guint n_taken;
  GQueue waiting;      /* of GTask, each with its message's bytes; the first is under way */
  gboolean has_spoken; /* the peer has taken a message since the last program ended */
  gboolean has_heard;  /* so has this node */
  InfChatPair *pair;   /* only where this node has started it */
  InfChatWire *wire;   /* NULL: by link */
  guint answer_timer;  /* runs while a message is on the wire */
  guint again_timer;   /* runs while the first waits for the peer's pace */
  guint n_tries;       /* of the first */
  guint idle_timer;
} Conversation;

static void send_first (Conversation *self);

static const InfPeerId *
own_id (InfChatDirect *direct)
{
  return inf_keypair_get_peer_id (direct->context->keypair);
}

static void
send_again (gpointer conversation)
{
  Conversation *self = conversation;

  self->again_timer = 0;
  send_first (self);
}

/* @error: (nullable): why the peer has not taken it */
static void
return_first (Conversation *self, InfChatWay way, const GError *error)
{
  g_clear_handle_id (&self->answer_timer, g_source_remove);
  g_autoptr (GTask) task = g_queue_pop_head (&self->waiting);
  self->n_tries = 0;
  send_first (self);
  if (error)
    g_task_return_error (task, g_error_copy (error));
  else
    g_task_return_int (task, way);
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

  /* a program that never came up is not tried again */
  if (self->wire)
    self->has_spoken = self->has_heard = FALSE;
  g_clear_pointer (&self->wire, inf_chat_wire_close);
  g_clear_pointer (&self->pair, inf_chat_pair_free);
  if (!self->answer_timer)
    return;
  g_clear_handle_id (&self->answer_timer, g_source_remove);
  send_first (self);
}

static void
conversation_end (gpointer conversation)
{
  Conversation *self = conversation;
  g_autoptr (GError) error
      = g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED, "the conversation has ended");

  self->direct = NULL;
  g_clear_handle_id (&self->again_timer, g_source_remove);
  g_clear_handle_id (&self->idle_timer, g_source_remove);
  fail_waiting (self, error);
  fall_back_to_link (self);
  g_rc_box_release (self);
}

static void
on_idle_for_long (gpointer conversation)
{
  Conversation *self = conversation;

  self->idle_timer = 0;
  g_hash_table_remove (self->direct->conversations, &self->peer);
}

/* Returns: (transfer none): the conversation with @peer, which is not idle now */
static Conversation *
use_conversation (InfChatDirect *direct, const InfPeerId *peer)
{
  Conversation *self = g_hash_table_lookup (direct->conversations, peer);

  if (!self)
    {
      self = g_rc_box_new0 (Conversation);
      self->direct = direct;
      self->peer = *peer;
      inf_chat_pace_init (&self->pace, g_get_monotonic_time ());
      g_hash_table_insert (direct->conversations, &self->peer, self);
    }
  g_clear_handle_id (&self->idle_timer, g_source_remove);
  self->idle_timer = g_timeout_add_once (IDLE_S * 1000, on_idle_for_long, self);
  return self;
}

/* By MPI */

static GBytes *make_reply (InfChatDirect *direct, const InfPeerId *peer, GBytes *bytes);

/* Returns: whether the frame is a reply to the first waiting message */
static gboolean
take_reply (Conversation *self, InfChatWay way, InfChatFrame kind, GVariant *body)
{
  g_autoptr (GError) error = NULL;
  const char *why = "too many messages; wait a moment";

  if (kind == INF_CHAT_RATE_LIMITED && ++self->n_tries < MAX_TRIES)
    {
      g_clear_handle_id (&self->answer_timer, g_source_remove);
      self->again_timer = g_timeout_add_once (AGAIN_MS, send_again, self);
      return TRUE;
    }
  if (kind == INF_CHAT_REFUSED)
    g_variant_get_child (body, 1, "&s", &why);
  if (kind == INF_CHAT_REFUSED || kind == INF_CHAT_RATE_LIMITED)
    error = g_error_new_literal (INF_ERROR, INF_ERROR_REFUSED, why);
  else if (kind != INF_CHAT_REACHED)
    return FALSE;
  return_first (self, way, error);
  return TRUE;
}

static void
answer_on_wire (Conversation *self, GVariant *body)
{
  g_autoptr (GVariant) field = g_variant_get_child_value (body, 0);
  g_autoptr (GBytes) bytes = inf_wire_bytes_from_variant (field);
  g_autoptr (GBytes) answer = make_reply (self->direct, &self->peer, bytes);

  if (self->wire) /* the last listener may have left over it */
    inf_chat_wire_send (self->wire, answer);
}

static void
on_frame (InfChatWire *wire, GBytes *frame, gpointer user_data)
{
  Conversation *self = user_data;
  InfChatFrame kind = INF_CHAT_GOODBYE;
  g_autoptr (GVariant) body = frame ? inf_chat_frame_decode (frame, &kind, NULL) : NULL;

  if (kind == INF_CHAT_SAY)
    answer_on_wire (self, body);
  else if (!body || !self->answer_timer || !take_reply (self, INF_CHAT_BY_MPI, kind, body))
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

/* Both have to speak before there is a program: nobody gets a sandbox here by writing unasked.
 * @flag: has_spoken or has_heard */
static void
note_turn (Conversation *self, gboolean *flag)
{
  g_autoptr (GError) error = NULL;

  if (*flag || self->direct->listeners->len == 0)
    return;
  *flag = TRUE;
  if (self->has_spoken && self->has_heard && starts_pair (self))
    self->pair
        = inf_chat_pair_new (self->direct->context, &self->peer, no_room, on_pair, self, &error);
  if (error)
    g_debug ("chat: no MPI: %s", error->message);
}

/**
 * inf_chat_direct_admit:
 * @direct: a node's direct messages
 * @room: the room's id that an MPI program names
 * @peer: who has started it
 * @fd: its stream, which is taken when this returns %TRUE; -1 only asks
 *
 * Returns: whether it is the program of a conversation that this node has with @peer
 */
gboolean
inf_chat_direct_admit (InfChatDirect *direct, const guint8 *room, const InfPeerId *peer, int fd)
{
  Conversation *self = g_hash_table_lookup (direct->conversations, peer);

  /* The peer may ask before its answer to this node's first message is here. */
  if (memcmp (room, no_room, sizeof no_room) != 0 || !self || starts_pair (self) || !self->has_heard
      || !(self->has_spoken || self->waiting.length > 0))
    return FALSE;
  if (fd >= 0)
    {
      fall_back_to_link (self);
      on_pair (fd, self);
    }
  return TRUE;
}

/* Receiving */

/* Returns: %INF_CHAT_REACHED, %INF_CHAT_RATE_LIMITED, or %INF_CHAT_REFUSED with @error set */
static InfChatFrame
take_message (InfChatDirect *direct, const InfPeerId *peer, GBytes *bytes, GError **error)
{
  g_autoptr (InfChatMessage) message = inf_chat_message_parse (bytes, error);
  gboolean is_taken = FALSE;

  if (!message)
    return INF_CHAT_REFUSED;
  if (message->verb != INF_CHAT_TOLD || !inf_peer_id_equal (&message->author_id, peer)
      || !inf_peer_id_equal (&message->subject, own_id (direct)))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "this message belongs elsewhere");
      return INF_CHAT_REFUSED;
    }
  Conversation *self = use_conversation (direct, peer);
  for (guint i = 0; i < MIN (self->n_taken, MAX_WAITING); i++)
    if (self->taken[i] == message->number)
      return INF_CHAT_REACHED;
  if (!inf_chat_pace_take (&self->pace, strlen (message->text), g_get_monotonic_time ()))
    return INF_CHAT_RATE_LIMITED;
  if (!inf_chat_message_verify (message, error))
    return INF_CHAT_REFUSED;
  for (guint i = 0; i < direct->listeners->len; i++)
    {
      const Listener listener = g_array_index (direct->listeners, Listener, i);
      is_taken |= listener.func (message, listener.user_data);
    }
  if (!is_taken)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED, "they are in no room with you");
      return INF_CHAT_REFUSED;
    }
  self->taken[self->n_taken++ % MAX_WAITING] = message->number;
  note_turn (self, &self->has_heard);
  return INF_CHAT_REACHED;
}

/* Returns: (transfer full): the frame that replies to a direct message, by MPI or by link */
static GBytes *
make_reply (InfChatDirect *direct, const InfPeerId *peer, GBytes *bytes)
{
  g_autoptr (GError) error = NULL;
  InfChatFrame kind = take_message (direct, peer, bytes, &error);

  if (kind == INF_CHAT_REFUSED)
    return inf_chat_frame_encode (kind, g_variant_new ("(ts)", (guint64)0, error->message));
  return inf_chat_frame_encode (kind, kind == INF_CHAT_REACHED ? g_variant_new ("(t)", (guint64)0)
                                                               : g_variant_new ("()"));
}

static void
on_told (InfLinkCall *call, gpointer user_data)
{
  g_autoptr (GBytes) reply
      = make_reply (user_data, inf_link_call_get_peer_id (call), inf_link_call_get_request (call));

  inf_link_call_return (call, reply);
}

/* Sending */

static void
on_answered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Conversation *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) reply = inf_links_call_finish (INF_LINKS (source), result, &error);
  InfChatFrame kind = INF_CHAT_GOODBYE;
  g_autoptr (GVariant) body = reply ? inf_chat_frame_decode (reply, &kind, NULL) : NULL;

  if (self->direct && body && kind == INF_CHAT_REACHED)
    note_turn (self, &self->has_spoken);
  if (!self->direct || !body || !take_reply (self, INF_CHAT_BY_LINK, kind, body))
    {
      if (!error)
        error = g_error_new_literal (INF_ERROR, INF_ERROR_INVALID,
                                     "invalid reply to a direct message");
      fail_waiting (self, error); /* the others would wait as long, one after the other */
    }
  g_rc_box_release (self);
}

static void
send_first (Conversation *self)
{
  if (self->waiting.length == 0)
    return;
  InfJobContext *context = self->direct->context;
  GBytes *message = g_task_get_task_data (g_queue_peek_head (&self->waiting));
  if (self->wire)
    {
      g_autoptr (GBytes) frame = inf_chat_frame_encode (
          INF_CHAT_SAY, g_variant_new ("(@ay)", inf_wire_variant_from_bytes (message)));

      inf_chat_wire_send (self->wire, frame);
      self->answer_timer = g_timeout_add_once (WIRE_TIMEOUT_MS, fall_back_to_link, self);
      return;
    }
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (context->gossip, &self->peer);
  g_autoptr (InfEndpoint) endpoint
      = inf_endpoint_new (&self->peer, info ? (const char *const *)info->addresses : NULL);
  inf_links_call_async (context->links, endpoint, METHOD_TELL, message, LINK_TIMEOUT_MS, NULL,
                        on_answered, g_rc_box_acquire (self));
}

/**
 * inf_chat_direct_send_async:
 * @direct: a node's direct messages
 * @message: of %INF_CHAT_TOLD: goes straight to its subject's node
 * @callback: when it is there
 * @user_data: for @callback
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
                               "your earlier messages have not arrived yet; wait a moment");
      return;
    }
  g_task_set_task_data (task, g_bytes_ref (message->bytes), (GDestroyNotify)g_bytes_unref);
  g_queue_push_tail (&self->waiting, g_steal_pointer (&task));
  if (self->waiting.length == 1)
    send_first (self);
}

/**
 * inf_chat_direct_send_finish:
 * @ret_way: (out): how the message went
 * @error: #INF_ERROR_REFUSED, or as inf_links_call_finish()
 */
gboolean
inf_chat_direct_send_finish (GAsyncResult *result, InfChatWay *ret_way, GError **error)
{
  gssize way = g_task_propagate_int (G_TASK (result), error);

  if (way < 0)
    return FALSE;
  *ret_way = way;
  return TRUE;
}

/* Its life */

/**
 * inf_chat_direct_new:
 *
 * Returns: (transfer full): takes members' messages from now on, for its listeners
 */
InfChatDirect *
inf_chat_direct_new (InfJobContext *context)
{
  InfChatDirect *direct = g_new (InfChatDirect, 1);

  direct->context = inf_job_context_ref (context);
  direct->listeners = g_array_new (FALSE, FALSE, sizeof (Listener));
  direct->conversations
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, conversation_end);
  inf_links_add_method (context->links, METHOD_TELL, INF_LINK_METHOD_MEMBERS, on_told, direct,
                        NULL);
  return direct;
}

/**
 * inf_chat_direct_free:
 * @direct: (transfer full): of a node whose links have stopped
 *
 * Tells each listener that the node leaves.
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
inf_chat_direct_add_listener (InfChatDirect *direct, InfChatToldFunc func, gpointer user_data)
{
  const Listener listener = { func, user_data };

  g_array_append_val (direct->listeners, listener);
}

static void
suspend_conversation (gpointer peer, gpointer conversation, gpointer user_data)
{
  Conversation *self = conversation;

  self->has_spoken = self->has_heard = FALSE;
  fall_back_to_link (self);
}

/* The conversations' MPI programs end with the last listener; what waits is still sent. */
void
inf_chat_direct_remove_listener (InfChatDirect *direct, gpointer user_data)
{
  for (guint i = direct->listeners->len; i-- > 0;)
    if (g_array_index (direct->listeners, Listener, i).user_data == user_data)
      g_array_remove_index (direct->listeners, i);
  if (direct->listeners->len == 0)
    g_hash_table_foreach (direct->conversations, suspend_conversation, NULL);
}
