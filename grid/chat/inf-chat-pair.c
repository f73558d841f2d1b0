#include "grid/chat/inf-chat-pair.h"

#include "common/inf-error.h"
#include "common/inf-rate-limiter.h"
#include "common/record/inf-message.h"
#include "discovery/identity/inf-owned-id.h"
#include "grid/chat/inf-chat-rank.h"

#include <string.h>
#include <unistd.h>

#define MAX_PAIRS 32
#define MAX_PAIRS_PER_PEER 4
#define LAUNCH_TIMEOUT_S 60
/* The time that a rank keeps running after inf_chat_pair_free(), to deliver its last data. */
#define LINGER_MS 1000

/* Each pair has 6 s of CPU time, so one peer can use 2 % of a core in the long run. */
static const InfRate start_rate = { .per_s = 1.0 / 300, .burst = 10 };

static const InfField request_fields[] = {
  { "job", INF_FIXED_BYTES (InfChatPairRequest, job_id) },
  { "room", INF_FIXED_BYTES (InfChatPairRequest, room) },
};
const InfRecordType inf_chat_pair_request_type
    = { "chat pair request", INF_FIELDS (InfChatPairRequest, request_fields) };

struct _InfChatPairs
{
  InfJobContext *context;
  GPtrArray *running;   /* of InfChatPair; only those that guests have requested are owned */
  GHashTable *limiters; /* InfPeerId → InfRateLimiter */
  InfChatGuestFunc func;
  gpointer user_data;
};

struct _InfChatPair
{
  InfChatPairs *pairs;    /* NULL once the pair is freed */
  InfJobContext *context; /* keeps the job network alive while the rank lingers */
  InfPeerId peer;
  InfChatPairRequest request;
  InfChatRank *rank; /* NULL once the pair is stopped */
  InfLinkChannel *channel;
  guint timer;
  gboolean is_connected;
  gboolean is_ending;
  InfChatPairFunc func;
  gpointer user_data;
};

static void
report_end (gpointer user_data)
{
  InfChatPair *pair = user_data;

  pair->timer = 0;
  pair->func (-1, pair->user_data);
}

/* The report is deferred to the main loop, because its receiver frees @pair. */
static void
end_soon (InfChatPair *pair)
{
  if (pair->is_ending)
    return;
  pair->is_ending = TRUE;
  g_clear_handle_id (&pair->timer, g_source_remove);
  pair->timer = g_idle_add_once (report_end, pair);
}

static void
on_rank (int fd, gpointer user_data)
{
  InfChatPair *pair = user_data;

  if (fd < 0)
    end_soon (pair);
  else if (pair->is_ending)
    close (fd);
  else
    {
      g_clear_handle_id (&pair->timer, g_source_remove);
      pair->is_connected = TRUE;
      pair->func (fd, pair->user_data);
    }
}

static void
take_channel (InfChatPair *pair, InfLinkChannel *channel)
{
  pair->channel = channel;
  g_signal_connect_swapped (channel, "closed", G_CALLBACK (end_soon), pair);
  if (inf_link_channel_is_closed (channel))
    end_soon (pair);
}

/* Checks that another pair with @peer may start, and counts it against the peer's rate. */
static gboolean
admit_peer (InfChatPairs *pairs, const InfPeerInfo *peer, GError **error)
{
  guint n_with_peer = 0;

  if (!peer || peer->is_self)
    return inf_error_set (error, INF_ERROR_UNSUPPORTED, "an MPI pair needs a second, known node");
  if (pairs->context->blocked_reason)
    return inf_error_set (error, INF_ERROR_UNSUPPORTED, "%s", pairs->context->blocked_reason);
  for (guint i = 0; i < pairs->running->len; i++)
    {
      const InfChatPair *pair = pairs->running->pdata[i];
      n_with_peer += inf_peer_id_equal (&pair->peer, &peer->id);
    }
  if (n_with_peer >= MAX_PAIRS_PER_PEER || pairs->running->len >= MAX_PAIRS)
    return inf_error_set (error, INF_ERROR_REFUSED, "too many MPI pairs are running");
  InfRateLimiter *limiter = g_hash_table_lookup (pairs->limiters, &peer->id);
  if (!limiter)
    {
      limiter = g_new0 (InfRateLimiter, 1);
      g_hash_table_insert (pairs->limiters, g_memdup2 (&peer->id, sizeof peer->id), limiter);
    }
  if (!inf_rate_limiter_take (limiter, start_rate, 1, g_get_monotonic_time ()))
    return inf_error_set (error, INF_ERROR_REFUSED, "too many MPI pairs were started recently");
  return TRUE;
}

