#include "tests/discovery/dht/dht-checker.h"

/* Listing, watches, namespaces, quotas and failing disks. */

static void
test_keys_are_checked (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 2);
  g_autofree char *peer_key = dht_node_make_peer_key (&sim->nodes[0], "a");
  g_autofree char *job_key = dht_node_make_job_key (&sim->nodes[0], "a");
  g_autofree char *text = g_strnfill (INF_DHT_VALUE_MAX_BYTES + 1, 'x');
  g_autofree char *long_key = g_strnfill (INF_DHT_KEY_MAX_BYTES, 'k');

  dht_assert_ok (dht_put (&sim->nodes[0], peer_key, "1"));
  dht_assert_ok (dht_put (&sim->nodes[0], job_key, ""));
  dht_assert_fails (dht_put (&sim->nodes[1], peer_key, "2"), INF_ERROR_DENIED);
  dht_assert_fails (dht_delete (&sim->nodes[1], job_key), INF_ERROR_DENIED);
  dht_assert_everywhere (sim, job_key, "");
  dht_assert_fails (dht_put (sim->nodes, "a\n", "1"), INF_ERROR_INVALID);
  dht_assert_fails (dht_put (sim->nodes, "a", text), INF_ERROR_TOO_LARGE);
  dht_assert_ok (dht_put_with_ttl (sim->nodes, long_key, text + 1, G_MAXUINT32));
  dht_assert_everywhere (sim, long_key, text + 1);
}

static void
test_listing_has_pages (void)
{
  const guint n_keys = INF_DHT_PAGE_MAX_KEYS + 100;
  g_autoptr (DhtSim) sim = dht_sim_new (1, 2);

  dht_put_keys (sim->nodes, n_keys, "x");
  dht_assert_ok (dht_put (sim->nodes, "key0", "x"));
  dht_assert_ok (dht_delete (sim->nodes, dht_key (INF_DHT_LIST_MAX_ITEMS - 1)));
  dht_assert_ok (dht_put_with_ttl (sim->nodes, dht_key (0), "x", 1));
  dht_sim_run (sim, 2 * SECOND);
  /* The pages of the two replicas end at different keys. */
  inf_db_run (sim->nodes[1].db, "DELETE FROM items WHERE key LIKE '%7'", NULL);
  g_autoptr (GPtrArray) keys = dht_list (&sim->nodes[1], "key/", NULL);
  g_assert_cmpuint (keys->len, ==, n_keys - 2);
}

/* Stores an item without checking it, which is much faster than a put. */
static void
plant_item (DhtNode *node, DhtNode *writer, const char *key, GBytes *value)
{
  g_autoptr (InfDhtItem) item = inf_dht_item_sign (writer->core->context.signer, key, value,
                                                   dht_node_get_time (writer), 0, NULL);

  g_assert_true (inf_dht_store_put (node->db, item, NULL));
}

static void
test_large_shard_is_copied_in_pages (void)
{
  const guint n_keys = 2 * INF_DHT_EXCHANGE_MAX_POSITIONS + 100;
  g_autoptr (DhtSim) sim = dht_sim_new (1, 2);
  g_autoptr (GBytes) small = g_bytes_new ("x", 1);
  g_autoptr (GBytes) large
      = g_bytes_new_take (g_malloc0 (INF_DHT_VALUE_MAX_BYTES), INF_DHT_VALUE_MAX_BYTES);
  InfDhtSummary summaries[2];

  for (guint i = 0, n_planted = 0; n_planted < n_keys; i++)
    {
      char key[16];

      g_snprintf (key, sizeof key, "%x", i);
      if (inf_dht_key_get_shard (key) % 32 != 31)
        continue;
      /* Each node lacks some keys of the other. */
      for (guint j = 0; j < 2; j++)
        if (n_planted % 25 != j)
          plant_item (&sim->nodes[j], sim->nodes, key, n_planted % 100 == 0 ? large : small);
      n_planted++;
    }
  dht_sim_settle (sim);
  for (guint i = 0; i < 2; i++)
    {
      InfDhtStats stats;

      inf_dht_core_get_stats (sim->nodes[i].core, &stats);
      g_assert_cmpuint (stats.n_keys, ==, n_keys);
      inf_dht_store_summarize (sim->nodes[i].db, &summaries[i], NULL);
    }
  g_assert_cmpmem (&summaries[0], sizeof summaries[0], &summaries[1], sizeof summaries[1]);
}

static DhtOperation *
begin_watch (DhtNode *node, const char *key, guint64 version)
{
  DhtOperation *watch
      = dht_begin (node, &(DhtOperation){ DHT_WATCH, { key, .if_version = version } });

  dht_sim_run (node->sim, 3 * SECOND);
  g_assert_cmpint (watch->end_us, ==, 0);
  return watch;
}

