#include "tests/discovery/dht/dht-checker.h"

/* Nodes stop, fail, are cut off and return. */

#define N_KEYS 40

static DhtSim *
new_filled_grid (guint n_nodes, guint n_keys)
{
  DhtSim *sim = dht_sim_new (1, n_nodes);

  dht_put_keys (sim->nodes, n_keys, "first");
  dht_sim_run (sim, SECOND);
  return sim;
}

static void
assert_converged (DhtSim *sim, guint n_keys)
{
  for (guint i = 0; i < n_keys; i++)
    g_assert_cmpstr (dht_check_durable (sim, dht_key (i)), ==, NULL);
}

static void
wait_until_off (DhtNode *node)
{
  gint64 deadline_us = node->sim->now_us + G_TIME_SPAN_MINUTE / 2;

  while (node->core)
    dht_sim_step (node->sim);
  g_assert_cmpint (node->sim->now_us, <, deadline_us);
  g_assert_cmpuint (node->n_unsaved_keys, ==, 0);
}

static void
test_departures_in_turn (gconstpointer departure)
{
  g_autoptr (DhtSim) sim = new_filled_grid (8, N_KEYS);

  for (guint i = 0; i < 7; i++)
    {
      g_autofree char *key = g_strdup_printf ("after/%u", i);

      dht_node_stop (&sim->nodes[i], GPOINTER_TO_INT (departure));
      wait_until_off (&sim->nodes[i]);
      dht_assert_keys (&sim->nodes[i + 1], N_KEYS, "first");
      dht_assert_ok (dht_put (&sim->nodes[7], key, "x"));
    }
  dht_sim_settle (sim);
  g_autoptr (GPtrArray) keys = dht_list (&sim->nodes[7], "", NULL);
  g_assert_cmpuint (keys->len, ==, N_KEYS + 7);
  dht_assert_value (&sim->nodes[7], "missing", NULL);
}

static void
stop_all_but_last (guint n_nodes, InfDhtDeparture departure)
{
  g_autoptr (DhtSim) sim = new_filled_grid (n_nodes, N_KEYS);
  DhtNode *last = &sim->nodes[n_nodes - 1];

  for (guint i = 0; i < n_nodes - 1; i++)
    dht_node_stop (&sim->nodes[i], departure);
  dht_assert_keys (last, N_KEYS, "first");
  dht_assert_ok (dht_put (last, "during", "x"));
  for (guint i = 0; i < n_nodes - 1; i++)
    wait_until_off (&sim->nodes[i]);
  dht_assert_keys (last, N_KEYS, "first");
  dht_assert_value (last, "during", "x");
  dht_put_keys (last, N_KEYS, "second");
  dht_assert_keys (last, N_KEYS, "second");
}

static void
test_departures_at_once (gconstpointer departure)
{
  stop_all_but_last (8, GPOINTER_TO_INT (departure));
}

static void
test_forty_nodes_stop_at_once (void)
{
  if (g_test_thorough ())
    stop_all_but_last (41, INF_DHT_STOPPING);
  else
    stop_all_but_last (16, INF_DHT_STOPPING);
}

static void
test_last_node_reports_unsaved_keys (void)
{
  g_autoptr (DhtSim) sim = new_filled_grid (2, N_KEYS);

  dht_node_kill (&sim->nodes[1]);
  dht_node_stop (&sim->nodes[0], INF_DHT_LEAVING_GRID);
  dht_sim_run (sim, 10 * SECOND);
  g_assert_null (sim->nodes[0].core);
  g_assert_cmpuint (sim->nodes[0].n_unsaved_keys, ==, N_KEYS);
}

static guint
count_offline_keys (DhtNode *node, guint n_keys)
{
  guint n_offline = 0;

  for (guint i = 0; i < n_keys; i++)
    {
      const DhtOperation *op = dht_get (node, dht_key (i));

      if (op->error)
        g_assert_nonnull (strstr (op->error->message, "replicas are offline"));
      else
        g_assert_cmpstr (op->text, ==, "first");
      n_offline += op->error != NULL;
    }
  return n_offline;
}

