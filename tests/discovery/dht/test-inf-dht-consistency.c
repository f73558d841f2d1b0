#include "tests/discovery/dht/dht-checker.h"

/* Random runs. INFINITY_TEST_SEED replays one, and `-m thorough` runs all 100 seeds. */

#define N_CHAOS_KEYS 12

typedef void (*RunFunc) (guint32 seed);

static void
run_seeds (RunFunc run, guint n_quick, guint n_thorough)
{
  const char *chosen = g_getenv ("INFINITY_TEST_SEED");
  guint32 first = chosen ? g_ascii_strtoull (chosen, NULL, 10) : 1;
  guint n_seeds = g_test_thorough () ? n_thorough : n_quick;

  for (guint32 seed = first; seed < first + (chosen ? 1 : n_seeds); seed++)
    run (seed);
}

/* @violation: (transfer full) (nullable) */
static void
report (DhtSim *sim, char *violation)
{
  if (violation)
    {
      g_test_message ("INFINITY_TEST_SEED=%u: %s", sim->seed, violation);
      g_test_fail ();
    }
  g_free (violation);
}

static guint64
find_last_version (DhtSim *sim, const char *key)
{
  for (guint i = sim->operations->len; i-- > 0;)
    {
      const DhtOperation *op = sim->operations->pdata[i];

      if (op->end_us && !op->error && g_str_equal (op->write.key, key))
        return op->action == DHT_DELETE ? 0 : op->version;
    }
  return 0;
}

static DhtOperation *
begin_random_operation (DhtNode *node, const char *key, guint ttl_s)
{
  static const DhtAction actions[] = { DHT_GET, DHT_GET, DHT_PUT, DHT_PUT, DHT_PUT, DHT_DELETE };
  DhtSim *sim = node->sim;
  g_autofree char *text = g_strdup_printf ("%u", sim->operations->len);
  DhtOperation op = { actions[dht_sim_pick (sim, G_N_ELEMENTS (actions))], { key } };

  if (op.action == DHT_PUT)
    {
      op.text = text;
      op.write.ttl_s = ttl_s;
    }
  op.write.is_conditional = op.action != DHT_GET && dht_sim_pick (sim, 3) == 0;
  op.write.if_version = op.write.is_conditional ? find_last_version (sim, key) : 0;
  return dht_begin (node, &op);
}

/* The clocks are up to two hours apart. */
static void
skew_clocks (DhtSim *sim, guint n_nodes)
{
  static const gint64 skews_us[]
      = { G_TIME_SPAN_HOUR, -G_TIME_SPAN_HOUR, 0, 10 * G_TIME_SPAN_MINUTE, -G_TIME_SPAN_MINUTE };

  for (guint i = 0; i < n_nodes; i++)
    {
      DhtNode *node = dht_sim_add_node (sim);

      node->clock_skew_us = skews_us[i % G_N_ELEMENTS (skews_us)];
      dht_node_start (node);
    }
  dht_sim_run (sim, 15 * SECOND);
}

static void
run_clients (DhtSim *sim, guint n_operations, gboolean uses_ttl)
{
  DhtOperation *clients[4] = { NULL };

  while (sim->operations->len < n_operations)
    {
      for (guint i = 0; i < G_N_ELEMENTS (clients); i++)
        if (!clients[i] || clients[i]->end_us)
          clients[i] = begin_random_operation (&sim->nodes[dht_sim_pick (sim, sim->n_nodes)],
                                               dht_key (sim->seed), uses_ttl ? 1 : 0);
      dht_sim_run (sim, uses_ttl && dht_sim_pick (sim, 10) == 0 ? dht_sim_pick (sim, 2 * SECOND)
                                                                : dht_sim_pick (sim, 2 * MS));
    }
  for (guint i = 0; i < G_N_ELEMENTS (clients); i++)
    dht_wait (clients[i]);
}

