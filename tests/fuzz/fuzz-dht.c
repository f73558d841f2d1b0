#include "discovery/dht/inf-dht-core.h"
#include "fuzz-grid.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Feeds a message from a peer to a DHT node. The first byte selects the method, and whether the
 * rest is a request or the reply to all of the node's calls of that method. The rest is also
 * decoded as a datagram. */

#define N_METHODS 4
#define MAX_CALLS 64

typedef struct
{
  gboolean is_local;
  const InfRpcMethod *method;
  GBytes *request;
  InfDhtReplyFunc func;
  gpointer data;
} Call;

static InfMembership *local, *peer;
static InfDb *db;
static GQueue calls;
/* The timers that have been started, by id. Only those that are due soon run. */
static GArray *timers;

static const InfPeerId *
get_id (InfMembership *membership)
{
  return &inf_membership_get_certificate (membership)->peer_id;
}

static void
call_peer (const InfPeerId *id, const InfRpcMethod *method, gconstpointer request,
           InfDhtReplyFunc func, gpointer data, gpointer user_data)
{
  const Call call = { inf_peer_id_equal (id, get_id (local)), method,
                      inf_message_encode (method->request, request), func, data };

  g_queue_push_tail (&calls, g_memdup2 (&call, sizeof call));
}

static void
call_free (gpointer call)
{
  g_bytes_unref (((Call *)call)->request);
  g_free (call);
}

static guint
add_timeout (gint64 delay_us, GSourceOnceFunc func, gpointer data, gpointer user_data)
{
  g_array_append_val (timers, ((InfDhtTimer){ NULL, func, data, .due_us = delay_us }));
  return timers->len;
}

static void
remove_timeout (guint id, gpointer user_data)
{
  g_array_index (timers, InfDhtTimer, id - 1).func = NULL;
}

static void
run_timers (void)
{
  for (guint i = 0, n_timers = timers->len; i < n_timers; i++)
    {
      InfDhtTimer *timer = &g_array_index (timers, InfDhtTimer, i);

      if (timer->func && timer->due_us < G_TIME_SPAN_SECOND / 4)
        g_steal_pointer (&timer->func) (timer->data);
    }
}

static gint64
get_time (gpointer user_data)
{
  return FUZZ_NOW_UNIX_US;
}

/* Returns: (transfer full) (nullable): the reply, which must be a valid message */
static gpointer
serve (InfDhtCore *core, InfMembership *caller, const InfRpcMethod *method, GBytes *bytes)
{
  gpointer request = inf_message_decode (method->request, bytes, NULL);
  gboolean is_durable;
  gpointer reply
      = request ? inf_dht_core_serve (core, get_id (caller), method, request, &is_durable, NULL)
                : NULL;

  inf_record_unref (request);
  if (!reply)
    return NULL;
  g_autoptr (GBytes) encoded = inf_message_encode (method->reply, reply);
  inf_record_unref (reply);
  reply = inf_message_decode (method->reply, encoded, NULL);
  g_assert_nonnull (reply);
  return reply;
}

static void
on_entry (const InfDhtEntry *entry, const GError *error, gpointer user_data)
{
  g_assert_true (!entry != !error);
  g_assert_true (!entry || (entry->version != 0) == (entry->value != NULL));
}

static void
on_page (InfDhtPage *page, const GError *error, gpointer user_data)
{
  g_assert_true (!page != !error);
}

/* The node also stands in for the peer in the calls that @reply does not answer. */
static void
answer_calls (InfDhtCore *core, const InfRpcMethod *method, gpointer reply)
{
  for (guint i = 0; i < MAX_CALLS && calls.length > 0; i++)
    {
      Call *call = g_queue_pop_head (&calls);
      gpointer answer = !call->is_local && call->method == method
                            ? inf_record_ref (reply)
                            : serve (core, local, call->method, call->request);

      /* Different hashes lead to an exchange. */
      if (call->method == &inf_dht_hello_method && method == &inf_dht_exchange_method)
        {
          guint64 hashes[INF_DHT_N_SHARDS];

          memset (hashes, 1, sizeof hashes);
          g_bytes_unref (((InfDhtHashes *)answer)->hashes);
          ((InfDhtHashes *)answer)->hashes = inf_dht_numbers_encode (hashes, INF_DHT_N_SHARDS);
        }
      call->func (answer, call->data);
      inf_record_unref (answer);
      call_free (call);
    }
}

static void
try_reply (InfDhtCore *core, const InfRpcMethod *method, gpointer reply, GBytes *value)
{
  const InfDhtWrite writes[] = { { "a", value, .is_conditional = TRUE, .if_version = 1 }, { "a" } };

  if (method == &inf_dht_list_method)
    inf_dht_lister_list (core->lister, "", "", on_page, NULL);
  else if (method != &inf_dht_batch_method)
    run_timers ();
  else
    {
      for (guint i = 0; i < G_N_ELEMENTS (writes); i++)
        {
          inf_dht_coordinator_write (core->coordinator, &writes[i], on_entry, NULL);
          answer_calls (core, method, reply);
        }
      inf_dht_coordinator_watch (core->coordinator, "a", 0, on_entry, NULL);
    }
  answer_calls (core, method, reply);
  run_timers ();
  answer_calls (core, method, reply);
}

static void
set_up (GBytes *value)
{
  local = fuzz_membership (1);
  peer = fuzz_membership (2);
  timers = g_array_new (FALSE, FALSE, sizeof (InfDhtTimer));
  db = inf_db_open_in_memory (&inf_dht_store_schema, NULL);
  g_autoptr (InfDhtSigner) signer = inf_dht_signer_new (local, NULL);
  g_autoptr (InfDhtItem) item = inf_dht_item_sign (signer, "a", value, 1, 0, NULL);
  g_assert_true (inf_dht_store_put (db, item, NULL));
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  static const InfDhtPort port
      = { call_peer, NULL, add_timeout, remove_timeout, get_time, get_time };
  g_autoptr (GBytes) value = g_bytes_new_static ("1", 1);

  if (size == 0)
    return 0;
  const InfRpcMethod *method = inf_dht_methods[data[0] % N_METHODS];
  gboolean is_reply = data[0] / N_METHODS % 2;
  g_autoptr (GBytes) bytes = g_bytes_new (data + 1, size - 1);
  g_autoptr (InfDhtDatagram) datagram = inf_dht_datagram_decode (bytes);
  if (datagram)
    g_assert_cmpuint (g_bytes_get_size (datagram->content.hashes), ==, INF_DHT_N_SHARDS * 8);
  gpointer message = inf_message_decode (is_reply ? method->reply : method->request, bytes, NULL);
  if (!message)
    return 0;
  if (!db)
    set_up (value);
  inf_db_run (db, "BEGIN", NULL);
  InfDhtCore *core = inf_dht_core_new (local, NULL, db, &port);
  inf_dht_peers_set_online (core->context.peers, get_id (peer), 1,
                            inf_membership_get_certificate (peer));
  if (is_reply)
    try_reply (core, method, message, value);
  else
    inf_record_unref (serve (core, peer, method, bytes));
  inf_dht_core_free (core);
  inf_db_run (db, "ROLLBACK", NULL);
  g_queue_clear_full (&calls, call_free);
  g_array_set_size (timers, 0);
  inf_record_unref (message);
  return 0;
}
