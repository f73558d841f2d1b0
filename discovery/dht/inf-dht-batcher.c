#include "discovery/dht/inf-dht-batcher.h"

/* Background copies wait this long, so that many share one call and one disk sync. */
#define COPY_DELAY_US (100 * G_TIME_SPAN_MILLISECOND)
/* If a peer is this far behind, further copies are left to anti-entropy. */
#define MAX_BACKLOG_BYTES (8 * 1024 * 1024)
/* If a peer has this many notifications waiting, its other watches must poll. */
#define MAX_NOTIFICATIONS 1024

typedef enum
{
  QUEUE_READS,
  QUEUE_WRITES,
  QUEUE_COPIES,
  QUEUE_NOTIFICATIONS,
  N_QUEUES
} QueueKind;

typedef struct
{
  InfDhtRequest *request;
  InfDhtResponseFunc func;
  gpointer data;
} Entry;

typedef struct
{
  InfDhtBatcher *batcher;
  InfDhtPeer *peer;
  QueueKind kind;
  GQueue entries; /* the first n_in_flight have been sent */
  guint n_in_flight;
  gsize size_bytes;
  guint generation; /* the peer's, when the call began */
  InfDhtTimer timer;
} Queue;

struct _InfDhtBatcher
{
  InfDhtPeers *peers;
  const InfDhtPort *port;
  GHashTable *queues[N_QUEUES]; /* InfDhtPeer → Queue */
  guint n_copies;
};

InfDhtRequest *
inf_dht_request_new_for_key (InfDhtRequestType type, const char *key)
{
  InfDhtRequest *request = inf_record_new (&inf_dht_request_type);

  request->type = type;
  request->key = g_strdup (key);
  return request;
}

InfDhtRequest *
inf_dht_request_new_for_item (InfDhtRequestType type, const InfDhtItem *item)
{
  InfDhtRequest *request = inf_record_new (&inf_dht_request_type);

  request->type = type;
  request->header = g_bytes_ref (item->header);
  request->value = item->value ? g_bytes_ref (item->value) : NULL;
  return request;
}

static gsize
get_size (const InfDhtRequest *request)
{
  return (request->header ? g_bytes_get_size (request->header) : 0)
         + (request->value ? g_bytes_get_size (request->value) : 0);
}

static gboolean
has_writes (const Queue *queue)
{
  return queue->kind == QUEUE_WRITES || queue->kind == QUEUE_COPIES;
}

static gboolean
has_full_batch (const Queue *queue)
{
  return queue->entries.length >= INF_DHT_BATCH_MAX_REQUESTS
         || queue->size_bytes >= INF_DHT_BATCH_BYTES;
}

static void
entry_free (gpointer entry)
{
  inf_record_unref (((Entry *)entry)->request);
  g_free (entry);
}

static void
queue_free (gpointer data)
{
  Queue *queue = data;

  inf_dht_timer_stop (&queue->timer);
  g_queue_clear_full (&queue->entries, entry_free);
  g_free (queue);
}

static void flush (gpointer data);

static void
update_peer (Queue *queue, const InfDhtBatchReply *reply)
{
  InfDhtPeers *peers = queue->batcher->peers;
  InfDhtPeer *peer = queue->peer;

  if (!reply)
    {
      inf_dht_peers_set_reachable (peers, peer, FALSE);
      return;
    }
  peer->n_failures = 0;
  if (reply->is_leaving && peer->departure == INF_DHT_STAYING)
    inf_dht_peers_set_departure (peers, peer, INF_DHT_STOPPING);
  if (!has_writes (queue))
    return;
  peer->usage = reply->usage;
  peer->has_usage = TRUE;
  /* A synchronization finds out which shards the peer lacks, and retries them. */
  for (guint i = 0; i < reply->responses->len && !peer->is_sync_due; i++)
    if (((InfDhtResponse *)reply->responses->pdata[i])->status == INF_DHT_STATUS_DISK_ERROR)
      inf_dht_peers_request_sync (peers, peer);
}

static void
on_reply (gpointer record, gpointer data)
{
  Queue *queue = data;
  const InfDhtBatchReply *reply = record;
  guint min_responses = queue->kind == QUEUE_READS ? 1 : queue->n_in_flight;

  if (reply
      && (reply->responses->len < min_responses || reply->responses->len > queue->n_in_flight))
    reply = NULL;
  if (queue->generation == queue->peer->generation)
    update_peer (queue, reply);
  /* After a failure, the waiting requests fail too, so that none waits for a second timeout. */
  guint n_done = reply ? reply->responses->len : queue->entries.length;
  for (guint i = 0; i < n_done; i++)
    {
      Entry *entry = g_queue_pop_head (&queue->entries);

      queue->size_bytes -= get_size (entry->request);
      queue->batcher->n_copies -= queue->kind == QUEUE_COPIES;
      if (entry->func)
        entry->func (queue->peer, reply ? reply->responses->pdata[i] : NULL, entry->data);
      entry_free (entry);
    }
  queue->n_in_flight = 0;
  if (queue->kind != QUEUE_COPIES || has_full_batch (queue))
    flush (queue);
  else if (queue->entries.length > 0)
    inf_dht_timer_start (&queue->timer, COPY_DELAY_US);
}

