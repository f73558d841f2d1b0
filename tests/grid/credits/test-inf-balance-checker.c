#include "grid/credits/inf-balance-checker.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "common/record/inf-message.h"
#include "discovery/rpc/inf-rpc.h"
#include "grid/credits/inf-account-reader.h"
#include "tests/grid/credits/inf-ledger-fixture.h"

/* The linker replaces the clock, the DHT and the membership. The price is one micro-credit. */

enum
{
  HOST,
  PAYER,
  OTHER,
  N_MEMBERS = 6
};

static InfMember members[N_MEMBERS];
static GHashTable *values; /* key → GBytes, or NULL if its replicas are offline */
static gboolean is_offline;
static guint n_reads;
static gint64 now_us = 1;
static InfBalanceChecker *checker;
static InfKeypair *own_keypair;
static guint32 last_max_age_ms;

#define WRAP(name) typeof (name) __wrap_##name
WRAP (inf_account_reader_sum);
WRAP (inf_clock_get_boottime_us);
WRAP (inf_dht_get_async);
WRAP (inf_dht_list_replicas);
WRAP (inf_membership_get_granted);
WRAP (inf_membership_get_keypair);
WRAP (inf_membership_list);
WRAP (inf_membership_lookup);
WRAP (inf_rpc_add_handler);

typeof (inf_account_reader_sum) __real_inf_account_reader_sum;

void
__wrap_inf_account_reader_sum (InfAccountReader *reader, const InfPeerId *payer, guint32 max_age_ms,
                               InfAccountSumFunc func, gpointer user_data)
{
  last_max_age_ms = max_age_ms;
  __real_inf_account_reader_sum (reader, payer, max_age_ms, func, user_data);
}

gint64
__wrap_inf_clock_get_boottime_us (void)
{
  return now_us;
}

void
__wrap_inf_dht_get_async (InfDht *dht, const char *key, GAsyncReadyCallback callback, gpointer data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, data);
  GBytes *value = g_hash_table_lookup (values, key);

  n_reads++;
  if (is_offline || (!value && g_hash_table_contains (values, key)))
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_UNREACHABLE, "offline");
  else
    g_task_return_pointer (
        task,
        g_memdup2 (&(InfDhtEntry){ 1, value ? g_bytes_ref (value) : NULL }, sizeof (InfDhtEntry)),
        NULL);
}

/* Without accountants, the host reads the records itself. */
GArray *
__wrap_inf_dht_list_replicas (InfDht *dht, const char *key)
{
  return g_array_new (FALSE, FALSE, sizeof (InfPeerId));
}

void
__wrap_inf_rpc_add_handler (InfLinks *links, const InfRpcMethod *method, InfRpcHandler handler,
                            gpointer user_data, GDestroyNotify destroy)
{
  destroy (user_data);
}

guint64
__wrap_inf_membership_get_granted (const InfMembership *membership, const InfPeerId *id,
                                   gint64 now_unix_us)
{
  return members[PAYER].granted_ucredits + inf_member_sum_allowances (&members[PAYER], now_unix_us);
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

const InfMember *
__wrap_inf_membership_lookup (const InfMembership *membership, const InfPeerId *id)
{
  return &members[PAYER];
}

static void
finish_reads (void)
{
  while (g_main_context_iteration (NULL, FALSE))
    ;
}

static void
restart (Fixture *f)
{
  g_clear_pointer (&checker, inf_balance_checker_stop);
  checker = inf_balance_checker_new (f->ledger, NULL, (InfDht *)values, NULL);
}

static void
set_up (Fixture *f, gconstpointer data)
{
  fixture_set_up (f, NULL);
  own_keypair = f->owner;
  for (guint i = 0; i < N_MEMBERS; i++)
    {
      g_autoptr (InfKeypair) keypair = fixture_keypair ((guint8)(i + 1));

      members[i] = (InfMember){ *inf_keypair_get_peer_id (keypair), .granted_ucredits = 1000 };
    }
  values = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_bytes_unref);
  is_offline = FALSE;
  n_reads = 0;
  restart (f);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  g_clear_pointer (&checker, inf_balance_checker_stop);
  finish_reads ();
  g_hash_table_unref (values);
  fixture_tear_down (f, NULL);
}

