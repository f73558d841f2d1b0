#include "discovery/dht/inf-dht-coordinator.h"

#include "common/inf-hint.h"
#include "discovery/dht/inf-dht-quorum.h"
#include "discovery/dht/inf-dht-replica.h"

/* The rounds of each operation:
 *
 *   get                read ─▶ repair
 *   watch              read ─▶ repair ─▶ wait, and start again
 *   put                write ─▶ write again with a higher version, if a replica had one
 *   delete             read ─▶ repair ─▶ write
 *   conditional write  read ─▶ repair ─▶ decide on the first replica ─▶ write
 *
 * A repair round runs only if the replicas differ. In a healthy grid, an item takes effect when the
 * first replica stores it. So a read returns no item that the first replica has refused, and a
 * write is not repeated once the first replica has had it. */

/* Writers that raise the same version choose among this many steps, to avoid equal versions. */
#define N_VERSION_STEPS 64
#define MAX_DECISIONS 8
/* A write that loses to this many concurrent ones counts as overwritten. */
#define MAX_RETRIES 8
/* The nodes' estimates of the grid's time can differ by this much. */
#define TIME_TOLERANCE_US (10 * G_TIME_SPAN_SECOND)
/* Renews the subscriptions, and makes up for lost notifications. */
#define WATCH_POLL_US (20 * G_TIME_SPAN_SECOND)
/* A broken link takes up to 10 s and three failed calls to be replaced. A read that finds no
 * replica waits for that. */
#define RECONNECT_TIMEOUT_US (15 * G_TIME_SPAN_SECOND)
#define RECONNECT_POLL_US (250 * G_TIME_SPAN_MILLISECOND)
#define MAX_RECONNECT_FAILURES 3
/* Writes that follow each other this closely share batches of copies. Others send their copies at
 * once, because a power failure easily hides a key that has only two. */
#define BURST_GAP_US (2 * G_TIME_SPAN_MILLISECOND)

struct _InfDhtCoordinator
{
  InfDhtContext *context;
  GHashTable *operations; /* a set */
  GQueue watches;
  gint64 last_version;
  gint64 burst_end_us;
};

typedef enum
{
  OPERATION_GET,
  OPERATION_WATCH,
  OPERATION_WRITE,
} OperationKind;

typedef struct
{
  InfDhtCoordinator *coordinator;
  OperationKind kind;
  InfDhtWrite write; /* owns its key and value; a watch waits while the key has `if_version` */
  InfDhtEntryFunc func;
  gpointer user_data;
  InfDhtQuorum quorum;

  GPtrArray *seen;    /* the valid items in the replicas' responses */
  InfDhtItem *newest; /* of those that count */
  gboolean is_stale;
  gboolean are_replicas_offline;
  guint n_rereads;

  InfDhtItem *item;        /* what is being written */
  InfDhtItem *stored_item; /* what some replica has stored for this operation */
  guint n_retries;
  gboolean is_in_burst;
  guint n_decisions;

  InfDhtTimer timer;
  gint64 reconnect_deadline_us;
  gboolean is_waiting;
  gboolean has_changed;
} Operation;

static gint64
get_time (Operation *op)
{
  return inf_dht_peers_get_grid_time (op->coordinator->context->peers);
}

static void
set_item (InfDhtItem **member, InfDhtItem *item)
{
  if (item)
    inf_record_ref (item);
  inf_record_unref (*member);
  *member = item;
}

static void
operation_free (gpointer data)
{
  Operation *op = data;

  if (op->func)
    {
      g_autoptr (GError) error = g_error_new_literal (INF_ERROR, INF_ERROR_UNREACHABLE,
                                                      "this node is disconnecting from the grid");

      op->func (NULL, error, op->user_data);
    }
  if (op->kind == OPERATION_WATCH)
    g_queue_remove (&op->coordinator->watches, op);
  inf_dht_timer_stop (&op->timer);
  inf_dht_quorum_clear (&op->quorum);
  g_ptr_array_unref (op->seen);
  inf_record_unref (op->newest);
  inf_record_unref (op->item);
  inf_record_unref (op->stored_item);
  g_free ((char *)op->write.key);
  g_bytes_unref (op->write.value);
  g_free (op);
}