static void
test_five_of_eight_lose_power (void)
{
  const guint n_keys = 200;
  g_autoptr (DhtSim) sim = new_filled_grid (8, n_keys);
  DhtNode *victims[5], *survivor = dht_sim_find_replica (sim, dht_key (0), 7);
  gboolean is_incomplete;
  InfDhtStats stats;

  for (guint i = 0; i < 5; i++)
    victims[i] = dht_sim_find_replica (sim, dht_key (0), i);
  for (guint i = 0; i < 5; i++)
    dht_node_kill (victims[i]);
  /* Before and after gossip has noticed */
  for (guint i = 0; i < 2; i++)
    {
      guint n_offline = count_offline_keys (survivor, n_keys);

      g_assert_cmpuint (n_offline, >, 0);
      g_assert_cmpuint (n_offline, <=, n_keys / 20);
      dht_sim_settle (sim);
    }
  g_ptr_array_unref (dht_list (survivor, "", &is_incomplete));
  g_assert_true (is_incomplete);
  inf_dht_core_get_stats (survivor->core, &stats);
  g_assert_cmpuint (stats.n_under_replicated_keys, >=, n_keys * 95 / 100);

  dht_assert_ok (dht_delete (survivor, dht_key (0)));
  for (guint i = 0; i < 5; i++)
    dht_node_start (victims[i]);
  dht_sim_settle (sim);
  assert_converged (sim, n_keys);
  dht_assert_everywhere (sim, dht_key (0), NULL);
  inf_dht_core_get_stats (survivor->core, &stats);
  g_assert_cmpuint (stats.n_under_replicated_keys, ==, 0);
}

static void
put_and_get_on_all_nodes (DhtSim *sim)
{
  for (guint i = 0; i < 3 * sim->n_nodes; i++)
    {
      g_autofree char *text = g_strdup_printf ("%u", sim->operations->len);

      dht_assert_ok (dht_put (&sim->nodes[i % sim->n_nodes], dht_key (i % 5), text));
      dht_assert_everywhere (sim, dht_key (i % 5), text);
    }
}

static void
test_firewall (gconstpointer n_nodes)
{
  g_autoptr (DhtSim) sim = new_filled_grid (GPOINTER_TO_UINT (n_nodes), N_KEYS);

  for (guint i = 0; i < sim->n_nodes; i++)
    for (guint hidden = 0; hidden < 3; hidden++)
      sim->nodes[i].is_blocked[hidden] = i != hidden;
  put_and_get_on_all_nodes (sim);
  dht_sim_settle (sim);
  put_and_get_on_all_nodes (sim);
  g_autoptr (GPtrArray) keys = dht_list (&sim->nodes[7], "", NULL);
  g_assert_cmpuint (keys->len, ==, N_KEYS);
}

static void
test_partition (void)
{
  g_autoptr (DhtSim) sim = new_filled_grid (8, N_KEYS);
  DhtNode *left = &sim->nodes[0], *right = &sim->nodes[7];

  dht_sim_partition (sim, 0xf0);
  dht_assert_keys (left, N_KEYS, "first");
  dht_assert_keys (right, N_KEYS, "first");
  dht_put_keys (left, N_KEYS, "left");
  dht_put_keys (right, N_KEYS / 2, "right");
  dht_sim_settle (sim);
  dht_assert_keys (&sim->nodes[1], N_KEYS, "left");
  dht_assert_keys (&sim->nodes[6], N_KEYS / 2, "right");
  dht_assert_ok (dht_delete (left, dht_key (0)));

  dht_sim_partition (sim, 0);
  dht_sim_settle (sim);
  assert_converged (sim, N_KEYS);
  dht_assert_everywhere (sim, dht_key (0), NULL);
  dht_assert_everywhere (sim, dht_key (1), "right");
  dht_assert_everywhere (sim, dht_key (N_KEYS - 1), "left");
}