static InfChatPair *
start_pair (InfChatPairs *pairs, InfChatRole role, const InfPeerId *peer_id,
            const InfChatPairRequest *request, GError **error)
{
  g_autoptr (InfPeerInfo) peer = inf_gossip_lookup (pairs->context->gossip, peer_id);

  if (!admit_peer (pairs, peer, error))
    return NULL;
  InfChatPair *pair = g_rc_box_new0 (InfChatPair);
  pair->rank
      = inf_chat_rank_new (pairs->context, request->job_id, role, peer, on_rank, pair, error);
  if (!pair->rank)
    {
      g_rc_box_release (pair);
      return NULL;
    }
  pair->pairs = pairs;
  pair->context = inf_job_context_ref (pairs->context);
  pair->peer = *peer_id;
  pair->request = *request;
  pair->timer = g_timeout_add_once (LAUNCH_TIMEOUT_S * 1000, report_end, pair);
  g_ptr_array_add (pairs->running, pair);
  g_autofree char *name = inf_links_dup_peer_name (pairs->context->links, peer_id);
  g_message ("started a chat rank for %s", name);
  return pair;
}

static void
on_channel_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfChatPair *pair = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLinkChannel) channel
      = inf_links_open_channel_finish (INF_LINKS (source), result, &error);

  if (!channel)
    {
      g_debug ("chat: not using MPI: %s", error->message);
      end_soon (pair);
    }
  else if (pair->rank)
    take_channel (pair, g_steal_pointer (&channel));
  else
    inf_link_channel_close (channel);
  g_rc_box_release (pair);
}

/**
 * inf_chat_pair_new:
 * @room_id: the room to connect to, or all zeros to carry direct messages to @server
 * @func: called when the connection is ready, and again when it fails or ends; after that last
 *   call, the caller must free the pair
 * @error: #INF_ERROR_UNSUPPORTED if the two nodes cannot run an MPI program together,
 *   #INF_ERROR_REFUSED over a limit, #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): a pair that is starting; free it before @pairs
 */
InfChatPair *
inf_chat_pair_new (InfChatPairs *pairs, const InfPeerId *server,
                   const guint8 room_id[INF_CHAT_ROOM_ID_SIZE_BYTES], InfChatPairFunc func,
                   gpointer user_data, GError **error)
{
  InfChatPairRequest request;

  inf_owned_id_generate (inf_keypair_get_peer_id (pairs->context->keypair), request.job_id);
  memcpy (request.room, room_id, sizeof request.room);
  InfChatPair *pair = start_pair (pairs, INF_CHAT_ROLE_GUEST, server, &request, error);
  if (!pair)
    return NULL;
  pair->func = func;
  pair->user_data = user_data;
  g_autoptr (GBytes) header = inf_message_encode (&inf_chat_pair_request_type, &request);
  const InfSplice splice = inf_chat_rank_steal_splice (pair->rank);
  inf_links_open_channel_async (pairs->context->links, &pair->peer, INF_SERVICE_CHAT_PAIR, header,
                                &splice, NULL, on_channel_opened, g_rc_box_acquire (pair));
  return pair;
}