static void
assert_notified (DhtOperation *watch, const char *text)
{
  dht_sim_run (watch->node->sim, 200 * MS);
  g_assert_cmpint (watch->end_us, !=, 0);
  g_assert_no_error (watch->error);
  g_assert_cmpstr (watch->text, ==, text);
}

static void
test_watch_reports_changes (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 7);
  DhtNode *watcher = dht_sim_find_replica (sim, "a", 6);
  DhtOperation *watch = begin_watch (watcher, "a", 0);

  dht_sim_run (sim, 5 * G_TIME_SPAN_MINUTE);
  guint64 version = dht_put (sim->nodes, "a", "1")->version;
  assert_notified (watch, "1");
  watch = begin_watch (watcher, "a", version);
  dht_assert_ok (dht_delete (sim->nodes, "a"));
  assert_notified (watch, NULL);
  watch = begin_watch (watcher, "a", dht_put_with_ttl (sim->nodes, "a", "2", 4)->version);
  dht_sim_run (sim, SECOND);
  assert_notified (watch, NULL);
}

static void
test_watch_follows_replicas (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 7);
  DhtNode *watcher = dht_sim_find_replica (sim, "a", 6), *replicas[5];
  DhtOperation *watch = begin_watch (watcher, "a", dht_put (watcher, "a", "1")->version);

  for (guint i = 0; i < 5; i++)
    replicas[i] = dht_sim_find_replica (sim, "a", i);
  for (guint i = 0; i < 5; i++)
    dht_node_stop (replicas[i], INF_DHT_STOPPING);
  dht_sim_run (sim, 5 * SECOND);
  g_assert_cmpint (watch->end_us, ==, 0);
  dht_assert_ok (dht_put (watcher, "a", "2"));
  assert_notified (watch, "2");
}

static void
test_watch_can_be_cancelled (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 2);
  DhtOperation *waiting = begin_watch (sim->nodes, "a", 0);
  DhtOperation *reading = dht_begin (sim->nodes, &(DhtOperation){ DHT_WATCH, { "a" } });

  inf_dht_coordinator_cancel_watch (sim->nodes[0].core->coordinator, waiting);
  inf_dht_coordinator_cancel_watch (sim->nodes[0].core->coordinator, reading);
  dht_assert_fails (waiting, INF_ERROR_CANCELLED);
  dht_assert_fails (reading, INF_ERROR_CANCELLED);
  dht_assert_ok (dht_put (sim->nodes, "a", "1"));
  dht_sim_settle (sim);
}

static void
test_highest_rank_wins (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 6);

  dht_assert_ok (dht_put (sim->nodes, "max/a", "5"));
  dht_assert_ok (dht_put (&sim->nodes[1], "max/a", "3"));
  dht_assert_everywhere (sim, "max/a", "5");
  g_assert_nonnull (dht_put (sim->nodes, "max/a", "no number")->error);
  dht_assert_fails (dht_delete (sim->nodes, "max/a"), INF_ERROR_DENIED);
  dht_assert_fails (dht_put_with_ttl (sim->nodes, "max/a", "9", 10), INF_ERROR_DENIED);

  dht_sim_partition (sim, 0x07);
  dht_assert_ok (dht_put (&sim->nodes[0], "max/a", "8"));
  dht_assert_ok (dht_put (&sim->nodes[5], "max/a", "7"));
  dht_sim_partition (sim, 0);
  dht_sim_settle (sim);
  dht_assert_everywhere (sim, "max/a", "8");
  g_assert_cmpuint (dht_sim_count_copies (sim, "max/a"), ==, 5);
}

static void
test_ranked_keys_survive_long_absence (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 3);

  dht_sim_partition (sim, 0x04);
  dht_assert_ok (dht_put (&sim->nodes[2], "max/a", "5"));
  dht_sim_pass_days (sim, 100);
  dht_sim_partition (sim, 0);
  dht_sim_settle (sim);
  dht_assert_everywhere (sim, "max/a", "5");
}

static void
test_quota (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 1);
  g_autofree char *text = g_strnfill (INF_DHT_VALUE_MAX_BYTES, 'x');
  g_autofree char *job_key = dht_node_make_job_key (sim->nodes, "a");
  const guint n_fitting = INF_DHT_QUOTA_BYTES / INF_DHT_VALUE_MAX_BYTES;
  guint n_keys = 0;

  while (n_keys <= n_fitting && !dht_put (sim->nodes, dht_key (n_keys), text)->error)
    {
      g_ptr_array_set_size (sim->operations, 0);
      n_keys++;
    }
  g_assert_cmpuint (n_keys, >=, n_fitting * 99 / 100);
  dht_assert_fails (dht_put (sim->nodes, "a", "1"), INF_ERROR_TOO_LARGE);
  dht_assert_value (sim->nodes, "a", NULL);
  dht_assert_ok (dht_put (sim->nodes, job_key, text));
  dht_assert_ok (dht_delete (sim->nodes, dht_key (0)));
  dht_assert_ok (dht_put (sim->nodes, "a", "1"));
}