static void
test_grid_of_one (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 1);

  dht_assert_ok (dht_put (sim->nodes, "a", "1"));
  dht_node_kill (sim->nodes);
  dht_node_start (sim->nodes);
  const DhtOperation *get = dht_get (sim->nodes, "a");
  g_assert_cmpstr (get->text, ==, "1");
  g_assert_false (get->is_stale);
  dht_assert_ok (dht_put_if (sim->nodes, "a", "2", get->version));
  dht_assert_ok (dht_delete (sim->nodes, "a"));
  dht_assert_fails (dht_delete (sim->nodes, "a"), INF_ERROR_NOT_FOUND);
}

static void
test_grid_of_two (void)
{
  g_autoptr (DhtSim) sim = new_filled_grid (2, N_KEYS);
  DhtNode *a = &sim->nodes[0], *b = &sim->nodes[1];

  dht_node_kill (a);
  dht_assert_keys (b, N_KEYS, "first");
  dht_put_keys (b, N_KEYS, "second");
  dht_node_kill (b);
  dht_node_start (a);
  dht_assert_keys (a, N_KEYS, "first");
  g_assert_true (dht_get (a, dht_key (0))->is_stale);
  dht_assert_ok (dht_put (a, dht_key (0), "third"));
  dht_node_start (b);
  dht_sim_settle (sim);
  assert_converged (sim, N_KEYS);
  dht_assert_everywhere (sim, dht_key (0), "third");
  dht_assert_everywhere (sim, dht_key (1), "second");
  g_assert_false (dht_get (a, dht_key (0))->is_stale);
}

static void
test_last_member_is_not_stale (void)
{
  g_autoptr (DhtSim) sim = new_filled_grid (2, 1);
  DhtNode *last = &sim->nodes[1];

  dht_node_stop (sim->nodes, INF_DHT_LEAVING_GRID);
  dht_sim_settle (sim);
  dht_assert_ok (dht_put (last, "syncs the disk", "x"));
  dht_node_kill (last);
  dht_node_start (last);
  dht_assert_keys (last, 1, "first");
  g_assert_false (dht_get (last, dht_key (0))->is_stale);
}

/* The founder last saw its peer offline, more than 30 days ago. The peer has returned since. */
static void
test_last_node_to_stop_is_stale (void)
{
  g_autoptr (DhtSim) sim = new_filled_grid (2, 1);
  DhtNode *founder = &sim->nodes[0], *other = &sim->nodes[1];

  dht_node_stop (other, INF_DHT_STOPPING);
  dht_sim_settle (sim);
  dht_assert_ok (dht_put (founder, "syncs the disk", "x"));
  dht_node_kill (founder);
  dht_node_start (other);
  dht_assert_ok (dht_put (other, dht_key (0), "second"));
  dht_sim_pass_days (sim, 31);
  dht_sim_partition (sim, 0x01);
  dht_node_start (founder);
  g_assert_true (dht_get (founder, dht_key (0))->is_stale);
  dht_sim_partition (sim, 0);
  dht_sim_settle (sim);
  dht_assert_everywhere (sim, dht_key (0), "second");
}

static void
assert_changes_hold (DhtSim *sim)
{
  for (guint i = 0; i < N_KEYS; i++)
    {
      static const char *const texts[] = { NULL, NULL, "second", "first" };

      dht_assert_value (&sim->nodes[i % 7], dht_key (i), texts[i % 4]);
    }
  g_autoptr (GPtrArray) keys = dht_list (&sim->nodes[0], "", NULL);
  g_assert_cmpuint (keys->len, ==, N_KEYS / 2);
}

