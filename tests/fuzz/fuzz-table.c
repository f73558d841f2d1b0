#include "discovery/table/inf-dht-codec.h"
#include "discovery/table/inf-dht-item.h"
#include "discovery/table/inf-dht-order-message.h"
#include "discovery/table/inf-dht-proof.h"
#include "discovery/table/inf-dht-replica.h"

/* The first byte selects the decoder. Any accepted message must survive re-encoding. */

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

static void
try_request (GBytes *bytes)
{
  g_auto (InfDhtRequest) request = { 0 };
  g_auto (InfDhtRequest) round_trip = { 0 };

  if (!inf_dht_request_decode (&request, bytes, NULL))
    return;
  g_autoptr (GBytes) sent = inf_dht_request_encode (&request);
  g_assert_true (inf_dht_request_decode (&round_trip, sent, NULL));
}

static void
try_reply (GBytes *bytes)
{
  g_auto (InfDhtReply) reply = { 0 };
  g_auto (InfDhtReply) round_trip = { 0 };

  if (!inf_dht_reply_decode (&reply, bytes, NULL))
    return;
  g_autoptr (GBytes) sent = inf_dht_reply_encode (&reply);
  g_assert_true (inf_dht_reply_decode (&round_trip, sent, NULL));
}

static void
try_order (GBytes *bytes)
{
  g_auto (InfDhtOrder) order = { 0 };
  g_auto (InfDhtItem) item = { 0 };

  if (inf_dht_order_decode (&order, bytes, NULL) && order.item)
    inf_dht_item_open (&item, order.key, order.item, NULL);
}

static void
try_outcome (GBytes *bytes)
{
  InfDhtOutcome outcome;

  if (inf_dht_outcome_decode (&outcome, bytes, NULL))
    inf_dht_state_clear (&outcome.state);
}

static void
try_news (GBytes *bytes)
{
  static const InfGridId grid = { { 0 } };
  g_autoptr (GBytes) proof = NULL;
  InfDhtReport report;

  if (inf_dht_news_decode (&proof, &report, bytes, NULL) && proof)
    inf_dht_proof_free (inf_dht_proof_decode (proof, &grid, NULL));
}

static void
try_page (GBytes *bytes)
{
  g_autoptr (GPtrArray) pages = g_ptr_array_new ();
  g_autofree char *prefix = NULL, *after = NULL;
  InfDhtReport report;
  g_autoptr (InfDhtPage) page = inf_dht_page_decode (bytes, "user/", "", &report, NULL);

  inf_dht_page_request_decode (bytes, &prefix, &after, NULL);
  if (page)
    g_ptr_array_add (pages, page);
  inf_dht_page_free (inf_dht_page_merge (pages));
}

static guint64
save (const char *name, GBytes *row, gpointer user_data)
{
  return 1;
}

static void
on_changed (const char *key, gpointer user_data)
{
}

/* Loads the input as the rows of a damaged database. */
static void
try_rows (GBytes *bytes)
{
  static const char *const names[] = { "epoch", "ceiling", "key/user/a" };
  static const InfPeerId self = { { 1 } };
  g_autoptr (InfDhtReplica) replica = inf_dht_replica_new (&self, &self, 1, save, on_changed, NULL);

  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    inf_dht_replica_load (replica, names[i], bytes, NULL);
  inf_dht_replica_start (replica, 1);
  inf_dht_replica_next_number (replica);
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  static void (*const decoders[]) (GBytes *)
      = { try_request, try_reply, try_order, try_outcome, try_news, try_rows, try_page };

  if (size_bytes == 0)
    return 0;
  g_autoptr (GBytes) bytes = g_bytes_new (data + 1, size_bytes - 1);
  decoders[data[0] % G_N_ELEMENTS (decoders)](bytes);
  return 0;
}
