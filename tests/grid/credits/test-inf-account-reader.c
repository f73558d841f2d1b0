#include "grid/credits/inf-account-reader.h"

#include "common/inf-clock.h"
#include "discovery/rpc/inf-rpc.h"
#include "tests/grid/credits/inf-ledger-fixture.h"

/* A host in a large grid. The linker replaces the clock, the DHT, the membership and the
 * accountants. The tests of the balance checker cover a node that reads the records itself. */

enum
{
  HOST,
  PAYER,
  FIRST_ACCOUNTANT,
  N_MEMBERS = 8
};

#define NO_SUM G_MININT64

static InfMember members[N_MEMBERS];
static InfKeypair *own_keypair;
static guint first_replica;
static GTask *calls[N_MEMBERS];
static guint n_reads;
static gint64 now_us = G_TIME_SPAN_DAY;
static InfAccountReader *reader;
static guint n_results;
static InfAccountSum result;

#define WRAP(name) typeof (name) __wrap_##name
WRAP (inf_clock_get_boottime_us);
WRAP (inf_dht_get_async);
WRAP (inf_dht_list_replicas);
WRAP (inf_membership_get_keypair);
WRAP (inf_membership_list);
WRAP (inf_rpc_add_handler);
WRAP (inf_rpc_call_async);

gint64
__wrap_inf_clock_get_boottime_us (void)
{
  return now_us++;
}

void
__wrap_inf_dht_get_async (InfDht *dht, const char *key, GAsyncReadyCallback callback, gpointer data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, data);

  n_reads++;
  g_task_return_pointer (task, g_new0 (InfDhtEntry, 1), NULL);
}

GArray *
__wrap_inf_dht_list_replicas (InfDht *dht, const char *key)
{
  GArray *ids = g_array_new (FALSE, FALSE, sizeof (InfPeerId));

  for (guint i = 0; i < 5; i++)
    g_array_append_val (ids, members[(first_replica + i) % N_MEMBERS].id);
  return ids;
}

InfKeypair *
__wrap_inf_membership_get_keypair (const InfMembership *membership)
{
  return own_keypair;
}

GPtrArray *
__wrap_inf_membership_list (const InfMembership *membership)
{
  GPtrArray *list = g_ptr_array_new ();

  for (guint i = 0; i < N_MEMBERS; i++)
    g_ptr_array_add (list, &members[i]);
  return list;
}

void
__wrap_inf_rpc_add_handler (InfLinks *links, const InfRpcMethod *method, InfRpcHandler handler,
                            gpointer user_data, GDestroyNotify destroy)
{
  destroy (user_data);
}

void
__wrap_inf_rpc_call_async (InfLinks *links, const InfPeerId *peer, const InfRpcMethod *method,
                           gconstpointer request, GCancellable *cancellable,
                           GAsyncReadyCallback callback, gpointer user_data)
{
  guint member = 0;

  while (!inf_peer_id_equal (peer, &members[member].id))
    member++;
  calls[member] = g_task_new (NULL, NULL, callback, user_data);
  g_task_set_task_data (calls[member], (gpointer)method->reply, NULL);
}

static void
run_callbacks (void)
{
  while (g_main_context_iteration (NULL, FALSE))
    ;
}

static void
reply (guint accountant, gint64 ucredits, gboolean misses_income)
{
  g_autoptr (GTask) task = g_steal_pointer (&calls[FIRST_ACCOUNTANT + accountant]);
  const InfAccountSum sum = { ucredits, misses_income };

  g_task_return_pointer (task, inf_record_copy (g_task_get_task_data (task), &sum),
                         inf_record_unref);
  run_callbacks ();
}

static void
fail (guint accountant, InfError code)
{
  g_autoptr (GTask) task = g_steal_pointer (&calls[FIRST_ACCOUNTANT + accountant]);

  g_task_return_new_error (task, INF_ERROR, code, "failed");
  run_callbacks ();
}

static void
on_sum (const InfAccountSum *sum, gpointer unused)
{
  n_results++;
  result = sum ? *sum : (InfAccountSum){ NO_SUM };
}

static void
request_sum (guint32 max_age_ms)
{
  inf_account_reader_sum (reader, &members[PAYER].id, max_age_ms, on_sum, NULL);
}