static void
complete (Operation *op, const InfDhtEntry *entry, const GError *error)
{
  InfDhtEntryFunc func = g_steal_pointer (&op->func);

  if (func)
    func (entry, error, op->user_data);
  g_hash_table_remove (op->coordinator->operations, op);
}

G_GNUC_PRINTF (3, 4)
static void
fail (Operation *op, InfError code, const char *format, ...)
{
  va_list arguments;

  va_start (arguments, format);
  g_autoptr (GError) error = g_error_new_valist (INF_ERROR, code, format, arguments);
  va_end (arguments);
  complete (op, NULL, error);
}

static void
return_item (Operation *op, const InfDhtItem *item, gboolean is_live)
{
  InfDhtEntry entry = { .is_stale = op->is_stale };

  if (is_live)
    entry = (InfDhtEntry){ item->version, item->value, item->writer, item->expires_unix_us,
                           op->is_stale };
  complete (op, &entry, NULL);
}

/* Checking a signature takes half the time of a read, and stored items have been checked. */
static gboolean
is_stored_locally (Operation *op, GBytes *header)
{
  g_autoptr (InfDhtItem) stored = NULL;

  inf_dht_store_get (op->coordinator->context->db, op->write.key, &stored, NULL);
  return stored && g_bytes_equal (stored->header, header);
}

/* Returns: (transfer none) (nullable): the item in @vote, if it is valid */
static InfDhtItem *
open_item (Operation *op, const InfDhtVote *vote)
{
  InfDhtSigner *signer = op->coordinator->context->signer;
  const InfDhtResponse *response = vote->response;
  gboolean is_read = !inf_dht_request_is_write (op->quorum.request);
  g_autoptr (GBytes) empty = g_bytes_new (NULL, 0);

  if (!response->header)
    return NULL;
  for (guint i = 0; i < op->seen->len; i++)
    {
      InfDhtItem *seen = op->seen->pdata[i];

      if (g_bytes_equal (seen->header, response->header)
          && (!is_read || g_bytes_equal (seen->value ?: empty, response->value ?: empty)))
        return seen;
    }
  gboolean is_verified = vote->peer->is_self || is_stored_locally (op, response->header);
  g_autoptr (InfDhtItem) item = inf_dht_item_decode (signer, response->header, !is_verified, NULL);
  if (!item || !g_str_equal (item->key, op->write.key)
      || item->version > get_time (op) + INF_DHT_MAX_CLOCK_SKEW_US
      || (is_read
          && !inf_dht_item_attach_value (item, signer, response->value, get_time (op), NULL)))
    return NULL;
  g_ptr_array_add (op->seen, item);
  return g_steal_pointer (&item);
}

/* A replica must prove a claim that it has another item. */
static gboolean
check_vote (const InfDhtVote *vote, gpointer op)
{
  return (!vote->response->header && vote->response->status == INF_DHT_STATUS_OK)
         || open_item (op, vote);
}

static const InfDhtVote *
get_vote (Operation *op, guint i)
{
  return &g_array_index (op->quorum.votes, InfDhtVote, i);
}

static void
fail_for_replicas (Operation *op)
{
  const char *verb = op->kind == OPERATION_WRITE ? "write" : "read", *key = op->write.key;
  InfDhtStatus status = INF_DHT_STATUS_OK;

  for (guint i = 0; i < op->quorum.votes->len && status == INF_DHT_STATUS_OK; i++)
    if (get_vote (op, i)->response && !inf_dht_vote_is_accepted (get_vote (op, i)))
      status = get_vote (op, i)->response->status;
  if (status == INF_DHT_STATUS_OVER_QUOTA)
    fail (op, INF_ERROR_TOO_LARGE, "cannot write '%s': quota exceeded; delete some keys", key);
  else if (status == INF_DHT_STATUS_TOO_FAR_AHEAD)
    fail (op, INF_ERROR_REFUSED,
          "cannot write '%s': its version is more than a day ahead; check the nodes' clocks", key);
  else if (status == INF_DHT_STATUS_DISK_ERROR)
    fail (op, INF_ERROR_FAILED, "cannot %s '%s': the replicas' disks are full or failing", verb,
          key);
  else
    fail (op, INF_ERROR_UNREACHABLE, "cannot %s '%s': no replica responded", verb, key);
}

