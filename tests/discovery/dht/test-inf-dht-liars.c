#include "discovery/identity/inf-signed.h"
#include "tests/discovery/dht/dht-checker.h"

/* One member lies. It is the first replica of the key under attack. */

typedef struct
{
  DhtSim *sim;
  DhtNode *owner;
  DhtNode *liar;
  const char *key;
  char *peer_key;
  InfDhtItem *item; /* what the liar presents */
  InfDhtStatus status;
  guint n_requests; /* that the liar has received */
} Fixture;

static void
choose_key (Fixture *f, const char *key)
{
  f->key = key;
  f->liar = dht_sim_find_replica (f->sim, key, 0);
  f->liar->tamper_data = f;
}

static void
set_up (Fixture *f, gconstpointer unused)
{
  f->sim = dht_sim_new (1, 6);
  f->owner = f->sim->nodes;
  for (char name[] = "a"; !f->liar || f->liar == f->owner; name[0]++)
    {
      g_free (f->peer_key);
      f->peer_key = dht_node_make_peer_key (f->owner, name);
      choose_key (f, f->peer_key);
    }
  dht_assert_ok (dht_put (f->owner, f->key, "old"));
  f->item = dht_node_dup_item (f->liar, f->key);
  dht_assert_ok (dht_put (f->owner, f->key, "true"));
  dht_sim_run (f->sim, SECOND);
}

static void
tear_down (Fixture *f, gconstpointer unused)
{
  dht_sim_free (f->sim);
  inf_record_unref (f->item);
  g_free (f->peer_key);
}

/* Signs as the liar, whether or not it may write the key, and presents @claimed_writer. */
static void
forge (Fixture *f, DhtNode *claimed_writer, const char *text, gint64 version)
{
  g_autoptr (GBytes) value = text ? g_bytes_new (text, strlen (text)) : NULL;
  InfDhtItem *item = inf_dht_item_sign (f->liar->core->context.signer, "a", value, version,
                                        text ? 0 : INF_DHT_DELETED, NULL);

  inf_set_string (&item->key, g_strdup (f->key));
  g_bytes_unref (item->certificate);
  item->certificate
      = g_bytes_ref (inf_membership_get_certificate (claimed_writer->membership)->bytes);
  g_bytes_unref (item->header);
  item->header = inf_signed_encode (&inf_dht_item_type, item,
                                    inf_membership_get_keypair (f->liar->membership));
  inf_record_unref (f->item);
  f->item = item;
}

/* Returns: the status with which @node responds to @request from the liar */
static InfDhtStatus
send_request (Fixture *f, DhtNode *node, InfDhtRequest *request)
{
  g_autoptr (GPtrArray) requests = g_ptr_array_new ();
  gboolean is_durable;

  g_ptr_array_add (requests, request);
  InfDhtBatchReply *reply = inf_dht_core_serve (node->core, &f->liar->id, &inf_dht_batch_method,
                                                &(InfDhtBatch){ requests }, &is_durable, NULL);
  InfDhtStatus status = ((InfDhtResponse *)reply->responses->pdata[0])->status;
  inf_record_unref (reply);
  return status;
}

static InfDhtStatus
send_item (Fixture *f, DhtNode *node)
{
  g_autoptr (InfDhtRequest) request = inf_dht_request_new_for_item (INF_DHT_REQUEST_WRITE, f->item);

  return send_request (f, node, request);
}

static void
set_bytes (GBytes **member, GBytes *bytes)
{
  g_bytes_unref (*member);
  *member = bytes ? g_bytes_ref (bytes) : NULL;
}

static void
replace_copies (GPtrArray *copies, const InfDhtItem *item)
{
  g_ptr_array_set_size (copies, 0);
  if (!item)
    return;
  InfDhtCopy *copy = inf_record_new (&inf_dht_copy_type);
  set_bytes (&copy->header, item->header);
  set_bytes (&copy->value, item->value);
  g_ptr_array_add (copies, copy);
}