static void
set_up (Fixture *f, gconstpointer data)
{
  fixture_set_up (f, NULL);
  own_keypair = f->owner;
  members[HOST].id = *inf_keypair_get_peer_id (own_keypair);
  for (guint i = PAYER; i < N_MEMBERS; i++)
    members[i].id = (InfPeerId){ { i } };
  first_replica = PAYER;
  n_reads = 0;
  n_results = 0;
  reader = inf_account_reader_new (NULL, (InfDht *)members, NULL);
}

/* No test has left a call open, so neither the payer nor a fourth node was asked. */
static void
tear_down (Fixture *f, gconstpointer data)
{
  for (guint i = 0; i < N_MEMBERS; i++)
    g_assert_null (calls[i]);
  inf_account_reader_stop (reader);
  fixture_tear_down (f, NULL);
}

static void
test_one_liar_is_outvoted (Fixture *f, gconstpointer data)
{
  const gint64 lies[] = { G_MININT64, G_MAXINT64 };

  for (guint i = 0; i < G_N_ELEMENTS (lies); i++)
    {
      request_sum (0);
      reply (0, lies[i], TRUE);
      reply (1, -500, FALSE);
      reply (2, -510, FALSE);
      g_assert_cmpint (result.elsewhere_ucredits, >=, -510);
      g_assert_cmpint (result.elsewhere_ucredits, <=, -500);
      g_assert_false (result.misses_income);
    }
  g_assert_cmpuint (n_results, ==, 2);
  g_assert_cmpuint (n_reads, ==, 0);
}

static void
test_two_equal_sums_suffice (Fixture *f, gconstpointer data)
{
  request_sum (0);
  reply (1, 7, FALSE);
  g_assert_cmpuint (n_results, ==, 0);
  reply (2, 7, FALSE);
  g_assert_cmpint (result.elsewhere_ucredits, ==, 7);
  reply (0, 8, FALSE);
  g_assert_cmpuint (n_results, ==, 1);
}

static void
test_timeouts_cause_no_reads (Fixture *f, gconstpointer data)
{
  request_sum (0);
  reply (0, 7, FALSE);
  fail (1, INF_ERROR_TIMED_OUT);
  fail (2, INF_ERROR_TIMED_OUT);
  g_assert_cmpint (result.elsewhere_ucredits, ==, NO_SUM);
  g_assert_cmpuint (n_reads, ==, 0);
}

static void
test_lasting_failure_is_bypassed (Fixture *f, gconstpointer data)
{
  const gint64 results[] = { NO_SUM, NO_SUM, 0, NO_SUM, 0 };

  for (guint i = 0; i < G_N_ELEMENTS (results); i++)
    {
      request_sum (0);
      reply (0, 7, FALSE);
      fail (1, INF_ERROR_UNREACHABLE);
      fail (2, INF_ERROR_UNREACHABLE);
      g_assert_cmpint (result.elsewhere_ucredits, ==, results[i]);
      now_us += 30 * G_TIME_SPAN_SECOND;
    }
}

static void
test_accountant_shares_its_lookup (Fixture *f, gconstpointer data)
{
  first_replica = HOST;
  for (guint i = 0; i < 10; i++)
    {
      request_sum (60000);
      request_sum (60000);
      run_callbacks ();
    }
  g_assert_cmpuint (n_results, ==, 20);
  g_assert_cmpuint (n_reads, ==, 2 * (N_MEMBERS - 1));
  request_sum (0);
  run_callbacks ();
  g_assert_cmpuint (n_reads, ==, 4 * (N_MEMBERS - 1));
}

#define ADD(name, func) g_test_add ("/account-reader/" name, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("one-liar-is-outvoted", test_one_liar_is_outvoted);
  ADD ("two-equal-sums-suffice", test_two_equal_sums_suffice);
  ADD ("timeouts-cause-no-reads", test_timeouts_cause_no_reads);
  ADD ("lasting-failure-is-bypassed", test_lasting_failure_is_bypassed);
  ADD ("accountant-shares-its-lookup", test_accountant_shares_its_lookup);
  return g_test_run ();
}