static void
test_quota_is_estimated_for_whole_grid (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 10);
  g_autofree char *text = g_strnfill (10000, 'x');
  InfDhtStats stats;

  dht_put_keys (sim->nodes, 100, text);
  dht_sim_run (sim, SECOND);
  inf_dht_core_get_stats (sim->nodes[0].core, &stats);
  g_assert_cmpuint (stats.used_bytes, >, 800000);
  g_assert_cmpuint (stats.used_bytes, <, 1200000);
  inf_dht_core_get_stats (sim->nodes[1].core, &stats);
  g_assert_cmpuint (stats.used_bytes, ==, 0);
}

static void
set_disk_failing (DhtNode *node, gboolean is_failing)
{
  g_assert_true (inf_db_run (
      node->db, is_failing ? "PRAGMA query_only = ON" : "PRAGMA query_only = OFF", NULL));
}

static void
test_disk_errors (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 4);

  dht_assert_ok (dht_put (sim->nodes, "a", "1"));
  for (guint i = 0; i < 2; i++)
    set_disk_failing (dht_sim_find_replica (sim, "a", i), TRUE);
  const DhtOperation *put = dht_put (sim->nodes, "a", "2");
  dht_assert_everywhere (sim, "a", "2");
  dht_assert_ok (dht_put_if (sim->nodes, "a", "3", put->version));
  dht_sim_settle (sim);
  dht_assert_everywhere (sim, "a", "3");

  for (guint i = 0; i < 4; i++)
    set_disk_failing (&sim->nodes[i], TRUE);
  put = dht_put (sim->nodes, "a", "4");
  dht_assert_fails (put, INF_ERROR_FAILED);
  g_assert_nonnull (strstr (put->error->message, "disks"));

  for (guint i = 0; i < 4; i++)
    set_disk_failing (&sim->nodes[i], FALSE);
  dht_sim_settle (sim);
  g_assert_cmpstr (dht_check_durable (sim, "a"), ==, NULL);
}

static void
damage_values (DhtNode *node)
{
  g_assert_true (inf_db_run (node->db, "UPDATE items SET value = x'00' WHERE key = 'a'", NULL));
}

static void
test_damaged_value_is_repaired (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 3);

  dht_assert_ok (dht_put (sim->nodes, "a", "1"));
  dht_sim_run (sim, SECOND);
  for (guint i = 0; i < 2; i++)
    damage_values (dht_sim_find_replica (sim, "a", i));
  dht_assert_everywhere (sim, "a", "1");
  g_assert_cmpstr (dht_check_durable (sim, "a"), ==, NULL);

  for (guint i = 0; i < 3; i++)
    damage_values (&sim->nodes[i]);
  dht_assert_fails (dht_get (sim->nodes, "a"), INF_ERROR_CORRUPT);
  dht_assert_ok (dht_put (sim->nodes, "a", "2"));
  dht_assert_everywhere (sim, "a", "2");
}

static void
test_damaged_value_does_not_block_handover (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 1);

  dht_put_keys (sim->nodes, 10, "x");
  dht_assert_ok (dht_put (sim->nodes, "a", "1"));
  damage_values (sim->nodes);
  dht_node_start (dht_sim_add_node (sim));
  dht_sim_run (sim, 3 * SECOND);
  dht_node_stop (sim->nodes, INF_DHT_LEAVING_GRID);
  dht_sim_settle (sim);
  g_assert_cmpuint (sim->nodes[0].n_unsaved_keys, <=, 1);
  dht_assert_keys (&sim->nodes[1], 10, "x");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/dht/keys-are-checked", test_keys_are_checked);
  g_test_add_func ("/dht/pages/listing", test_listing_has_pages);
  g_test_add_func ("/dht/pages/large-shard", test_large_shard_is_copied_in_pages);
  g_test_add_func ("/dht/watch/reports-changes", test_watch_reports_changes);
  g_test_add_func ("/dht/watch/follows-replicas", test_watch_follows_replicas);
  g_test_add_func ("/dht/watch/can-be-cancelled", test_watch_can_be_cancelled);
  g_test_add_func ("/dht/ranked/highest-rank-wins", test_highest_rank_wins);
  g_test_add_func ("/dht/ranked/survives-long-absence", test_ranked_keys_survive_long_absence);
  g_test_add_func ("/dht/quota/stops-the-writer", test_quota);
  g_test_add_func ("/dht/quota/covers-whole-grid", test_quota_is_estimated_for_whole_grid);
  g_test_add_func ("/dht/disk/errors", test_disk_errors);
  g_test_add_func ("/dht/disk/damaged-value-is-repaired", test_damaged_value_is_repaired);
  g_test_add_func ("/dht/disk/damaged-value-in-handover",
                   test_damaged_value_does_not_block_handover);
  return g_test_run ();
}