static void
put (guint payer, guint host, GBytes *value)
{
  g_hash_table_insert (values, inf_pair_make_key (&members[payer].id, &members[host].id), value);
}

static GBytes *
payment (guint64 amount, gboolean is_open)
{
  g_autoptr (InfPairRecord) record = inf_pair_record_new (&(InfPair){ 0 });

  inf_record_list_add (record->leases, &inf_pair_lease_type,
                       &(InfPairLease){ 1, NULL, amount, amount, is_open });
  return inf_message_encode (&inf_pair_record_type, record);
}

static InfBalanceVerdict
poll_once (gboolean is_new, GError **error)
{
  return inf_balance_checker_poll (checker, &members[PAYER].id, 1, is_new, error);
}

#define ACCEPTED (-1)

/* Returns: the error code of a lease request an hour later, or ACCEPTED */
static int
request_later (void)
{
  g_autoptr (GError) error = NULL;

  now_us += G_TIME_SPAN_HOUR;
  for (guint i = 0; poll_once (TRUE, &error) == INF_BALANCE_PENDING; i++)
    {
      g_assert_cmpuint (i, <, 7);
      finish_reads ();
      now_us += G_TIME_SPAN_SECOND;
    }
  return error ? error->code : ACCEPTED;
}

static void
test_counts_all_records (Fixture *f, gconstpointer data)
{
  members[OTHER].is_removed = TRUE;
  put (PAYER, OTHER, payment (600, FALSE));
  put (PAYER, OTHER + 1, payment (399, TRUE));
  g_assert_cmpint (request_later (), ==, ACCEPTED);
  fixture_claim (f->ledger, 1, 1, 0);
  g_assert_cmpint (request_later (), ==, INF_ERROR_NO_CREDITS);
  g_assert_cmpint (poll_once (FALSE, NULL), ==, INF_BALANCE_ACCEPTED);
  put (OTHER, PAYER, payment (1, FALSE));
  g_assert_cmpint (request_later (), ==, ACCEPTED);
}

static void
test_accepts_one_early_allowance (Fixture *f, gconstpointer data)
{
  members[PAYER].allowance_ucredits = 100;
  members[PAYER].joined_unix_us = g_get_real_time () - 50 * G_TIME_SPAN_HOUR;
  put (PAYER, OTHER, payment (1299, FALSE));
  g_assert_cmpint (request_later (), ==, ACCEPTED);
  put (PAYER, OTHER, payment (1300, FALSE));
  g_assert_cmpint (request_later (), ==, INF_ERROR_NO_CREDITS);
  members[PAYER].allowance_ucredits = 0;
}

static void
put_prepayment (gint64 expired_us)
{
  g_autoptr (InfPairRecord) record = inf_pair_record_new (&(InfPair){ 0 });

  inf_record_list_add (record->leases, &inf_pair_lease_type,
                       &(InfPairLease){ 1, NULL, 1000, 10, TRUE, g_get_real_time () - expired_us });
  put (PAYER, OTHER, inf_message_encode (&inf_pair_record_type, record));
}

static void
test_releases_overdue_prepayment (Fixture *f, gconstpointer data)
{
  put_prepayment (6 * G_TIME_SPAN_DAY);
  g_assert_cmpint (request_later (), ==, INF_ERROR_NO_CREDITS);
  put_prepayment (8 * G_TIME_SPAN_DAY);
  g_assert_cmpint (request_later (), ==, ACCEPTED);
}

static void
test_avoids_lookups (Fixture *f, gconstpointer data)
{
  g_assert_cmpint (inf_balance_checker_poll (checker, &members[PAYER].id, 0, TRUE, NULL), ==,
                   INF_BALANCE_ACCEPTED);
  g_assert_cmpuint (n_reads, ==, 0);
  request_later ();
  n_reads = 0;
  g_assert_cmpint (poll_once (TRUE, NULL), ==, INF_BALANCE_ACCEPTED);
  g_assert_cmpuint (n_reads, ==, 0);
}