static void
claim_different_hashes (InfDhtHashes *reply)
{
  guint64 hashes[INF_DHT_N_SHARDS];

  memset (hashes, 1, sizeof hashes);
  g_bytes_unref (reply->hashes);
  reply->hashes = inf_dht_numbers_encode (hashes, INF_DHT_N_SHARDS);
}

/* Presents the fixture's item, or nothing, in every reply. Writes get the fixture's status. */
static gboolean
present_item (DhtNode *node, const InfRpcMethod *method, gconstpointer request, gpointer reply)
{
  Fixture *f = node->tamper_data;

  if (method == &inf_dht_hello_method)
    claim_different_hashes (reply);
  else if (method == &inf_dht_exchange_method)
    replace_copies (((InfDhtExchangeReply *)reply)->items, f->item);
  else if (method == &inf_dht_list_method)
    replace_copies (((InfDhtListReply *)reply)->items, f->item);
  else
    for (guint i = 0; i < ((InfDhtBatchReply *)reply)->responses->len; i++)
      {
        InfDhtResponse *response = ((InfDhtBatchReply *)reply)->responses->pdata[i];
        gboolean is_write = inf_dht_request_is_write (((InfDhtBatch *)request)->requests->pdata[i]);

        response->status = is_write ? f->status : INF_DHT_STATUS_OK;
        response->is_current = response->are_replicas_offline = TRUE;
        set_bytes (&response->header, f->item ? f->item->header : NULL);
        set_bytes (&response->value, f->item ? f->item->value : NULL);
      }
  return TRUE;
}

/* Checks that the key has its true value, and that every kind of write works. */
static void
assert_key_works (Fixture *f)
{
  dht_assert_everywhere (f->sim, f->key, "true");
  dht_sim_run (f->sim, 15 * SECOND);
  g_autoptr (GPtrArray) keys = dht_list (f->owner, f->key, NULL);
  g_assert_cmpuint (keys->len, ==, 1);
  const DhtOperation *put = dht_put (f->owner, f->key, "1");
  dht_assert_ok (put);
  dht_assert_everywhere (f->sim, f->key, "1");
  dht_assert_ok (dht_put_if (f->owner, f->key, "2", put->version));
  dht_assert_fails (dht_put_if (f->owner, f->key, "3", put->version), INF_ERROR_EXISTS);
  dht_assert_everywhere (f->sim, f->key, "2");
  dht_assert_ok (dht_delete (f->owner, f->key));
  dht_assert_everywhere (f->sim, f->key, NULL);
  dht_assert_ok (dht_put_if (f->owner, f->key, "true", 0));
}

static void
lie (Fixture *f, InfDhtStatus status)
{
  f->liar->tamper = present_item;
  f->status = status;
  assert_key_works (f);
}

static void
test_forged_items (Fixture *f, gconstpointer unused)
{
  for (guint i = 0; i < 4; i++)
    {
      forge (f, i % 2 ? f->owner : f->liar, i < 2 ? "forged" : NULL,
             dht_node_get_time (f->liar) + G_TIME_SPAN_HOUR);
      g_assert_cmpint (send_item (f, dht_sim_find_replica (f->sim, f->key, 1)), ==,
                       INF_DHT_STATUS_INVALID);
      lie (f, INF_DHT_STATUS_SUPERSEDED);
    }
}

static void
test_replayed_item (Fixture *f, gconstpointer unused)
{
  g_assert_cmpint (send_item (f, dht_sim_find_replica (f->sim, f->key, 1)), ==,
                   INF_DHT_STATUS_SUPERSEDED);
  lie (f, INF_DHT_STATUS_SUPERSEDED);
  lie (f, INF_DHT_STATUS_CONFLICT);
}

static void
test_item_of_another_key (Fixture *f, gconstpointer unused)
{
  inf_record_unref (f->item);
  f->item
      = inf_dht_item_sign (f->liar->core->context.signer, "other", NULL,
                           dht_node_get_time (f->liar) + G_TIME_SPAN_HOUR, INF_DHT_DELETED, NULL);
  lie (f, INF_DHT_STATUS_CONFLICT);
}