/* Signs the item to write, with a version above @floor. On failure, completes the operation. */
static gboolean
sign_item (Operation *op, gint64 floor)
{
  InfDhtCoordinator *self = op->coordinator;
  gint64 now_unix_us = get_time (op), expires_unix_us = op->write.value ? 0 : INF_DHT_DELETED;
  g_autoptr (GError) error = NULL;

  if (op->write.value && op->write.expires_unix_us > 0)
    expires_unix_us = op->write.expires_unix_us;
  else if (op->write.value && op->write.ttl_s > 0)
    expires_unix_us
        = inf_dht_peers_get_expiry_time (op->coordinator->context->peers, op->write.ttl_s);
  /* The clock ignores the versions of other writers, so that none can push it ahead. */
  if (self->last_version < now_unix_us || self->last_version > now_unix_us + G_TIME_SPAN_SECOND)
    self->last_version = now_unix_us;
  gint64 version = ++self->last_version;
  if (version <= floor)
    version = floor + 1 + version % N_VERSION_STEPS;
  g_autoptr (InfDhtItem) item = inf_dht_item_sign (
      self->context->signer, op->write.key, op->write.value, version, expires_unix_us, &error);
  if (!item)
    {
      complete (op, NULL, error);
      return FALSE;
    }
  set_item (&op->item, item);
  return TRUE;
}

static void
send_remaining_copies (Operation *op)
{
  InfDhtContext *context = op->coordinator->context;
  g_autoptr (InfDhtRequest) copy
      = inf_dht_request_new_for_item (INF_DHT_REQUEST_COPY, op->stored_item);
  InfDhtPeer *replicas[INF_DHT_N_REPLICAS];
  guint n_replicas = inf_dht_peers_find_replicas (context->peers, op->quorum.shard, replicas);

  for (guint i = 0; i < n_replicas; i++)
    {
      if (op->stored_item == op->item && inf_dht_quorum_find_vote (&op->quorum, replicas[i]))
        continue;
      if (op->is_in_burst)
        inf_dht_batcher_send_in_background (context->batcher, replicas[i], copy, NULL, NULL);
      else
        inf_dht_batcher_send_copy (context->batcher, replicas[i], copy);
    }
  op->coordinator->burst_end_us = inf_dht_port_get_monotonic_time (&context->port) + BURST_GAP_US;
}

static void begin_write (Operation *op);

/* Returns: whether the first replica has stored the item before @other, which is concurrent with
 * it. A much higher version means instead that the first replica has missed it, or lies. */
static gboolean
has_taken_effect (Operation *op, const InfDhtItem *other)
{
  return !op->quorum.needs_all && !op->quorum.includes_self
         && get_vote (op, 0)->response->status == INF_DHT_STATUS_OK
         && other->version < op->item->version + TIME_TOLERANCE_US;
}

static void
on_written (gpointer data)
{
  Operation *op = data;
  gint64 floor = 0;

  for (guint i = 0; i < op->quorum.votes->len; i++)
    {
      const InfDhtVote *vote = get_vote (op, i);

      if (!inf_dht_vote_is_accepted (vote) || !check_vote (vote, op))
        continue;
      const InfDhtItem *other = open_item (op, vote);
      /* An item with a lower version has won by its rank. */
      if (!other || other->version < op->item->version || op->write.is_conditional
          || op->n_retries >= MAX_RETRIES || has_taken_effect (op, other))
        set_item (&op->stored_item, op->item);
      else
        floor = MAX (floor, other->version);
    }
  if (floor > 0)
    {
      op->n_retries++;
      if (sign_item (op, floor))
        begin_write (op);
    }
  else if (op->stored_item)
    {
      send_remaining_copies (op);
      return_item (op, op->stored_item, op->write.value != NULL);
    }
  else
    fail_for_replicas (op);
}

static void
begin_write (Operation *op)
{
  g_autoptr (InfDhtRequest) request
      = inf_dht_request_new_for_item (INF_DHT_REQUEST_WRITE, op->item);

  inf_dht_quorum_ask (&op->quorum, request, on_written);
}