/* Node 7 never returns. */
static void
test_return_after_days (gconstpointer n_days)
{
  g_autoptr (DhtSim) sim = new_filled_grid (8, N_KEYS);

  for (guint i = 4; i < 8; i++)
    dht_node_kill (&sim->nodes[i]);
  for (guint i = 0; i < N_KEYS; i += 4)
    {
      dht_assert_ok (dht_delete (sim->nodes, dht_key (i)));
      dht_assert_ok (dht_put_with_ttl (sim->nodes, dht_key (i + 1), "brief", 3600));
      dht_assert_ok (dht_put (sim->nodes, dht_key (i + 2), "second"));
    }
  dht_sim_pass_days (sim, GPOINTER_TO_UINT (n_days));
  for (guint i = 4; i < 7; i++)
    dht_node_start (&sim->nodes[i]);
  dht_sim_run (sim, 200 * MS);
  assert_changes_hold (sim);
  dht_sim_settle (sim);
  for (guint i = 0; i < N_KEYS; i++)
    if (i % 4 >= 2)
      g_assert_cmpuint (dht_sim_count_copies (sim, dht_key (i)), ==, 5);
  assert_changes_hold (sim);
}

/* The nodes that were away meet each other and a new node before they meet the rest. */
static void
test_absent_nodes_meet_first (void)
{
  g_autoptr (DhtSim) sim = new_filled_grid (4, 2);
  g_autofree char *peer_key = dht_node_make_peer_key (sim->nodes, "a");

  dht_assert_ok (dht_put (sim->nodes, peer_key, "first"));
  dht_sim_run (sim, SECOND);
  dht_node_kill (&sim->nodes[2]);
  dht_node_kill (&sim->nodes[3]);
  dht_assert_ok (dht_delete (sim->nodes, dht_key (0)));
  dht_assert_ok (dht_delete (sim->nodes, peer_key));
  dht_sim_pass_days (sim, 100);
  g_assert_cmpuint (dht_sim_count_copies (sim, dht_key (0)), ==, 0);
  dht_sim_add_node (sim);
  dht_sim_partition (sim, 0x1c);
  for (guint i = 2; i < 5; i++)
    dht_node_start (&sim->nodes[i]);
  dht_sim_pass_days (sim, 2);
  dht_sim_partition (sim, 0);
  dht_sim_settle (sim);
  dht_assert_everywhere (sim, dht_key (0), NULL);
  dht_assert_everywhere (sim, peer_key, NULL);
  dht_assert_everywhere (sim, dht_key (1), "first");
}

static void
test_whole_grid_off_for_100_days (void)
{
  g_autoptr (DhtSim) sim = new_filled_grid (8, N_KEYS);

  for (guint i = 0; i < 8; i++)
    dht_node_kill (&sim->nodes[i]);
  dht_sim_pass_days (sim, 100);
  for (guint i = 0; i < 8; i++)
    {
      dht_node_start (&sim->nodes[i]);
      if (i == 1)
        dht_sim_pass_days (sim, 3);
    }
  dht_sim_settle (sim);
  dht_assert_keys (sim->nodes, N_KEYS, "first");
  /* The first two nodes have now been back for longer than the lifetime of a tombstone. */
  dht_sim_pass_days (sim, 88);
  dht_assert_keys (sim->nodes, N_KEYS, "first");
  assert_converged (sim, N_KEYS);
}

static void
test_old_keys_survive_on_younger_nodes (void)
{
  g_autoptr (DhtSim) sim = new_filled_grid (1, N_KEYS);

  dht_sim_pass_days (sim, 10);
  for (guint i = 0; i < 7; i++)
    dht_node_start (dht_sim_add_node (sim));
  dht_sim_settle (sim);
  dht_sim_pass_days (sim, 85);
  assert_converged (sim, N_KEYS);
}

static void
test_tombstones_are_purged (void)
{
  g_autoptr (DhtSim) sim = new_filled_grid (3, 3);

  dht_assert_ok (dht_delete (sim->nodes, dht_key (0)));
  dht_assert_ok (dht_put_with_ttl (sim->nodes, dht_key (1), "brief", 60));
  dht_sim_pass_days (sim, 89);
  g_assert_cmpuint (dht_sim_count_copies (sim, dht_key (0)), ==, 3);
  g_autoptr (InfDhtItem) expired = dht_node_dup_item (sim->nodes, dht_key (1));
  g_assert_null (expired->value);
  dht_sim_pass_days (sim, 2);
  g_assert_cmpuint (dht_sim_count_copies (sim, dht_key (0)), ==, 0);
  g_assert_cmpuint (dht_sim_count_copies (sim, dht_key (1)), ==, 0);
  g_assert_cmpuint (dht_sim_count_copies (sim, dht_key (2)), ==, 3);
}