static void
run_healthy (guint32 seed)
{
  g_autoptr (DhtSim) sim = dht_sim_new (seed, 0);

  skew_clocks (sim, 2 + seed % 6);
  /* The nodes cannot tell such a small difference from a network delay. */
  sim->nodes[1].clock_skew_us -= seed % 2 * 3 * SECOND;
  run_clients (sim, 200, FALSE);
  report (sim, dht_check_linearizable (sim, dht_key (seed)));
}

static void
test_healthy_grid (void)
{
  run_seeds (run_healthy, 4, 30);
}

static void
run_healthy_with_ttl (guint32 seed)
{
  g_autoptr (DhtSim) sim = dht_sim_new (seed, 0);

  /* With only two clocks, keys can expire late. */
  skew_clocks (sim, 3 + seed % 5);
  run_clients (sim, 200, TRUE);
  report (sim, dht_check_linearizable (sim, dht_key (seed)));
}

static void
test_healthy_grid_with_ttl (void)
{
  run_seeds (run_healthy_with_ttl, 2, 12);
}

static void
test_checker_finds_stale_read (void)
{
  g_autoptr (DhtSim) sim = dht_sim_new (1, 1);
  const DhtOperation *old = dht_put (sim->nodes, "a", "old");

  dht_sim_run (sim, MS);
  dht_put (sim->nodes, "a", "new");
  dht_sim_run (sim, MS);
  DhtOperation *get = dht_get (sim->nodes, "a");
  g_assert_null (dht_check_linearizable (sim, "a"));
  get->version = old->version;
  strcpy ((char *)get->text, "old");
  g_autofree char *violation = dht_check_linearizable (sim, "a");
  g_assert_nonnull (violation);
}

static void
inject_fault (DhtSim *sim)
{
  DhtNode *node = &sim->nodes[dht_sim_pick (sim, sim->n_nodes)];
  guint choice = dht_sim_pick (sim, 10);

  if (choice == 0)
    dht_sim_partition (sim, dht_sim_pick (sim, 1 << sim->n_nodes));
  else if (choice == 1)
    dht_sim_partition (sim, 0);
  else if (choice == 2)
    node->is_blocked[(node->index + 1) % sim->n_nodes] ^= TRUE;
  else if (!node->core)
    dht_node_start (node);
  else if (choice == 3 && !node->is_stopping)
    dht_node_stop (node, INF_DHT_STOPPING);
  else if (choice == 4)
    for (guint i = 0; i < sim->n_nodes; i++)
      {
        /* A brief power cut in the whole building */
        if (sim->nodes[i].core)
          dht_node_kill (&sim->nodes[i]);
        dht_node_start (&sim->nodes[i]);
      }
  else if (choice < 8)
    dht_node_kill (node);
}

static void
repair_faults (DhtSim *sim)
{
  dht_sim_partition (sim, 0);
  for (guint i = 0; i < sim->n_nodes; i++)
    {
      DhtNode *node = &sim->nodes[i];

      memset (node->is_blocked, 0, sizeof node->is_blocked);
      while (node->is_stopping)
        dht_sim_step (sim);
      if (!node->core)
        dht_node_start (node);
    }
  dht_sim_run (sim, 7 * G_TIME_SPAN_MINUTE);
}

static DhtSim *
simulate_chaos (guint32 seed)
{
  DhtSim *sim = dht_sim_new (seed, 0);
  DhtOperation *clients[DHT_SIM_MAX_NODES] = { NULL };

  skew_clocks (sim, 2 + seed % 7);
  for (guint round = 0; round < 16; round++)
    {
      /* Faults strike while operations are under way, or just after they were acknowledged. */
      for (guint i = 0; i < 8; i++)
        {
          DhtNode *node = &sim->nodes[dht_sim_pick (sim, sim->n_nodes)];
          /* The keys move on, so that later writes don't hide the loss of earlier ones. */
          guint number = round * N_CHAOS_KEYS / 4 + dht_sim_pick (sim, N_CHAOS_KEYS / 2);

          if (node->core && (!clients[node->index] || clients[node->index]->end_us))
            clients[node->index] = begin_random_operation (node, dht_key (100 * seed + number), 0);
          dht_sim_run (sim, dht_sim_pick (sim, 4 * MS));
        }
      inject_fault (sim);
      dht_sim_run (sim, dht_sim_pick (sim, dht_sim_pick (sim, 2) ? 50 * MS : 15 * SECOND));
    }
  repair_faults (sim);
  return sim;
}

