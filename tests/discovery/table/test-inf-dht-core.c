#include "dht-cluster.h"

#define MINUTE_US (60 * (gint64)G_USEC_PER_SEC)

/* `-m slow` looks at many more runs; INFINITY_DHT_SEED repeats one. */
static void
run_many (const DhtFaults *faults)
{
  const char *only = g_getenv ("INFINITY_DHT_SEED");
  guint first = only ? (guint)g_ascii_strtoull (only, NULL, 10) : 0;
  guint n_seeds = only ? 1 : g_test_slow () ? 1000 : 5;
  guint n_done = 0, n_peeked = 0, n_refused = 0, n_unclear = 0, n_epochs = 0;

  for (guint seed = first; seed < first + n_seeds; seed++)
    {
      DhtRun run;
      dht_cluster_run (seed, 5 * MINUTE_US, faults, &run);
      if (run.violation)
        g_error ("seed %u: %s", seed, run.violation);
      n_done += run.n_done;
      n_peeked += run.n_peeked;
      n_refused += run.n_refused;
      n_unclear += run.n_unclear;
      n_epochs += (guint)run.n_epochs;
    }
  g_test_message ("%u orders done, %u by peeking; %u refused, %u unclear; %u epochs", n_done,
                  n_peeked, n_refused, n_unclear, n_epochs);
  /* A single run may have bad luck throughout. */
  g_assert_cmpuint (n_done, >, only ? 0 : 20 * n_unclear);
  g_assert_cmpuint (n_peeked, >, 0);
}

static void
test_a_quiet_table (void)
{
  run_many (&(DhtFaults){ 0 });
}

static void
test_crashes (void)
{
  run_many (&(DhtFaults){ .crashes = TRUE, .epochs = TRUE });
}

static void
test_partitions (void)
{
  run_many (&(DhtFaults){ .partitions = TRUE, .epochs = TRUE });
}

static void
test_everything_at_once (void)
{
  run_many (
      &(DhtFaults){ .crashes = TRUE, .partitions = TRUE, .epochs = TRUE, .lost_disks = TRUE });
}

/* That all of the above finds nothing says something only if there is something that it finds. */
static void
test_lost_writes_are_found (void)
{
  const DhtFaults faults = { .crashes = TRUE, .epochs = TRUE, .disks_revert = TRUE };
  guint n_found = 0;

  for (guint seed = 0; seed < 40 && n_found == 0; seed++)
    {
      DhtRun run;
      dht_cluster_run (seed, 5 * MINUTE_US, &faults, &run);
      n_found += run.violation != NULL;
      if (run.violation)
        g_test_message ("seed %u: %s", seed, run.violation);
      g_free (run.violation);
    }
  g_assert_cmpuint (n_found, >, 0);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/dht/quiet", test_a_quiet_table);
  g_test_add_func ("/dht/crashes", test_crashes);
  g_test_add_func ("/dht/partitions", test_partitions);
  g_test_add_func ("/dht/everything", test_everything_at_once);
  g_test_add_func ("/dht/lost-writes", test_lost_writes_are_found);
  return g_test_run ();
}