/* The first two replicas have just started, and gossip has not told the others yet. */
static void
test_replicas_unknown_to_writer (void)
{
  g_autoptr (DhtSim) sim = new_filled_grid (4, 1);
  DhtNode *order[4];

  for (guint i = 0; i < 4; i++)
    order[i] = dht_sim_find_replica (sim, dht_key (0), i);
  for (guint i = 0; i < 2; i++)
    {
      inf_dht_peers_set_offline (order[2]->core->context.peers, &order[i]->id, FALSE);
      inf_dht_peers_set_offline (order[3]->core->context.peers, &order[i]->id, FALSE);
      inf_dht_peers_reset_sync (order[i]->core->context.peers);
    }
  dht_sim_run (sim, SECOND);
  dht_assert_ok (dht_put (order[3], dht_key (0), "second"));
  dht_assert_everywhere (sim, dht_key (0), "second");
}

static void
test_growth_leaves_five_copies (void)
{
  g_autoptr (DhtSim) sim = new_filled_grid (2, N_KEYS);

  for (guint i = 0; i < 10; i++)
    dht_node_start (dht_sim_add_node (sim));
  for (guint i = 0; i < 6; i++)
    {
      dht_sim_run (sim, 400 * MS);
      dht_assert_keys (&sim->nodes[i % 2], N_KEYS, "first");
    }
  dht_sim_settle (sim);
  assert_converged (sim, N_KEYS);
}

/* Returns: the calls and timer events per node and minute */
static guint
measure_activity (DhtSim *sim)
{
  dht_sim_run (sim, 3 * G_TIME_SPAN_MINUTE);
  sim->n_calls = sim->n_timeouts = 0;
  dht_sim_run (sim, 10 * G_TIME_SPAN_MINUTE);
  return (sim->n_calls + sim->n_timeouts) / 10 / sim->n_nodes;
}

static void
test_idle_grid_is_quiet (void)
{
  g_autoptr (DhtSim) sim = new_filled_grid (8, N_KEYS);

  g_assert_cmpuint (measure_activity (sim), <=, 8);
}

static gboolean
answer_only_hellos (DhtNode *node, const InfRpcMethod *method, gconstpointer request,
                    gpointer reply)
{
  return method == &inf_dht_hello_method;
}

static void
test_failing_peers_cause_no_storm (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 6);

  sim->nodes[1].tamper = answer_only_hellos;
  g_assert_true (inf_db_run (sim->nodes[2].db, "PRAGMA query_only = ON", NULL));
  for (guint i = 0; i < 6; i++)
    sim->nodes[i].is_blocked[3] = i != 3;
  dht_put_keys (sim->nodes, N_KEYS, "first");
  g_assert_cmpuint (measure_activity (sim), <=, 40);
  dht_assert_keys (sim->nodes, N_KEYS, "first");
}

static void
test_nodes_without_database_cause_no_storm (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 1);

  sim->max_delay_us = 1; /* as on a real link, a reply arrives before the next request */
  for (guint i = 0; i < 2; i++)
    {
      DhtNode *node = dht_sim_add_node (sim);

      g_clear_pointer (&node->db, inf_db_close);
      dht_node_start (node);
    }
  dht_sim_run (sim, 10 * SECOND);
  g_assert_cmpuint (sim->n_calls, <, 100);
  g_assert_cmpuint (measure_activity (sim), <=, 40);
  dht_put_keys (&sim->nodes[1], N_KEYS, "first");
  dht_assert_keys (&sim->nodes[2], N_KEYS, "first");
}

#define LARGE_GRID 40