static char *
find_loss (DhtSim *sim)
{
  char *violation = NULL;

  for (guint i = 0; i < 100 && !violation; i++)
    violation = dht_check_durable (sim, dht_key (100 * sim->seed + i));
  return violation;
}

static void
run_chaos (guint32 seed)
{
  g_autoptr (DhtSim) sim = simulate_chaos (seed);
  guint n_acknowledged = 0;

  for (guint i = 0; i < sim->operations->len; i++)
    {
      const DhtOperation *op = sim->operations->pdata[i];

      g_assert_cmpint (op->end_us, !=, 0);
      n_acknowledged += op->action != DHT_GET && !op->error;
    }
  g_assert_cmpuint (n_acknowledged, >, 0);
  report (sim, find_loss (sim));
}

static void
test_no_write_is_lost (void)
{
  run_seeds (run_chaos, 5, 100);
}

static void
test_checker_finds_planted_loss (void)
{
  g_autoptr (DhtSim) sim = simulate_chaos (1);
  const char *key = dht_key (199);

  dht_assert_ok (dht_put (sim->nodes, key, "old"));
  g_autoptr (InfDhtItem) old = dht_node_dup_item (dht_sim_find_replica (sim, key, 0), key);
  dht_assert_ok (dht_put (sim->nodes, key, "new"));
  dht_sim_run (sim, SECOND);
  g_assert_null (find_loss (sim));
  for (guint i = 0; i < sim->n_nodes; i++)
    g_assert_true (inf_dht_store_put (sim->nodes[i].db, old, NULL));
  g_autofree char *violation = find_loss (sim);
  g_assert_true (g_str_has_prefix (violation, "an acknowledged write was lost"));
}

static void
test_runs_are_reproducible (void)
{
  g_autoptr (DhtSim) first = simulate_chaos (2);
  g_autoptr (DhtSim) second = simulate_chaos (2);

  g_assert_cmpuint (first->n_calls, ==, second->n_calls);
  g_assert_cmpuint (first->operations->len, ==, second->operations->len);
  for (guint i = 0; i < first->operations->len; i++)
    g_assert_cmpint (((DhtOperation *)first->operations->pdata[i])->end_us, ==,
                     ((DhtOperation *)second->operations->pdata[i])->end_us);
}

/* Three ranks increment a counter. An increment that a fault interrupts may or may not count. */
static void
run_job_counter (guint32 seed)
{
  g_autoptr (DhtSim) sim = dht_sim_new (seed, 0);
  guint n_acknowledged = 0, n_interrupted = 0, count = 0;

  skew_clocks (sim, 8);
  DhtNode *submitter = &sim->nodes[seed % 8];
  g_autofree char *key = dht_node_make_job_key (submitter, "counter");
  for (guint round = 0; round <= 20; round++)
    {
      DhtOperation *ranks[3];
      guint n_winners = 0;

      if (round == 20)
        repair_faults (sim);
      if (!submitter->core)
        dht_node_start (submitter);
      const DhtOperation *get = dht_get (submitter, key);
      if (get->error)
        continue;
      count = get->text ? g_ascii_strtoull (get->text, NULL, 10) : 0;
      g_assert_cmpuint (count, >=, n_acknowledged);
      g_assert_cmpuint (count, <=, n_acknowledged + n_interrupted);
      if (!submitter->core)
        continue;
      g_autofree char *text = g_strdup_printf ("%u", count + 1);
      const InfDhtWrite write = { key, .is_conditional = TRUE, .if_version = get->version };
      for (guint i = 0; i < G_N_ELEMENTS (ranks); i++)
        ranks[i] = dht_begin (submitter, &(DhtOperation){ DHT_PUT, write, text });
      dht_sim_run (sim, dht_sim_pick (sim, 15 * MS));
      inject_fault (sim);
      for (guint i = 0; i < G_N_ELEMENTS (ranks); i++)
        {
          n_winners += !dht_wait (ranks[i])->error;
          n_interrupted += g_error_matches (ranks[i]->error, INF_ERROR, INF_ERROR_UNREACHABLE);
        }
      g_assert_cmpuint (n_winners, <=, 1);
      n_acknowledged += n_winners;
      dht_sim_run (sim, dht_sim_pick (sim, 10 * SECOND));
    }
  g_assert_cmpuint (n_acknowledged, >, 5);
}