/* The regular lookup falls due together with the one that confirms the shortage. */
static void
test_refusal_needs_a_new_sum (Fixture *f, gconstpointer data)
{
  put (PAYER, OTHER, payment (1000, FALSE));
  poll_once (TRUE, NULL);
  finish_reads ();
  g_assert_cmpuint (last_max_age_ms, >, 0);
  now_us += 4 * G_TIME_SPAN_SECOND;
  g_assert_cmpint (poll_once (TRUE, NULL), ==, INF_BALANCE_PENDING);
  now_us += G_TIME_SPAN_SECOND;
  g_assert_cmpint (poll_once (TRUE, NULL), ==, INF_BALANCE_PENDING);
  g_assert_cmpuint (last_max_age_ms, ==, 0);
}

static void
test_slow_lookup_does_not_stall (Fixture *f, gconstpointer data)
{
  g_assert_cmpint (poll_once (TRUE, NULL), ==, INF_BALANCE_PENDING);
  now_us += G_TIME_SPAN_SECOND;
  g_assert_cmpint (poll_once (TRUE, NULL), ==, INF_BALANCE_ACCEPTED);
}

static void
test_credit_is_given_once (Fixture *f, gconstpointer data)
{
  for (guint i = 0; i < 2; i++)
    {
      is_offline = TRUE;
      fixture_claim (f->ledger, 1, INF_UNCHECKED_CREDIT_S, INF_UNCHECKED_CREDIT_S - 1);
      restart (f);
      g_assert_cmpint (request_later (), ==, ACCEPTED);
      fixture_claim (f->ledger, 1, 1, 1);
      restart (f);
      g_assert_cmpint (request_later (), ==, INF_ERROR_REFUSED);
      is_offline = FALSE;
      g_assert_cmpint (request_later (), ==, ACCEPTED);
    }
}

static void
test_known_debtor_gets_no_credit (Fixture *f, gconstpointer data)
{
  put (PAYER, OTHER, payment (G_MAXINT64, FALSE));
  put (PAYER, OTHER + 1, payment (G_MAXINT64, FALSE));
  g_assert_cmpint (request_later (), ==, INF_ERROR_NO_CREDITS);
  is_offline = TRUE;
  restart (f);
  g_assert_cmpint (request_later (), ==, INF_ERROR_NO_CREDITS);
}

static void
test_missing_records_are_no_refusal (Fixture *f, gconstpointer data)
{
  put (OTHER, PAYER, NULL);
  put (PAYER, OTHER, NULL);
  fixture_claim (f->ledger, 1, 900, 900);
  g_assert_cmpint (request_later (), ==, ACCEPTED);
  put (PAYER, OTHER + 1, payment (500, FALSE));
  g_assert_cmpint (request_later (), ==, ACCEPTED);
}

static void
test_running_lease_is_checked_again (Fixture *f, gconstpointer data)
{
  request_later ();
  put (PAYER, OTHER, payment (1001, TRUE));
  for (guint s = 0; poll_once (FALSE, NULL) != INF_BALANCE_REFUSED; s += 2)
    {
      g_assert_cmpuint (s, <, 40);
      finish_reads ();
      now_us += 2 * G_TIME_SPAN_SECOND;
    }
}

#define ADD(name, func)                                                                            \
  g_test_add ("/balance-checker/" name, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("counts-all-records", test_counts_all_records);
  ADD ("early-allowance", test_accepts_one_early_allowance);
  ADD ("releases-overdue-prepayment", test_releases_overdue_prepayment);
  ADD ("avoids-lookups", test_avoids_lookups);
  ADD ("refusal-needs-a-new-sum", test_refusal_needs_a_new_sum);
  ADD ("slow-lookup-does-not-stall", test_slow_lookup_does_not_stall);
  ADD ("credit-is-given-once", test_credit_is_given_once);
  ADD ("known-debtor-gets-no-credit", test_known_debtor_gets_no_credit);
  ADD ("missing-records-are-no-refusal", test_missing_records_are_no_refusal);
  ADD ("running-lease-is-checked-again", test_running_lease_is_checked_again);
  return g_test_run ();
}