/* Returns: the number of pairs that have used a link since the last call */
static guint
take_link_count (DhtSim *sim)
{
  guint n_links = 0;

  for (guint i = 0; i < sim->n_nodes; i++)
    for (guint k = 0; k < sim->n_nodes; k++)
      {
        n_links += i != k && sim->nodes[i].has_dialed[k];
        sim->nodes[i].has_dialed[k] = FALSE;
      }
  return n_links;
}

static void
test_equal_shards_need_no_links (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, LARGE_GRID);
  InfDhtStats stats;

  dht_sim_settle (sim);
  take_link_count (sim);
  DhtNode *newcomer = dht_sim_add_node (sim);
  dht_node_start (newcomer);
  dht_sim_settle (sim);
  inf_dht_core_get_stats (newcomer->core, &stats);
  g_assert_cmpuint (stats.n_current_shards, ==, stats.n_shards);
  /* A simulated newcomer has no list of members, so it first takes the grid for a small one. */
  g_assert_cmpuint (take_link_count (sim), <, 16);

  dht_put_keys (newcomer, N_KEYS, "first");
  dht_sim_settle (sim);
  take_link_count (sim);
  dht_sim_run (sim, G_TIME_SPAN_HOUR);
  g_assert_cmpuint (take_link_count (sim), ==, 0);
}

static void
test_older_peer_stays_a_replica (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, LARGE_GRID);
  DhtNode *older = dht_sim_find_replica (sim, "a", 0);
  DhtNode *peer = dht_sim_find_replica (sim, "a", 1);
  InfDhtStats stats;

  dht_sim_settle (sim);
  take_link_count (sim);
  older->ignores_datagrams = TRUE;
  inf_dht_peers_request_sync (peer->core->context.peers, NULL);
  for (guint i = 0; i < 100; i++)
    {
      dht_sim_run (sim, SECOND / 10);
      inf_dht_core_get_stats (peer->core, &stats);
      g_assert_cmpuint (stats.n_nodes, ==, LARGE_GRID);
    }
  g_assert_true (peer->has_dialed[older->index]);
}

/* The firewall admits only datagrams, so the peer can call the node only over the node's link. */
static void
test_bypassed_node_dials (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, LARGE_GRID);
  DhtNode *hidden = dht_sim_find_replica (sim, "a", 0);
  DhtNode *peer = dht_sim_find_replica (sim, "a", 1);

  dht_sim_settle (sim);
  take_link_count (sim);
  peer->is_blocked[hidden->index] = TRUE;
  dht_assert_everywhere (sim, "a", NULL);
  take_link_count (sim);
  dht_sim_run (sim, G_TIME_SPAN_HOUR);
  g_assert_true (hidden->has_dialed[peer->index]);
  g_assert_true (inf_dht_peers_ensure (peer->core->context.peers, &hidden->id)->is_unreachable);
}

static void
test_loss_concerns_only_some_pairs (void)
{
  g_autoptr (DhtSim) sim = new_filled_grid (LARGE_GRID, N_KEYS);

  dht_sim_settle (sim);
  sim->n_calls = 0;
  dht_node_kill (&sim->nodes[1]);
  dht_sim_run (sim, 30 * SECOND);
  for (guint i = 0; i < N_KEYS; i++)
    g_assert_cmpuint (dht_sim_count_copies (sim, dht_key (i)), >=, INF_DHT_N_REPLICAS);
  g_assert_cmpuint (sim->n_calls, <, LARGE_GRID * (LARGE_GRID - 1) * 2 / 3);
}

static void
lose_writer (DhtSim *sim, DhtNode *writer, const char *key)
{
  dht_sim_settle (sim);
  for (guint rank = INF_DHT_QUORUM; rank < INF_DHT_N_REPLICAS; rank++)
    writer->is_blocked[dht_sim_find_replica (sim, key, rank)->index] = TRUE;
  dht_assert_ok (dht_put (writer, key, "1"));
  dht_node_kill (writer);
  g_assert_cmpuint (dht_sim_count_copies (sim, key), ==, INF_DHT_QUORUM);
}

/* Periodic synchronization would take up to forty minutes. The change of placement completes many
 * keys by chance, so one writer proves nothing. */