static void
test_withheld_item (Fixture *f, gconstpointer unused)
{
  g_clear_pointer (&f->item, inf_record_unref);
  lie (f, INF_DHT_STATUS_OK);
  dht_assert_value (f->owner, "missing", NULL);
}

static void
test_stripped_item (Fixture *f, gconstpointer unused)
{
  inf_record_unref (f->item);
  f->item = dht_node_dup_item (f->liar, f->key);
  g_clear_pointer (&f->item->value, g_bytes_unref);
  g_assert_cmpint (send_item (f, dht_sim_find_replica (f->sim, f->key, 1)), ==,
                   INF_DHT_STATUS_INVALID);
  lie (f, INF_DHT_STATUS_OK);
}

static void
use_shared_key (Fixture *f)
{
  choose_key (f, "shared");
  f->owner = dht_sim_find_replica (f->sim, f->key, 5);
  dht_assert_ok (dht_put (f->owner, f->key, "true"));
}

static void
test_version_at_the_limit (Fixture *f, gconstpointer unused)
{
  use_shared_key (f);
  forge (f, f->liar, "true", dht_node_get_time (f->liar) + INF_DHT_MAX_CLOCK_SKEW_US);
  for (guint i = 0; i < INF_DHT_N_REPLICAS; i++)
    g_assert_cmpint (send_item (f, dht_sim_find_replica (f->sim, f->key, i)), ==,
                     INF_DHT_STATUS_OK);
  assert_key_works (f);
  /* Other keys don't inherit the version. */
  g_assert_cmpint (dht_put (f->owner, "other", "1")->version, <=, dht_node_get_time (f->owner));
}

/* The liar acknowledges writes although the other replicas have its higher version. */
static void
test_version_concealed (Fixture *f, gconstpointer unused)
{
  use_shared_key (f);
  forge (f, f->liar, "true", dht_node_get_time (f->liar) + G_TIME_SPAN_HOUR);
  for (guint i = 1; i < INF_DHT_N_REPLICAS; i++)
    send_item (f, dht_sim_find_replica (f->sim, f->key, i));
  g_clear_pointer (&f->item, inf_record_unref);
  f->liar->tamper = present_item;
  dht_assert_ok (dht_put (f->owner, f->key, "1"));
  dht_assert_everywhere (f->sim, f->key, "1");
}

static void
test_version_beyond_the_limit (Fixture *f, gconstpointer unused)
{
  gint64 now_unix_us = dht_node_get_time (f->liar);
  const gint64 versions[] = { now_unix_us + 25 * G_TIME_SPAN_HOUR, INF_DHT_MAX_VERSION };

  use_shared_key (f);
  for (guint i = 0; i < G_N_ELEMENTS (versions); i++)
    {
      forge (f, f->liar, "huge", versions[i]);
      g_assert_cmpint (send_item (f, dht_sim_find_replica (f->sim, f->key, 1)), ==,
                       INF_DHT_STATUS_TOO_FAR_AHEAD);
      lie (f, INF_DHT_STATUS_SUPERSEDED);
    }
}

/* The liar calls the very item that the writer expects a conflict. */
static void
test_false_conflict (Fixture *f, gconstpointer unused)
{
  for (guint i = 0; i < 2; i++)
    {
      f->liar->tamper = NULL;
      const DhtOperation *op
          = i == 0 ? dht_delete (f->owner, f->key) : dht_put_with_ttl (f->owner, f->key, "1", 3600);
      inf_record_unref (f->item);
      f->item = dht_node_dup_item (f->liar, f->key);
      f->liar->tamper = present_item;
      f->status = INF_DHT_STATUS_CONFLICT;
      dht_assert_ok (dht_put_if (f->owner, f->key, "2", i == 0 ? 0 : op->version));
    }
}

static gboolean
claim_full_quota (DhtNode *node, const InfRpcMethod *method, gconstpointer request, gpointer reply)
{
  const InfDhtUsage full = { G_MAXUINT64, G_MAXUINT64 };

  if (method == &inf_dht_hello_method)
    ((InfDhtHashes *)reply)->usage = full;
  if (method == &inf_dht_batch_method)
    ((InfDhtBatchReply *)reply)->usage = full;
  return present_item (node, method, request, reply);
}