static void
fail_for_conflict (Operation *op, const InfDhtItem *item)
{
  if (inf_dht_item_is_live (item, get_time (op)))
    fail (op, INF_ERROR_EXISTS,
          "version conflict: '%s' now has version %" G_GINT64_FORMAT "; nothing was changed",
          op->write.key, item->version);
  else
    fail (op, INF_ERROR_EXISTS, "version conflict: '%s' does not exist; nothing was changed",
          op->write.key);
}

static void begin_decision (Operation *op);

static void
on_decided (gpointer data)
{
  Operation *op = data;
  const InfDhtVote *vote = get_vote (op, 0);
  gboolean is_accepted = inf_dht_vote_is_accepted (vote);
  const InfDhtItem *other = is_accepted ? open_item (op, vote) : NULL;
  InfDhtStatus status = is_accepted ? vote->response->status : INF_DHT_STATUS_INVALID;
  /* A refusal must come with an item that the read did not return. The exception is an item that
   * has just expired by the replica's clock. */
  gboolean is_proven
      = other
        && (!op->newest || other->version > op->newest->version
            || (other->version == op->newest->version
                && (other->position != op->newest->position
                    || ABS (other->expires_unix_us - get_time (op)) < TIME_TOLERANCE_US)));

  if (status == INF_DHT_STATUS_OK)
    {
      set_item (&op->stored_item, op->item);
      begin_write (op);
    }
  else if (status == INF_DHT_STATUS_CONFLICT && is_proven)
    fail_for_conflict (op, other);
  else if (status == INF_DHT_STATUS_SUPERSEDED && is_proven && op->n_decisions < MAX_DECISIONS / 2)
    {
      if (sign_item (op, other->version))
        begin_decision (op);
    }
  else
    {
      inf_dht_quorum_exclude (&op->quorum, vote->peer);
      begin_decision (op);
    }
}

static void
begin_decision (Operation *op)
{
  InfDhtPeer *first = inf_dht_quorum_find_first (&op->quorum);
  g_autoptr (InfDhtRequest) request
      = inf_dht_request_new_for_item (INF_DHT_REQUEST_WRITE_IF, op->item);

  request->if_version = op->write.if_version;
  if (first && op->n_decisions++ < MAX_DECISIONS)
    inf_dht_quorum_ask_peers (&op->quorum, &first, 1, request, on_decided);
  else
    fail_for_replicas (op);
}

static void
continue_write (Operation *op)
{
  guint64 version = inf_dht_item_get_live_version (op->newest, get_time (op));
  /* A key that could not be read must stay deleted when its replicas return. */
  gboolean is_unknown = op->is_stale || op->are_replicas_offline;

  if (op->write.is_conditional && version != op->write.if_version && op->are_replicas_offline)
    fail (op, INF_ERROR_UNREACHABLE, "cannot check the version of '%s': its replicas are offline",
          op->write.key);
  else if (op->write.is_conditional && version != op->write.if_version)
    fail_for_conflict (op, op->newest);
  else if (!op->write.value && version == 0 && !is_unknown)
    fail (op, INF_ERROR_NOT_FOUND, "key '%s' not found", op->write.key);
  else if (!sign_item (op, op->newest ? op->newest->version : 0))
    return;
  else if (op->write.is_conditional)
    begin_decision (op);
  else
    begin_write (op);
}

static void
continue_watch (Operation *op)
{
  gint64 now_unix_us = get_time (op), delay_us = op->has_changed ? 0 : WATCH_POLL_US;
  guint64 version = inf_dht_item_get_live_version (op->newest, now_unix_us);

  if (!op->func || (version != op->write.if_version && !op->are_replicas_offline))
    {
      return_item (op, op->newest, version != 0);
      return;
    }
  if (version != 0 && op->newest->expires_unix_us != 0)
    delay_us = MIN (delay_us, op->newest->expires_unix_us - now_unix_us);
  op->is_waiting = TRUE;
  inf_dht_timer_start (&op->timer, delay_us);
}

static void begin_read (gpointer data);