static void
stop_pair (gpointer user_data)
{
  InfChatPair *pair = user_data;

  if (pair->channel)
    {
      g_signal_handlers_disconnect_by_data (pair->channel, pair);
      inf_link_channel_close (pair->channel);
      g_object_unref (pair->channel);
    }
  g_clear_pointer (&pair->rank, inf_chat_rank_free);
  inf_job_context_unref (pair->context);
  g_rc_box_release (pair);
}

/* Frees a pair in any state. Its processes stop asynchronously. */
void
inf_chat_pair_free (InfChatPair *pair)
{
  g_ptr_array_remove (g_steal_pointer (&pair->pairs)->running, pair);
  pair->is_ending = TRUE;
  g_clear_handle_id (&pair->timer, g_source_remove);
  if (pair->is_connected)
    g_timeout_add_once (LINGER_MS, stop_pair, pair);
  else
    stop_pair (pair);
}

static void
on_guest_stream (int fd, gpointer user_data)
{
  InfChatPair *pair = user_data;

  if (fd < 0)
    inf_chat_pair_free (pair);
  else if (!pair->pairs->func (pair->request.room, &pair->peer, fd, pair->pairs->user_data))
    end_soon (pair);
}

static void
on_request (InfLinkIncoming *incoming, gpointer user_data)
{
  InfChatPairs *pairs = user_data;
  const InfPeerId *guest = inf_link_incoming_get_peer_id (incoming);
  g_autoptr (GError) error = NULL;
  g_autoptr (InfChatPairRequest) request = inf_message_decode (
      &inf_chat_pair_request_type, inf_link_incoming_get_header (incoming), &error);

  if (request && !pairs->func (request->room, guest, -1, pairs->user_data))
    inf_error_set (&error, INF_ERROR_NOT_FOUND, "the room is not open on this node");
  InfChatPair *pair
      = error ? NULL : start_pair (pairs, INF_CHAT_ROLE_SERVER, guest, request, &error);
  if (!pair)
    {
      inf_link_incoming_reject (incoming, error);
      return;
    }
  pair->func = on_guest_stream;
  pair->user_data = pair;
  const InfSplice splice = inf_chat_rank_steal_splice (pair->rank);
  take_channel (pair, inf_link_incoming_accept (incoming, &splice));
}

/**
 * inf_chat_pairs_new:
 *
 * Starts accepting guests' requests to connect over MPI. @func authorizes each guest and receives
 * the stream to that guest.
 */
InfChatPairs *
inf_chat_pairs_new (InfJobContext *context, InfChatGuestFunc func, gpointer user_data)
{
  InfChatPairs *pairs = g_new0 (InfChatPairs, 1);

  pairs->context = inf_job_context_ref (context);
  pairs->running = g_ptr_array_new ();
  pairs->limiters = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  pairs->func = func;
  pairs->user_data = user_data;
  inf_links_add_service (context->links, INF_SERVICE_CHAT_PAIR, on_request, pairs, NULL);
  return pairs;
}

/* Frees @pairs and stops the guests' pairs. The node's links must already be stopped. */
void
inf_chat_pairs_free (InfChatPairs *pairs)
{
  while (pairs->running->len > 0)
    {
      InfChatPair *pair = pairs->running->pdata[0];

      pair->is_connected = FALSE;
      inf_chat_pair_free (pair);
    }
  g_ptr_array_unref (pairs->running);
  g_hash_table_unref (pairs->limiters);
  inf_job_context_unref (pairs->context);
  g_free (pairs);
}

/* Returns: (transfer full): the name of the other node of each pair, oldest first */
char **
inf_chat_pairs_list_peers (InfChatPairs *pairs)
{
  char **names = g_new0 (char *, pairs->running->len + 1);

  for (guint i = 0; i < pairs->running->len; i++)
    {
      const InfChatPair *pair = pairs->running->pdata[i];
      names[i] = inf_links_dup_peer_name (pairs->context->links, &pair->peer);
    }
  return names;
}