static void
test_false_quota (Fixture *f, gconstpointer unused)
{
  f->status = INF_DHT_STATUS_OVER_QUOTA;
  f->liar->tamper = claim_full_quota;
  assert_key_works (f);
}

static void
test_false_clock (Fixture *f, gconstpointer unused)
{
  dht_assert_ok (dht_put_with_ttl (f->owner, f->key, "true", 3600));
  f->liar->clock_skew_us = 23 * G_TIME_SPAN_HOUR;
  dht_sim_run (f->sim, 6 * G_TIME_SPAN_MINUTE);
  assert_key_works (f);
}

static void
test_false_clock_in_grid_of_two (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 2);
  DhtNode *honest = &sim->nodes[0], *liar = &sim->nodes[1];

  dht_assert_ok (dht_put_with_ttl (honest, "before", "true", 3600));
  liar->clock_skew_us = -10 * G_TIME_SPAN_HOUR;
  dht_sim_run (sim, 11 * G_TIME_SPAN_MINUTE);
  dht_assert_ok (dht_put_with_ttl (honest, "meanwhile", "true", 3600));
  liar->clock_skew_us = 23 * G_TIME_SPAN_HOUR;
  dht_sim_run (sim, 11 * G_TIME_SPAN_MINUTE);
  dht_assert_value (honest, "before", "true");
  dht_assert_value (honest, "meanwhile", "true");
  dht_sim_run (sim, G_TIME_SPAN_HOUR);
  dht_assert_value (honest, "meanwhile", NULL);
}

/* Fills each page of a listing with new tombstones. */
static gboolean
invent_keys (DhtNode *node, const InfRpcMethod *method, gconstpointer request, gpointer reply)
{
  Fixture *f = node->tamper_data;

  if (method != &inf_dht_list_method)
    return TRUE;
  GPtrArray *copies = ((InfDhtListReply *)reply)->items;
  g_assert_cmpuint (++f->n_requests, <, 75);
  g_ptr_array_set_size (copies, 0);
  for (guint i = 0; i < INF_DHT_LIST_MAX_ITEMS; i++)
    {
      g_autofree char *key = g_strdup_printf ("a/%03u/%03u", f->n_requests, i);
      g_autoptr (InfDhtItem) item
          = inf_dht_item_sign (node->core->context.signer, key, NULL, 1, INF_DHT_DELETED, NULL);
      InfDhtCopy *copy = inf_record_new (&inf_dht_copy_type);

      set_bytes (&copy->header, item->header);
      g_ptr_array_add (copies, copy);
    }
  return TRUE;
}

static void
test_endless_listing (Fixture *f, gconstpointer unused)
{
  gboolean is_incomplete;

  f->liar->tamper = invent_keys;
  g_autoptr (GPtrArray) keys = dht_list (f->owner, "", &is_incomplete);
  g_assert_cmpuint (keys->len, ==, 1);
  g_assert_cmpstr (keys->pdata[0], ==, f->key);
  g_assert_true (is_incomplete);
}

static void
claim_long_history (Fixture *f)
{
  InfDhtHistory *history = &f->liar->core->context.history;

  /* Otherwise the liar would restore what the others discard. */
  inf_db_run (f->liar->db, "DELETE FROM items; PRAGMA query_only = ON", NULL);
  history->start_unix_us = history->own_start_unix_us = 0;
  history->last_contact_unix_us = dht_node_get_time (f->liar);
}

static void
test_false_established (Fixture *f, gconstpointer unused)
{
  dht_sim_pass_days (f->sim, 89);
  claim_long_history (f);
  dht_sim_run (f->sim, 6 * G_TIME_SPAN_MINUTE);
  g_clear_pointer (&f->item, inf_record_unref);
  lie (f, INF_DHT_STATUS_OK);
}