static void
on_repaired (gpointer data)
{
  Operation *op = data;
  const InfDhtVote *first
      = inf_dht_quorum_find_vote (&op->quorum, inf_dht_quorum_find_first (&op->quorum));

  if (op->quorum.request->type == INF_DHT_REQUEST_COPY && first && first->response
      && first->response->status == INF_DHT_STATUS_SUPERSEDED && op->n_rereads++ < MAX_RETRIES)
    begin_read (op);
  else if (op->kind == OPERATION_WRITE)
    continue_write (op);
  else if (op->kind == OPERATION_WATCH)
    continue_watch (op);
  else if (op->are_replicas_offline)
    fail (op, INF_ERROR_UNREACHABLE, "key '%s' not found; its replicas are offline", op->write.key);
  else
    return_item (op, op->newest, inf_dht_item_is_live (op->newest, get_time (op)));
}

/* Sets the newest item that was read, and what is known about its reliability.
 *
 * Returns: the number of valid responses */
static guint
evaluate_read (Operation *op)
{
  guint n_valid = 0, n_stale = 0, n_offline = 0;
  gboolean has_established = FALSE;

  for (guint i = 0; i < op->quorum.votes->len; i++)
    has_established |= get_vote (op, i)->response && get_vote (op, i)->response->is_established;
  set_item (&op->newest, NULL);
  for (guint i = 0; i < op->quorum.votes->len; i++)
    {
      const InfDhtVote *vote = get_vote (op, i);

      if (!inf_dht_vote_is_accepted (vote) || !check_vote (vote, op))
        continue;
      n_valid++;
      n_stale += vote->response->is_stale;
      n_offline += vote->response->are_replicas_offline;
      InfDhtItem *item = open_item (op, vote);
      /* A node that was away for long may have an item whose tombstone has been purged. */
      if (item && has_established && vote->response->is_stale && !vote->response->is_established
          && item->version < get_time (op) - INF_DHT_MAX_ABSENCE_US)
        continue;
      if (item && inf_dht_item_supersedes (item, op->newest))
        set_item (&op->newest, item);
    }
  op->is_stale = n_stale == n_valid;
  op->are_replicas_offline = !op->newest
                             && (2 * n_offline > n_valid
                                 || inf_dht_peers_are_replicas_offline (
                                     op->coordinator->context->peers, op->quorum.shard));
  return n_valid;
}

/* @ret_may_reconnect: (out): whether one of the replicas has failed only recently
 *
 * Returns: whether the read has missed all replicas, although gossip reports them as alive */
static gboolean
has_missed_all_replicas (Operation *op, gboolean *ret_may_reconnect)
{
  const GPtrArray *order
      = inf_dht_peers_get_order (op->coordinator->context->peers, op->quorum.shard);

  *ret_may_reconnect = FALSE;
  for (guint i = 0; i < MIN (order->len, INF_DHT_N_REPLICAS); i++)
    {
      const InfDhtPeer *peer = order->pdata[i];
      const InfDhtVote *vote = inf_dht_quorum_find_vote (&op->quorum, peer);

      if ((vote && vote->response) || peer->departure != INF_DHT_STAYING)
        return FALSE;
      *ret_may_reconnect |= !peer->is_unreachable || peer->n_failures <= MAX_RECONNECT_FAILURES;
    }
  return TRUE;
}

static void
on_read (gpointer data)
{
  Operation *op = data;
  g_autoptr (GPtrArray) outdated = g_ptr_array_new ();
  guint n_valid = evaluate_read (op);
  gboolean may_reconnect;

  if (!op->newest && has_missed_all_replicas (op, &may_reconnect))
    {
      if (may_reconnect
          && inf_dht_port_get_monotonic_time (&op->coordinator->context->port)
                 < op->reconnect_deadline_us)
        {
          inf_dht_timer_start (&op->timer, RECONNECT_POLL_US);
          return;
        }
      op->are_replicas_offline = TRUE;
    }
  if (n_valid == 0)
    {
      if (op->seen->len == 0 && inf_dht_vote_is_accepted (get_vote (op, 0)))
        fail (op, INF_ERROR_CORRUPT, "cannot read '%s': no replica has a valid copy",
              op->write.key);
      else
        fail_for_replicas (op);
      return;
    }
  for (guint i = 0; op->newest && i < op->quorum.votes->len; i++)
    {
      const InfDhtVote *vote = get_vote (op, i);
      const InfDhtItem *item = inf_dht_vote_is_accepted (vote) ? open_item (op, vote) : NULL;

      if (inf_dht_vote_is_accepted (vote) && inf_dht_peer_is_usable (vote->peer)
          && !(item && item->position == op->newest->position))
        g_ptr_array_add (outdated, vote->peer);
    }
  if (outdated->len == 0)
    {
      on_repaired (op);
      return;
    }
  g_autoptr (InfDhtRequest) copy = inf_dht_request_new_for_item (INF_DHT_REQUEST_COPY, op->newest);
  inf_dht_quorum_ask_peers (&op->quorum, (InfDhtPeer **)outdated->pdata, outdated->len, copy,
                            on_repaired);
}