static void
test_copies_of_a_lost_writer (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, LARGE_GRID);

  for (guint i = 0; i < 10; i++)
    {
      g_autofree char *key = g_strdup (dht_key (i));

      lose_writer (sim, dht_sim_find_replica (sim, key, 20), key);
      dht_sim_run (sim, 30 * SECOND);
      g_assert_cmpuint (dht_sim_count_copies (sim, key), ==, INF_DHT_N_REPLICAS);
    }
}

int
main (int argc, char **argv)
{
  gconstpointer stop = GINT_TO_POINTER (INF_DHT_STOPPING);
  gconstpointer leave = GINT_TO_POINTER (INF_DHT_LEAVING_GRID);

  g_test_init (&argc, &argv, NULL);
  g_test_add_data_func ("/dht/shutdown/in-turn", stop, test_departures_in_turn);
  g_test_add_data_func ("/dht/shutdown/at-once", stop, test_departures_at_once);
  g_test_add_func ("/dht/shutdown/many-at-once", test_forty_nodes_stop_at_once);
  g_test_add_data_func ("/dht/leave/in-turn", leave, test_departures_in_turn);
  g_test_add_data_func ("/dht/leave/at-once", leave, test_departures_at_once);
  g_test_add_func ("/dht/leave/reports-unsaved-keys", test_last_node_reports_unsaved_keys);
  g_test_add_func ("/dht/leave/last-member-is-not-stale", test_last_member_is_not_stale);
  g_test_add_func ("/dht/five-of-eight-lose-power", test_five_of_eight_lose_power);
  g_test_add_data_func ("/dht/firewall", GUINT_TO_POINTER (8), test_firewall);
  g_test_add_data_func ("/dht/large/firewall", GUINT_TO_POINTER (20), test_firewall);
  g_test_add_func ("/dht/large/equal-shards-need-no-links", test_equal_shards_need_no_links);
  g_test_add_func ("/dht/large/older-peer-stays-a-replica", test_older_peer_stays_a_replica);
  g_test_add_func ("/dht/large/bypassed-node-dials", test_bypassed_node_dials);
  g_test_add_func ("/dht/large/loss-concerns-only-some-pairs", test_loss_concerns_only_some_pairs);
  g_test_add_func ("/dht/large/copies-of-a-lost-writer", test_copies_of_a_lost_writer);
  g_test_add_func ("/dht/partition", test_partition);
  g_test_add_func ("/dht/grid-of-one", test_grid_of_one);
  g_test_add_func ("/dht/grid-of-two", test_grid_of_two);
  g_test_add_data_func ("/dht/return/after-a-week", GUINT_TO_POINTER (7), test_return_after_days);
  g_test_add_data_func ("/dht/return/after-31-days", GUINT_TO_POINTER (31), test_return_after_days);
  g_test_add_data_func ("/dht/return/after-100-days", GUINT_TO_POINTER (100),
                        test_return_after_days);
  g_test_add_func ("/dht/return/absent-nodes-meet-first", test_absent_nodes_meet_first);
  g_test_add_func ("/dht/return/whole-grid-after-100-days", test_whole_grid_off_for_100_days);
  g_test_add_func ("/dht/return/before-the-writer-knows", test_replicas_unknown_to_writer);
  g_test_add_func ("/dht/return/last-node-to-stop-is-stale", test_last_node_to_stop_is_stale);
  g_test_add_func ("/dht/aging/old-keys-survive", test_old_keys_survive_on_younger_nodes);
  g_test_add_func ("/dht/aging/tombstones-are-purged", test_tombstones_are_purged);
  g_test_add_func ("/dht/growth-leaves-five-copies", test_growth_leaves_five_copies);
  g_test_add_func ("/dht/quiet/when-idle", test_idle_grid_is_quiet);
  g_test_add_func ("/dht/quiet/with-failing-peers", test_failing_peers_cause_no_storm);
  g_test_add_func ("/dht/quiet/without-database", test_nodes_without_database_cause_no_storm);
  return g_test_run ();
}