static void
flush (gpointer data)
{
  Queue *queue = data;
  const InfDhtPort *port = queue->batcher->port;
  guint max_requests = has_writes (queue) ? INF_DHT_BATCH_MAX_REQUESTS : INF_DHT_BATCH_MAX_READS;
  gsize size_bytes = 0;

  if (queue->n_in_flight > 0 || queue->entries.length == 0)
    return;
  g_autoptr (GPtrArray) requests = g_ptr_array_new ();
  for (GList *link = queue->entries.head;
       link && requests->len < max_requests && size_bytes < INF_DHT_BATCH_BYTES; link = link->next)
    {
      InfDhtRequest *request = ((Entry *)link->data)->request;

      g_ptr_array_add (requests, request);
      size_bytes += get_size (request);
    }
  inf_dht_timer_stop (&queue->timer);
  queue->n_in_flight = requests->len;
  queue->generation = queue->peer->generation;
  port->call (&queue->peer->id, &inf_dht_batch_method, &(InfDhtBatch){ requests }, on_reply, queue,
              port->user_data);
}

static Queue *
ensure_queue (InfDhtBatcher *self, InfDhtPeer *peer, QueueKind kind)
{
  Queue *queue = g_hash_table_lookup (self->queues[kind], peer);

  if (queue)
    return queue;
  queue = g_new0 (Queue, 1);
  *queue = (Queue){ self, peer, kind, .timer = { self->port, flush, queue } };
  g_hash_table_insert (self->queues[kind], peer, queue);
  return queue;
}

static void
enqueue (Queue *queue, InfDhtRequest *request, InfDhtResponseFunc func, gpointer data)
{
  const Entry entry = { inf_record_ref (request), func, data };

  g_queue_push_tail (&queue->entries, g_memdup2 (&entry, sizeof entry));
  queue->size_bytes += get_size (request);
}

/**
 * inf_dht_batcher_send:
 * @func: called once, never before this returns, and not after the batcher is freed
 */
void
inf_dht_batcher_send (InfDhtBatcher *self, InfDhtPeer *peer, InfDhtRequest *request,
                      InfDhtResponseFunc func, gpointer data)
{
  Queue *queue
      = ensure_queue (self, peer, inf_dht_request_is_write (request) ? QUEUE_WRITES : QUEUE_READS);

  enqueue (queue, request, func, data);
  flush (queue);
}

/**
 * inf_dht_batcher_send_in_background:
 * @request: a copy
 * @func: (nullable): as for inf_dht_batcher_send(). Without it, the request may be dropped.
 */
void
inf_dht_batcher_send_in_background (InfDhtBatcher *self, InfDhtPeer *peer, InfDhtRequest *request,
                                    InfDhtResponseFunc func, gpointer data)
{
  Queue *queue = ensure_queue (self, peer, QUEUE_COPIES);

  if (!func && queue->size_bytes > MAX_BACKLOG_BYTES)
    {
      inf_dht_peers_request_sync (self->peers, peer);
      return;
    }
  enqueue (queue, request, func, data);
  self->n_copies++;
  inf_dht_timer_start (&queue->timer, func ? 0 : COPY_DELAY_US);
}

/* Sends a copy at once, unless it would delay other writes to @peer. It may be dropped. */
void
inf_dht_batcher_send_copy (InfDhtBatcher *self, InfDhtPeer *peer, InfDhtRequest *request)
{
  Queue *queue = ensure_queue (self, peer, QUEUE_WRITES);

  if (has_full_batch (queue))
    {
      inf_dht_batcher_send_in_background (self, peer, request, NULL, NULL);
      return;
    }
  enqueue (queue, request, NULL, NULL);
  flush (queue);
}

/* Reports a change of @key to @peer. A peer can cause any number of these, so they have their own
 * queue, and may be dropped. */
void
inf_dht_batcher_notify (InfDhtBatcher *self, InfDhtPeer *peer, const char *key)
{
  Queue *queue = ensure_queue (self, peer, QUEUE_NOTIFICATIONS);

  if (queue->entries.length >= MAX_NOTIFICATIONS)
    return;
  g_autoptr (InfDhtRequest) request = inf_dht_request_new_for_key (INF_DHT_REQUEST_NOTIFY, key);
  enqueue (queue, request, NULL, NULL);
  flush (queue);
}

/* Returns: whether background copies are waiting or in flight */
gboolean
inf_dht_batcher_has_copies (InfDhtBatcher *self)
{
  return self->n_copies > 0;
}

InfDhtBatcher *
inf_dht_batcher_new (InfDhtPeers *peers, const InfDhtPort *port)
{
  InfDhtBatcher *self = g_new0 (InfDhtBatcher, 1);

  self->peers = peers;
  self->port = port;
  for (guint kind = 0; kind < N_QUEUES; kind++)
    self->queues[kind] = g_hash_table_new_full (NULL, NULL, NULL, queue_free);
  return self;
}

void
inf_dht_batcher_free (InfDhtBatcher *self)
{
  for (guint kind = 0; kind < N_QUEUES; kind++)
    g_hash_table_unref (self->queues[kind]);
  g_free (self);
}