static void
begin_read (gpointer data)
{
  Operation *op = data;
  g_autoptr (InfDhtRequest) request = inf_dht_request_new_for_key (
      op->kind == OPERATION_WATCH ? INF_DHT_REQUEST_WATCH : INF_DHT_REQUEST_READ, op->write.key);

  if (op->is_waiting)
    op->n_rereads = 0;
  op->is_waiting = FALSE;
  op->has_changed = FALSE;
  g_ptr_array_set_size (op->seen, 0);
  inf_dht_quorum_clear (&op->quorum);
  inf_dht_quorum_ask (&op->quorum, request, on_read);
}

/* Returns: (transfer none) (nullable): the operation, unless it has already failed */
static Operation *
add_operation (InfDhtCoordinator *self, OperationKind kind, const InfDhtWrite *write,
               InfDhtEntryFunc func, gpointer user_data)
{
  const InfPeerId *own_id = &inf_dht_peers_get_self (self->context->peers)->id;
  g_autoptr (GError) error = NULL;

  if (!inf_dht_key_check (write->key, &error)
      || (kind == OPERATION_WRITE && !inf_dht_key_check_writer (write->key, own_id, &error)))
    {
      func (NULL, error, user_data);
      return NULL;
    }
  Operation *op = g_new0 (Operation, 1);
  *op = (Operation){ self, kind, *write, func, user_data };
  op->write.key = g_strdup (write->key);
  op->write.value = write->value ? g_bytes_ref (write->value) : NULL;
  op->seen = g_ptr_array_new_with_free_func (inf_record_unref);
  op->timer = (InfDhtTimer){ &self->context->port, begin_read, op };
  op->reconnect_deadline_us
      = inf_dht_port_get_monotonic_time (&self->context->port) + RECONNECT_TIMEOUT_US;
  /* A submitter stores all keys of its jobs, and decides the conditional writes to them. */
  gboolean is_own_job
      = inf_dht_key_is_of_job (write->key) && inf_dht_key_check_writer (write->key, own_id, NULL);
  op->quorum = (InfDhtQuorum){ self->context, inf_dht_key_get_shard (write->key), is_own_job,
                               check_vote, op };
  g_hash_table_add (self->operations, op);
  return op;
}

void
inf_dht_coordinator_get (InfDhtCoordinator *self, const char *key, InfDhtEntryFunc func,
                         gpointer user_data)
{
  Operation *op = add_operation (self, OPERATION_GET, &(InfDhtWrite){ key }, func, user_data);

  if (op)
    begin_read (op);
}

static int
compare_sizes (gconstpointer a, gconstpointer b)
{
  return (*(const guint64 *)a > *(const guint64 *)b) - (*(const guint64 *)a < *(const guint64 *)b);
}

/* Returns: the median of the replicas' estimates, which no single peer can raise */
guint64
inf_dht_coordinator_get_used_bytes (InfDhtCoordinator *self, gboolean is_of_job)
{
  const GPtrArray *peers = inf_dht_peers_list (self->context->peers);
  g_autoptr (GArray) sizes = g_array_new (FALSE, FALSE, sizeof (guint64));

  for (guint i = 0; i < peers->len; i++)
    {
      const InfDhtPeer *peer = peers->pdata[i];
      InfDhtUsage usage
          = peer->is_self ? inf_dht_estimate_usage (self->context, peer) : peer->usage;

      if (peer->is_self || (peer->has_usage && inf_dht_peer_is_usable (peer)))
        g_array_append_vals (sizes, is_of_job ? &usage.job_bytes : &usage.bytes, 1);
    }
  g_array_sort (sizes, compare_sizes);
  return g_array_index (sizes, guint64, (sizes->len - 1) / 2);
}

