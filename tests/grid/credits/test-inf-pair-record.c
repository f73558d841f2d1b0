#include "common/inf-error.h"
#include "common/record/inf-message.h"
#include "tests/grid/credits/inf-ledger-fixture.h"

/* A payer and a host, either of which lies or loses its ledger. */

typedef struct
{
  Fixture payer;
  Fixture host;
} Pair;

static void
set_up (Pair *p, gconstpointer data)
{
  fixture_set_up (&p->host, NULL);
  fixture_set_up (&p->payer, GUINT_TO_POINTER (FIXTURE_PAYER));
  fixture_grant (&p->payer, 1000);
}

static void
tear_down (Pair *p, gconstpointer data)
{
  fixture_tear_down (&p->payer, NULL);
  fixture_tear_down (&p->host, NULL);
}

static void
lose_ledger (Fixture *f)
{
  g_clear_pointer (&f->ledger, inf_ledger_close);
  g_assert_cmpint (g_unlink (f->path), ==, 0);
  fixture_reopen (f);
}

static void
serve (Pair *p, gint64 time_us, guint64 prepaid, guint64 served)
{
  InfLeaseTerms terms = fixture_claim (p->host.ledger, time_us, prepaid, served);

  g_assert_true (inf_ledger_end_claim (p->host.ledger, terms.lease_id, 1, NULL));
}

/* Returns: the host's record after the payer has signed a new total */
static InfPairRecord *
settle (Pair *p)
{
  g_autoptr (InfPairRecord) record = fixture_income (p->host.ledger);
  g_autoptr (GBytes) total = inf_ledger_sign_total (p->payer.ledger, record, 1, NULL);
  g_autoptr (InfPairRecord) settled = inf_pair_record_apply_total (record, total, NULL);

  g_assert_true (inf_ledger_merge_income (p->host.ledger, settled, 1, NULL));
  return fixture_income (p->host.ledger);
}

/* Returns: the rank of @record if @writer publishes it under its own key, or -1 if it is refused */
static gint64
rank_as (const InfPairRecord *record, const InfPeerId *writer, const InfGridId *grid)
{
  g_autoptr (GBytes) value = inf_message_encode (&inf_pair_record_type, record);
  gint64 rank;
  InfPeerId payer;

  inf_peer_id_of_key (&record->pair.payer, &payer);
  g_autofree char *key = inf_pair_make_key (&payer, &record->pair.host);
  g_assert_false (inf_pair_record_rank (grid, "account/other", writer, value, &rank, NULL));
  return inf_pair_record_rank (grid, key, writer, value, &rank, NULL) ? rank : -1;
}

static gint64
rank (const InfPairRecord *record)
{
  return rank_as (record, &record->pair.host, &record->pair.grid);
}

static void
assert_both_booked (Pair *p, guint64 amount)
{
  g_assert_cmpuint (inf_ledger_get_paid (p->payer.ledger), ==, amount);
  g_assert_cmpuint (inf_ledger_get_earned (p->host.ledger), ==, amount);
}

static void
test_host_cannot_invent_debts (Pair *p, gconstpointer data)
{
  serve (p, 10, 50, 40);
  g_autoptr (InfPairRecord) record = fixture_income (p->host.ledger);
  InfPairLease *lease = record->leases->pdata[0];
  const InfPairLease real = *lease;
  const InfPairLease lies[] = { { 10, real.voucher, 50, 51 },
                                { 10, real.voucher, 51, 51 },
                                { 11, real.voucher, 50, 40 },
                                { 10, NULL, 50, 40 } };

  for (guint i = 0; i < G_N_ELEMENTS (lies); i++)
    {
      *lease = lies[i];
      g_assert_cmpint (rank (record), <, 0);
    }
  *lease = real;
  g_assert_cmpint (rank (record), >, 0);
  g_autoptr (GBytes) forged = inf_pair_record_sign_total (record, p->host.owner);
  g_assert_cmpint (rank (&(InfPairRecord){ record->pair, forged }), <, 0);
}

static void
test_lease_counts_once (Pair *p, gconstpointer data)
{
  serve (p, 10, 50, 40);
  g_autoptr (InfPairRecord) before = fixture_income (p->host.ledger), after = settle (p);

  g_assert_cmpint (rank (after), >, rank (before));
  g_ptr_array_add (after->leases, inf_record_ref (before->leases->pdata[0]));
  g_assert_cmpint (rank (after), <, 0);
  g_ptr_array_add (before->leases, inf_record_ref (before->leases->pdata[0]));
  g_assert_cmpint (rank (before), <, 0);
}

static void
test_record_is_useless_to_others (Pair *p, gconstpointer data)
{
  serve (p, 10, 50, 40);
  g_autoptr (InfPairRecord) before = fixture_income (p->host.ledger), after = settle (p);
  InfPairRecord *records[] = { before, after };

  for (guint i = 0; i < G_N_ELEMENTS (records); i++)
    {
      InfPairRecord other_host = *records[i], other_grid = *records[i];

      other_host.pair.host.bytes[0]++;
      other_grid.pair.grid.bytes[0]++;
      g_assert_cmpint (rank (&other_host), <, 0);
      g_assert_cmpint (rank (&other_grid), <, 0);
      g_assert_cmpint (rank_as (records[i], &before->pair.host, &other_grid.pair.grid), <, 0);
      g_assert_cmpint (
          rank_as (records[i], inf_keypair_get_peer_id (p->payer.owner), &fixture_grid), <, 0);
    }
}