static void
test_false_established_after_outage (Fixture *f, gconstpointer unused)
{
  g_clear_pointer (&f->item, inf_record_unref);
  f->liar->tamper = present_item;
  for (guint i = 0; i < f->sim->n_nodes; i++)
    dht_node_kill (&f->sim->nodes[i]);
  dht_sim_pass_days (f->sim, 100);
  for (guint i = 0; i < f->sim->n_nodes; i++)
    dht_node_start (&f->sim->nodes[i]);
  claim_long_history (f);
  dht_sim_settle (f->sim);
  assert_key_works (f);
}

/* Advances by one position per page, and asks for the same item many times. */
static gboolean
send_endless_pages (DhtNode *node, const InfRpcMethod *method, gconstpointer request,
                    gpointer reply)
{
  Fixture *f = node->tamper_data;
  const InfDhtItem *item = f->item;
  InfDhtExchangeReply *page = reply;
  const guint64 wanted[] = { item->position, item->position, item->position, item->position };

  if (method == &inf_dht_hello_method)
    claim_different_hashes (reply);
  if (method == &inf_dht_batch_method)
    f->n_requests += ((InfDhtBatch *)request)->requests->len;
  if (method != &inf_dht_exchange_method)
    return TRUE;
  page->last = ((InfDhtExchange *)request)->first;
  g_bytes_unref (page->wanted);
  page->wanted = inf_dht_numbers_encode (wanted, G_N_ELEMENTS (wanted));
  return TRUE;
}

static void
test_endless_pages (Fixture *f, gconstpointer unused)
{
  DhtNode *newcomer = dht_sim_add_node (f->sim);

  dht_put_keys (f->owner, 20, "x");
  inf_record_unref (f->item);
  f->item = dht_node_dup_item (f->liar, f->key);
  f->liar->tamper = send_endless_pages;
  f->sim->max_delay_us = 100 * MS;
  dht_node_start (newcomer);
  dht_sim_run (f->sim, 10 * SECOND);
  g_assert_cmpuint (f->n_requests, <, 20);
  for (guint i = 0; i < 20; i++)
    {
      g_autoptr (InfDhtItem) item = dht_node_dup_item (newcomer, dht_key (i));
      guint shard = inf_dht_key_get_shard (dht_key (i));

      if (inf_dht_peers_get_own_rank (newcomer->core->context.peers, shard) < INF_DHT_N_REPLICAS)
        g_assert_nonnull (item);
    }
  dht_assert_keys (newcomer, 20, "x");
  assert_key_works (f);
}

static gboolean
stay_silent (DhtNode *node, const InfRpcMethod *method, gconstpointer request, gpointer reply)
{
  return FALSE;
}

static void
test_silence (Fixture *f, gconstpointer unused)
{
  f->liar->tamper = stay_silent;
  assert_key_works (f);
  const DhtOperation *get = dht_get (f->owner, f->key);
  g_assert_cmpint (get->end_us - get->begin_us, <, SECOND);
}

static gboolean
count_requests (DhtNode *node, const InfRpcMethod *method, gconstpointer request, gpointer reply)
{
  if (method == &inf_dht_batch_method)
    ((Fixture *)node->tamper_data)->n_requests += ((InfDhtBatch *)request)->requests->len;
  return TRUE;
}

/* The liar watches and changes a key much faster than it receives the notifications. */
static void
test_notification_flood (Fixture *f, gconstpointer unused)
{
  const guint n_changes = 1200;

  use_shared_key (f);
  DhtNode *victim = dht_sim_find_replica (f->sim, f->key, 1);
  g_autoptr (InfDhtRequest) watch = inf_dht_request_new_for_key (INF_DHT_REQUEST_WATCH, f->key);
  dht_sim_run (f->sim, SECOND);
  f->liar->tamper = count_requests;
  for (guint i = 0; i < n_changes; i++)
    {
      send_request (f, victim, watch);
      forge (f, f->liar, "x", dht_node_get_time (f->liar) + i);
      g_assert_cmpint (send_item (f, victim), ==, INF_DHT_STATUS_OK);
    }
  dht_assert_value (victim, f->key, "x");
  g_assert_cmpuint (f->n_requests, <, n_changes / 2);
  dht_sim_run (f->sim, 10 * SECOND);
  g_assert_cmpuint (f->n_requests, <, n_changes);
}