void
inf_dht_coordinator_write (InfDhtCoordinator *self, const InfDhtWrite *write, InfDhtEntryFunc func,
                           gpointer user_data)
{
  Operation *op = add_operation (self, OPERATION_WRITE, write, func, user_data);
  gboolean is_of_job = inf_dht_key_is_of_job (write->key);

  if (!op)
    return;
  gint64 now_us = inf_dht_port_get_monotonic_time (&self->context->port);
  op->is_in_burst = now_us < self->burst_end_us;
  self->burst_end_us = now_us + BURST_GAP_US;
  if (write->value && g_bytes_get_size (write->value) > INF_DHT_VALUE_MAX_BYTES)
    fail (op, INF_ERROR_TOO_LARGE,
          "the value is too large (%zu bytes; the limit is %d); share it as a file and store its "
          "hash instead" INF_HINT "share it with 'infinity files add'",
          g_bytes_get_size (write->value), INF_DHT_VALUE_MAX_BYTES);
  else if (write->expires_unix_us > 0 && write->expires_unix_us <= get_time (op))
    fail (op, INF_ERROR_EXPIRED, "cannot write '%s': its expiry time has passed", write->key);
  else if (write->value && !inf_dht_signer_is_ranked (self->context->signer, write->key)
           && inf_dht_coordinator_get_used_bytes (self, is_of_job) >= INF_DHT_QUOTA_BYTES)
    {
      /* Refresh the estimates, because keys may have expired or been deleted by others. */
      inf_dht_peers_request_sync (self->context->peers, NULL);
      fail (op, INF_ERROR_TOO_LARGE,
            "cannot write '%s': quota exceeded (%s can store %d MiB); delete some keys, which then "
            "count 128 bytes each for 90 days",
            write->key, is_of_job ? "a node's jobs" : "a node", INF_DHT_QUOTA_BYTES / 1024 / 1024);
    }
  else if (!write->value || write->is_conditional)
    begin_read (op);
  else if (sign_item (op, 0))
    begin_write (op);
}

void
inf_dht_coordinator_watch (InfDhtCoordinator *self, const char *key, guint64 version,
                           InfDhtEntryFunc func, gpointer user_data)
{
  Operation *op = add_operation (self, OPERATION_WATCH,
                                 &(InfDhtWrite){ key, .if_version = version }, func, user_data);

  if (!op)
    return;
  g_queue_push_tail (&self->watches, op);
  begin_read (op);
}

/* Fails the watch that has @user_data with #INF_ERROR_CANCELLED, if it is still running. */
void
inf_dht_coordinator_cancel_watch (InfDhtCoordinator *self, gpointer user_data)
{
  for (GList *link = self->watches.head; link; link = link->next)
    {
      Operation *op = link->data;

      if (!op->func || op->user_data != user_data)
        continue;
      g_autoptr (GError) error = g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED, "cancelled");
      g_steal_pointer (&op->func) (NULL, error, user_data);
      if (op->is_waiting)
        complete (op, NULL, NULL);
      return;
    }
}

/* Makes the watches of @key, or all if it is %NULL, read their key within @delay_us. */
void
inf_dht_coordinator_wake_watches (InfDhtCoordinator *self, const char *key, gint64 delay_us)
{
  for (GList *link = self->watches.head; link; link = link->next)
    {
      Operation *op = link->data;

      if (key && !g_str_equal (key, op->write.key))
        continue;
      op->has_changed = TRUE;
      if (op->is_waiting)
        inf_dht_timer_start (&op->timer, delay_us);
    }
}

InfDhtCoordinator *
inf_dht_coordinator_new (InfDhtContext *context)
{
  InfDhtCoordinator *self = g_new0 (InfDhtCoordinator, 1);

  self->context = context;
  self->operations = g_hash_table_new_full (NULL, NULL, operation_free, NULL);
  return self;
}

/* Fails the running operations with #INF_ERROR_UNREACHABLE. Their functions must not start others.
 */
void
inf_dht_coordinator_free (InfDhtCoordinator *self)
{
  g_hash_table_unref (self->operations);
  g_free (self);
}
