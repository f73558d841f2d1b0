#include "tests/common/inf-crash-vfs.h"
#include "tests/grid/credits/inf-credits-world.h"

/* Random dealings between peers over a bad network, with peers killed in between: whatever happens,
 * no credits come into being, and once all is settled none have gone. */

static guint64
sum_available (World *world)
{
  guint64 sum_ucredits = 0;

  for (guint i = 0; i < N_PEERS; i++)
    sum_ucredits += inf_ledger_get_balance (world->peers[i].ledger);
  return sum_ucredits;
}

static void
do_something (World *world)
{
  world->now_us += g_rand_int_range (world->random, 0, 400000);
  if (world_chance (world, 5))
    world_begin_deal (world);
  if (world_chance (world, 1))
    world_kill (world, (guint)g_rand_int_range (world->random, 0, N_PEERS));
  for (guint i = 0; i < world->deals->len; i++)
    {
      Deal *deal = g_ptr_array_index (world->deals, i);
      world_poll (world, deal);
      deal->wants_end |= world_chance (world, 2);
      if (deal->wants_end && world_chance (world, 3))
        world_settle_alone (world, deal);
      else if (deal->wants_end)
        world_settle (world, deal);
    }
  if (world_chance (world, 10))
    world_deliver (world);
}

/* The network is good again and everybody is up: what is left open is closed. */
static void
settle_all (World *world)
{
  world->loss_percent = 0;
  for (guint i = 0; i < world->deals->len; i++)
    world_settle (world, g_ptr_array_index (world->deals, i));
  world_deliver (world);
}

/* Returns what the hosts' records say that @client has paid. */
static guint64
sum_of_records (World *world, const Peer *client)
{
  guint64 sum_ucredits = 0;

  for (guint i = 0; i < N_PEERS; i++)
    {
      g_autoptr (InfPairRecord) record = NULL;

      inf_ledger_get_income (world->peers[i].ledger, inf_keypair_get_peer_id (client->keypair),
                             &record, NULL);
      sum_ucredits += inf_pair_record_sum (record).paid_ucredits;
    }
  return sum_ucredits;
}

static void
test_credits_are_conserved (gconstpointer data)
{
  g_autoptr (World) world = world_new (GPOINTER_TO_UINT (data));
  guint64 moved_ucredits = 0;

  world->loss_percent = 10;
  for (guint i = 0; i < 400; i++)
    {
      do_something (world);
      g_assert_cmpuint (sum_available (world), <=, world->granted_ucredits);
    }
  settle_all (world);

  g_assert_cmpuint (sum_available (world), ==, world->granted_ucredits);
  for (guint i = 0; i < N_PEERS; i++)
    {
      InfLedger *ledger = world->peers[i].ledger;
      g_assert_cmpuint (inf_ledger_get_escrowed (ledger), ==, 0);
      g_assert_cmpuint (inf_ledger_get_paid (ledger), ==, sum_of_records (world, &world->peers[i]));
      moved_ucredits += inf_ledger_get_paid (ledger);
    }
  g_assert_cmpuint (moved_ucredits, >, 0);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  /* Nothing crashes here, but nothing is synced either: peers are killed, not machines. */
  inf_crash_vfs_install (0, 0);
  for (guint seed = 1; seed <= 12; seed++)
    {
      g_autofree char *name = g_strdup_printf ("/credits/are-conserved/%u", seed);
      g_test_add_data_func (name, GUINT_TO_POINTER (seed), test_credits_are_conserved);
    }
  return g_test_run ();
}