static void
test_job_keys_are_exact (void)
{
  run_seeds (run_job_counter, 1, 8);
}

/* Nodes stop and start at random. One of them stays, and any that has been up for a second serves
 * clients. */
static void
run_orderly_churn (guint32 seed)
{
  g_autoptr (DhtSim) sim = dht_sim_new (seed, 4 + seed % 9);
  gint64 start_us[DHT_SIM_MAX_NODES] = { 0 };
  const char *texts[N_CHAOS_KEYS] = { NULL };

  for (guint round = 0; round < 40; round++)
    {
      for (guint i = dht_sim_pick (sim, sim->n_nodes); i > 0; i--)
        {
          DhtNode *node = &sim->nodes[1 + dht_sim_pick (sim, sim->n_nodes - 1)];

          if (!node->core)
            {
              dht_node_start (node);
              start_us[node->index] = sim->now_us;
            }
          else if (!node->is_stopping && sim->now_us > start_us[node->index] + SECOND)
            dht_node_stop (node, INF_DHT_STOPPING);
        }
      for (guint i = 0; i < 12; i++)
        {
          DhtNode *node = &sim->nodes[dht_sim_pick (sim, sim->n_nodes)];
          guint number = dht_sim_pick (sim, N_CHAOS_KEYS);
          g_autofree char *text = g_strdup_printf ("%u", sim->operations->len);

          if (!node->core || node->is_stopping || sim->now_us < start_us[node->index] + SECOND)
            node = sim->nodes;
          const DhtOperation *op = i % 3 == 0 ? dht_put (node, dht_key (number), text)
                                              : dht_get (node, dht_key (number));
          if (op->action == DHT_PUT)
            texts[number] = op->text;
          if (op->error || g_strcmp0 (op->text, texts[number]) != 0)
            report (sim, g_strdup_printf ("node %u got %s instead of %s for '%s' at %" G_GINT64_FORMAT " us", node->index,
                                          op->error ? op->error->message : op->text ?: "nothing",
                                          texts[number] ?: "nothing", op->write.key, sim->now_us));
          dht_sim_run (sim, dht_sim_pick (sim, round % 2 ? 5 * MS : 200 * MS));
        }
    }
}

static void
test_orderly_churn (void)
{
  run_seeds (run_orderly_churn, 1, 9);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/dht/healthy-grid/linearizable-with-clocks-two-hours-apart", test_healthy_grid);
  g_test_add_func ("/dht/healthy-grid/linearizable-with-ttl", test_healthy_grid_with_ttl);
  g_test_add_func ("/dht/healthy-grid/checker-finds-stale-read", test_checker_finds_stale_read);
  g_test_add_func ("/dht/faults/no-acknowledged-write-is-lost", test_no_write_is_lost);
  g_test_add_func ("/dht/faults/checker-finds-planted-loss", test_checker_finds_planted_loss);
  g_test_add_func ("/dht/faults/runs-are-reproducible", test_runs_are_reproducible);
  g_test_add_func ("/dht/faults/job-keys-are-exact", test_job_keys_are_exact);
  g_test_add_func ("/dht/restarts/reads-return-the-last-put", test_orderly_churn);
  return g_test_run ();
}