static void
test_payer_cannot_choose_the_total (Pair *p, gconstpointer data)
{
  const guint64 amounts[] = { 0, 12999, 13001, G_GUINT64_CONSTANT (1000000000000) };

  serve (p, 10, 2000000, 13000);
  g_autoptr (InfPairRecord) record = fixture_income (p->host.ledger);
  for (guint i = 0; i < G_N_ELEMENTS (amounts); i++)
    {
      g_autoptr (InfPairRecord) lie = fixture_income (p->host.ledger);

      ((InfPairLease *)lie->leases->pdata[0])->served_ucredits = amounts[i];
      g_autoptr (GBytes) total = inf_pair_record_sign_total (lie, p->payer.owner);
      g_assert_null (inf_pair_record_apply_total (record, total, NULL));
    }
  g_assert_cmpuint (inf_ledger_get_earned (p->host.ledger), ==, 13000);
}

static void
test_settled_bill_cannot_be_raised (Pair *p, gconstpointer data)
{
  serve (p, 10, 50, 40);
  g_autoptr (InfPairRecord) old = fixture_income (p->host.ledger), settled = settle (p);
  g_autoptr (GBytes) repeated = inf_ledger_sign_total (p->payer.ledger, old, 1, NULL);

  g_assert_true (g_bytes_equal (repeated, settled->signed_total));
  ((InfPairLease *)old->leases->pdata[0])->served_ucredits = 50;
  g_assert_null (inf_ledger_sign_total (p->payer.ledger, old, 1, NULL));
  g_assert_true (inf_ledger_merge_expense (p->payer.ledger, old, 1, NULL));
  assert_both_booked (p, 40);
}

static void
test_long_lease_outlasts_many (Pair *p, gconstpointer data)
{
  InfLeaseTerms first = fixture_claim (p->host.ledger, 10, 500, 300);

  for (guint i = 0; i < 2 * INF_PAIR_MAX_LEASES; i++)
    {
      serve (p, 1, 2, 1);
      inf_record_unref (settle (p));
    }
  g_autoptr (InfPairRecord) record = fixture_income (p->host.ledger);
  g_assert_cmpint (rank (record), >, 0);
  g_assert_cmpuint (inf_pair_record_sum (record).reserved_ucredits, ==, 500);
  g_assert_true (inf_ledger_end_claim (p->host.ledger, first.lease_id, 1, NULL));
  inf_record_unref (settle (p));
  assert_both_booked (p, 2 * INF_PAIR_MAX_LEASES + 300);
}

static void
test_payer_must_sign_eventually (Pair *p, gconstpointer data)
{
  InfLeaseTerms terms = fixture_claim (p->host.ledger, 1, 2, 1);
  g_autoptr (GError) error = NULL;

  while (inf_ledger_open_claim (p->host.ledger, &fixture_grid, &terms, NULL, &error))
    fixture_pay (p->host.ledger, &terms, 2, 1);
  g_assert_error (error, INF_ERROR, INF_ERROR_BUSY);
  g_assert_true (inf_ledger_end_all_claims (p->host.ledger, 1, NULL));
  g_autoptr (InfPairRecord) record = fixture_income (p->host.ledger);
  g_assert_cmpint (rank (record), >, 0);
  inf_record_unref (settle (p));
  serve (p, 1, 2, 1);
}

static void
test_lost_ledgers_are_rebuilt (Pair *p, gconstpointer data)
{
  serve (p, 10, 50, 40);
  g_autoptr (InfPairRecord) old = settle (p);
  serve (p, 20, 50, 30);
  fixture_claim (p->host.ledger, 30, 50, 5);
  g_autoptr (InfPairRecord) published = fixture_income (p->host.ledger);

  lose_ledger (&p->payer);
  lose_ledger (&p->host);
  serve (p, 40, 50, 1);
  inf_record_unref (settle (p));
  for (guint i = 0; i < 4; i++)
    {
      g_assert_true (inf_ledger_merge_income (p->host.ledger, i % 2 ? old : published, 1, NULL));
      g_assert_true (inf_ledger_merge_expense (p->payer.ledger, i % 2 ? old : published, 1, NULL));
    }
  g_assert_cmpuint (inf_ledger_get_paid (p->payer.ledger), ==, 70);
  inf_record_unref (settle (p));
  assert_both_booked (p, 76);
}

static void
test_clones_share_one_total (Pair *p, gconstpointer data)
{
  Pair clone = { .host = p->host };

  fixture_set_up (&clone.payer, GUINT_TO_POINTER (FIXTURE_PAYER));
  for (guint i = 1; i <= 5; i++)
    {
      serve (p, 1, 300, 300);
      inf_record_unref (settle (i % 2 ? p : &clone));
      assert_both_booked (i % 2 ? p : &clone, i * 300);
    }
  g_assert_cmpint (inf_ledger_get_totals (p->payer.ledger, 0).balance, ==, -500);
  g_assert_cmpuint (inf_ledger_get_balance (p->payer.ledger), ==, 0);
  fixture_tear_down (&clone.payer, NULL);
}

#define ADD(name, func) g_test_add ("/pair-record/" name, Pair, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("host-cannot-invent-debts", test_host_cannot_invent_debts);
  ADD ("lease-counts-once", test_lease_counts_once);
  ADD ("record-is-useless-to-others", test_record_is_useless_to_others);
  ADD ("payer-cannot-choose-the-total", test_payer_cannot_choose_the_total);
  ADD ("settled-bill-cannot-be-raised", test_settled_bill_cannot_be_raised);
  ADD ("long-lease-outlasts-many", test_long_lease_outlasts_many);
  ADD ("payer-must-sign-eventually", test_payer_must_sign_eventually);
  ADD ("lost-ledgers-are-rebuilt", test_lost_ledgers_are_rebuilt);
  ADD ("clones-share-one-total", test_clones_share_one_total);
  return g_test_run ();
}