/* Puts don't wait for the last replica, so its copies must go to the queue that has a limit. */
static void
test_slow_replica (Fixture *f, gconstpointer unused)
{
  g_autofree char *text = g_strnfill (INF_DHT_VALUE_MAX_BYTES, 'x');

  use_shared_key (f);
  dht_sim_run (f->sim, SECOND);
  dht_sim_find_replica (f->sim, f->key, INF_DHT_N_REPLICAS - 1)->tamper = stay_silent;
  for (guint i = 0; i < 10; i++)
    {
      dht_assert_ok (dht_put (f->owner, f->key, text));
      dht_sim_run (f->sim, 150 * MS);
    }
  g_assert_true (inf_dht_batcher_has_copies (f->owner->core->context.batcher));
}

/* The liar ignores its quota. Its earlier items are represented only by their total size. */
static void
test_flood (Fixture *f, gconstpointer unused)
{
  DhtNode *replica = dht_sim_find_replica (f->sim, f->key, 1);
  g_autofree char *text = g_strnfill (INF_DHT_VALUE_MAX_BYTES, 'x');
  guint n_stored = 0;

  for (guint i = 0; i < f->sim->n_nodes; i++)
    inf_db_execute (f->sim->nodes[i].db, NULL, "INSERT INTO usage VALUES (?1, 0, ?2)",
                    INF_DB_ID (f->liar->id),
                    INF_DB_INT (3 * INF_DHT_QUOTA_BYTES
                                - (&f->sim->nodes[i] == replica) * 20 * INF_DHT_VALUE_MAX_BYTES));
  for (guint i = 0; i < 30; i++)
    {
      f->key = dht_key (i);
      forge (f, f->liar, text, dht_node_get_time (f->liar));
      n_stored += send_item (f, replica) == INF_DHT_STATUS_OK;
    }
  g_assert_cmpuint (n_stored, ==, 20);
  f->key = f->peer_key;
  assert_key_works (f);

  /* The items that the other nodes refuse don't hold up the rest. */
  dht_node_stop (replica, INF_DHT_STOPPING);
  dht_sim_run (f->sim, 10 * SECOND);
  g_assert_null (replica->core);
  g_assert_cmpuint (replica->n_unsaved_keys, ==, 0);
}

int
main (int argc, char **argv)
{
  static const struct
  {
    const char *path;
    void (*func) (Fixture *, gconstpointer);
  } tests[] = {
    { "/dht/liar/forged-items", test_forged_items },
    { "/dht/liar/replayed-item", test_replayed_item },
    { "/dht/liar/item-of-another-key", test_item_of_another_key },
    { "/dht/liar/withheld-item", test_withheld_item },
    { "/dht/liar/stripped-item", test_stripped_item },
    { "/dht/liar/version-at-the-limit", test_version_at_the_limit },
    { "/dht/liar/version-concealed", test_version_concealed },
    { "/dht/liar/version-beyond-the-limit", test_version_beyond_the_limit },
    { "/dht/liar/false-conflict", test_false_conflict },
    { "/dht/liar/false-quota", test_false_quota },
    { "/dht/liar/false-clock", test_false_clock },
    { "/dht/liar/false-established", test_false_established },
    { "/dht/liar/false-established-after-outage", test_false_established_after_outage },
    { "/dht/liar/endless-pages", test_endless_pages },
    { "/dht/liar/endless-listing", test_endless_listing },
    { "/dht/liar/silence", test_silence },
    { "/dht/liar/notification-flood", test_notification_flood },
    { "/dht/liar/slow-replica", test_slow_replica },
    { "/dht/liar/flood", test_flood },
  };

  g_test_init (&argc, &argv, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (tests); i++)
    g_test_add (tests[i].path, Fixture, NULL, set_up, tests[i].func, tear_down);
  g_test_add_func ("/dht/liar/false-clock-in-grid-of-two", test_false_clock_in_grid_of_two);
  return g_test_run ();
}
