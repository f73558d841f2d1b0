#include "grid/credits/inf-standby-lease.h"

#include "common/inf-base32.h"
#include "common/inf-error.h"
#include "tests/grid/credits/inf-ledger-fixture.h"

/* More than a voucher could cover at one micro-credit per millisecond. */
#define GRANT G_GUINT64_CONSTANT (9000000000000000)
#define DURATION_US (7 * G_TIME_SPAN_DAY)

typedef struct
{
  Fixture standby;
  Fixture submitter;
  InfLease *lease;
  char *array_id;
} Pair;

static void
set_up (Pair *p, gconstpointer data)
{
  fixture_set_up (&p->standby, GUINT_TO_POINTER (FIXTURE_OWNER));
  fixture_set_up (&p->submitter, GUINT_TO_POINTER (FIXTURE_PAYER));
  fixture_grant (&p->standby, GRANT);
  fixture_grant (&p->submitter, GRANT);
  g_autoptr (InfLease) granted = inf_standby_lease_grant (
      p->standby.ledger, &fixture_grid, p->standby.owner,
      inf_keypair_get_public_key (p->submitter.owner), DURATION_US, NULL);
  p->lease = inf_lease_from_bytes (inf_lease_get_bytes (granted), NULL);
  g_assert_nonnull (p->lease);
  p->array_id
      = inf_base32_encode (inf_lease_get_terms (p->lease)->lease_id, INF_LEASE_ID_SIZE_BYTES);
}

static void
tear_down (Pair *p, gconstpointer data)
{
  g_free (p->array_id);
  inf_lease_unref (p->lease);
  fixture_tear_down (&p->standby, NULL);
  fixture_tear_down (&p->submitter, NULL);
}

static gboolean
prepay (Pair *p, guint64 total_ucredits, GError **error)
{
  g_autoptr (GBytes) voucher = inf_standby_lease_prepay (p->submitter.ledger, p->lease,
                                                         p->submitter.owner, total_ucredits, error);

  if (!voucher)
    return FALSE;
  return inf_standby_lease_accept_voucher (p->standby.ledger, p->lease, voucher, error);
}

/* @array_id: (nullable): %NULL for a job of the standby itself */
static void
reserve (Pair *p, guint8 fill, const char *array_id, guint64 amount_ucredits)
{
  InfLedgerEscrow escrow = fixture_escrow (fill, amount_ucredits);

  escrow.array_id = array_id;
  g_assert_true (inf_ledger_escrow (p->standby.ledger, &escrow, 1, 1, NULL));
}

static void
spend (Pair *p, guint8 fill, guint64 amount_ucredits)
{
  reserve (p, fill, p->array_id, 2 * amount_ucredits);
  g_assert_true (inf_ledger_settle_paid (p->standby.ledger, fixture_lease_id (fill),
                                         amount_ucredits, 1, NULL));
}

static void
bill (Pair *p, gboolean is_final)
{
  g_assert_true (inf_standby_lease_bill (p->standby.ledger, p->lease, is_final, NULL));
}

static gboolean
verify (Pair *p, InfLease *lease, const InfGridId *grid, gint64 duration_us)
{
  return inf_standby_lease_verify (lease, grid, inf_keypair_get_peer_id (p->standby.owner),
                                   inf_keypair_get_public_key (p->submitter.owner), duration_us,
                                   NULL);
}

static void
test_submitter_checks_the_terms (Pair *p, gconstpointer data)
{
  InfLeaseTerms bad[4];

  g_assert_true (verify (p, p->lease, &fixture_grid, DURATION_US));
  g_assert_false (verify (p, p->lease, &(InfGridId){ { 8 } }, DURATION_US));
  g_assert_false (verify (p, p->lease, &fixture_grid, DURATION_US - 1));
  for (guint i = 0; i < G_N_ELEMENTS (bad); i++)
    bad[i] = *inf_lease_get_terms (p->lease);
  bad[0].slots = 1;
  bad[1].number++;
  bad[2].submitter = bad[2].host;
  bad[3].signed_unix_us += 30 * G_TIME_SPAN_DAY;
  bad[3].expires_unix_us += 30 * G_TIME_SPAN_DAY;
  for (guint i = 0; i < G_N_ELEMENTS (bad); i++)
    {
      g_autoptr (InfLease) lease = inf_lease_sign (&bad[i], p->standby.owner);

      g_assert_false (verify (p, lease, &fixture_grid, DURATION_US));
    }
}

static void
test_is_no_lease_for_a_job (Pair *p, gconstpointer data)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (p->lease);
  InfLeaseRequest request
      = { .slots = 1, .duration_us = DURATION_US, .advance_us = terms->advance_us };

  memcpy (request.job_id, terms->job_id, sizeof request.job_id);
  g_assert_false (inf_lease_verify (p->lease, &terms->host, &terms->submitter, &request, NULL));
}

static void
test_highest_voucher_counts (Pair *p, gconstpointer data)
{
  const guint64 totals[] = { 7, GRANT - 1, GRANT - 1, 500 };
  g_autoptr (GError) error = NULL;

  for (guint i = 0; i < G_N_ELEMENTS (totals); i++)
    g_assert_true (prepay (p, totals[i], NULL));
  g_assert_false (prepay (p, GRANT + 1, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NO_CREDITS);
  g_assert_cmpuint (inf_ledger_get_escrowed (p->submitter.ledger), ==, GRANT - 1);
  g_assert_cmpuint (inf_standby_lease_get_funds (p->standby.ledger, p->lease).prepaid_ucredits, ==,
                    GRANT - 1);
  g_autoptr (InfPairRecord) record = fixture_income (p->standby.ledger);
  inf_pair_record_release_overdue (record, g_get_real_time ());
  g_assert_true (inf_pair_record_verify (record, &fixture_grid,
                                         inf_keypair_get_peer_id (p->standby.owner), NULL));
  g_assert_cmpuint (inf_pair_record_sum (record).reserved_ucredits, ==, GRANT - 1);
}

static void
test_funds_count_only_the_submitters_jobs (Pair *p, gconstpointer data)
{
  spend (p, 1, 30);
  spend (p, 2, 12);
  reserve (p, 3, p->array_id, 100);
  reserve (p, 4, NULL, 1000);
  InfStandbyFunds funds = inf_standby_lease_get_funds (p->standby.ledger, p->lease);
  g_assert_cmpuint (funds.spent_ucredits, ==, 42);
  g_assert_cmpuint (funds.reserved_ucredits, ==, 100);
  g_assert_cmpuint (funds.n_open, ==, 1);
  g_autoptr (GPtrArray) escrows = inf_ledger_list_escrows (p->standby.ledger, NULL);
  g_assert_cmpmem (((InfLedgerEscrow *)escrows->pdata[0])->listed_job, INF_JOB_ID_SIZE_BYTES,
                   inf_lease_get_terms (p->lease)->lease_id, INF_LEASE_ID_SIZE_BYTES);
}

static void
test_claim_outlasts_a_restart (Pair *p, gconstpointer data)
{
  g_assert_true (prepay (p, 100, NULL));
  spend (p, 1, 30);
  bill (p, FALSE);
  fixture_reopen (&p->standby);
  g_assert_true (inf_ledger_end_all_claims (p->standby.ledger, 1, NULL));
  spend (p, 2, 12);
  bill (p, TRUE);
  g_assert_cmpuint (inf_ledger_get_earned (p->standby.ledger), ==, 42);
}

static void
test_array_id_cannot_make_a_claim_last (Pair *p, gconstpointer data)
{
  InfLeaseTerms terms = *inf_lease_get_terms (p->lease);
  const InfPair pair = inf_pair_of_lease (&fixture_grid, &terms);
  guint8 next_id[INF_LEASE_ID_SIZE_BYTES];

  inf_pair_make_lease_id (&pair, terms.number + 1, next_id);
  g_autofree char *array_id = inf_base32_encode (next_id, sizeof next_id);
  g_assert_true (inf_ledger_open_claim (p->standby.ledger, &fixture_grid, &terms, array_id, NULL));
  g_assert_cmpmem (terms.lease_id, sizeof terms.lease_id, next_id, sizeof next_id);
  g_assert_true (inf_ledger_end_all_claims (p->standby.ledger, 1, NULL));
  g_autoptr (InfPairRecord) record = fixture_income (p->standby.ledger);
  g_assert_cmpuint (inf_pair_record_sum (record).n_ended, ==, 1);
}

static void
test_final_bill_is_capped_and_final (Pair *p, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  g_assert_true (prepay (p, 100, NULL));
  spend (p, 1, 150);
  bill (p, TRUE);
  g_assert_false (prepay (p, 200, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_REFUSED);
  bill (p, TRUE);
  g_assert_cmpuint (inf_ledger_get_earned (p->standby.ledger), ==, 100);
}

static void
assert_row_name (Fixture *f, guint index, const char *name)
{
  g_autoptr (GPtrArray) rows = inf_ledger_list_transactions (f->ledger, index, 1, 0, NULL);

  g_assert_cmpstr (((InfTransaction *)rows->pdata[0])->name, ==, name);
}

static void
test_standby_is_repaid (Pair *p, gconstpointer data)
{
  const guint64 cost = GRANT / 4;
  const InfPeerId *standby = inf_keypair_get_peer_id (p->standby.owner);

  g_assert_true (prepay (p, GRANT / 2, NULL));
  spend (p, 1, cost);
  bill (p, TRUE);
  g_assert_true (inf_ledger_settle_paid (p->submitter.ledger,
                                         inf_lease_get_terms (p->lease)->lease_id, cost, 1, NULL));
  g_autoptr (InfPairRecord) record = fixture_income (p->standby.ledger);
  g_autoptr (GBytes) total = inf_ledger_sign_total (p->submitter.ledger, record, 1, NULL);
  g_autoptr (InfPairRecord) settled = inf_pair_record_apply_total (record, total, NULL);
  g_assert_true (inf_ledger_merge_income (p->standby.ledger, settled, 1, NULL));

  g_assert_cmpuint (inf_ledger_get_balance (p->standby.ledger), ==, GRANT);
  g_assert_cmpuint (inf_ledger_get_balance (p->submitter.ledger), ==, GRANT - cost);
  g_assert_false (
      inf_ledger_find_overbill (p->submitter.ledger, standby, NULL, &(InfOverbill){ 0 }));
  assert_row_name (&p->submitter, 0, "standby");
  assert_row_name (&p->standby, 0, "standby");
  assert_row_name (&p->standby, 1, "standby jobs");
}

/* The host's side bills 10. The payer's side books @booked_ucredits, before or after that. */
static void
pay_self (Pair *p, guint64 booked_ucredits, gboolean is_payer_first)
{
  InfLedger *ledger = p->standby.ledger;
  const InfPublicKey *key = inf_keypair_get_public_key (p->standby.owner);
  InfLeaseTerms terms = { .submitter = *key, .host = *key, .signed_unix_us = 1 };

  g_assert_true (inf_ledger_open_claim (ledger, &fixture_grid, &terms, NULL, NULL));
  InfLedgerEscrow escrow = { .host = *inf_keypair_get_peer_id (p->standby.owner),
                             .number = terms.number,
                             .amount_ucredits = 50,
                             .array_id = p->array_id };
  InfVoucher voucher = { .covers_ms = 1, .cumulative_ucredits = 50 };
  memcpy (escrow.lease_id, terms.lease_id, sizeof escrow.lease_id);
  memcpy (voucher.lease_id, terms.lease_id, sizeof voucher.lease_id);
  g_autoptr (GBytes) bytes = inf_voucher_sign (&voucher, p->standby.owner);
  g_assert_true (inf_ledger_escrow (ledger, &escrow, 1, 1, NULL));
  g_assert_true (
      inf_ledger_update_claim (ledger, terms.lease_id, &(InfLedgerClaim){ bytes, 50, 10 }, NULL));
  if (is_payer_first)
    g_assert_true (inf_ledger_settle_paid (ledger, terms.lease_id, booked_ucredits, 1, NULL));
  g_assert_true (inf_ledger_end_claim (ledger, terms.lease_id, 1, NULL));
  g_assert_true (inf_ledger_settle_own_claims (ledger, 1, NULL));
  g_assert_true (inf_ledger_settle_paid (ledger, terms.lease_id, booked_ucredits, 1, NULL));
}

/* There are more leases than a payer may leave unsettled. */
static void
test_paying_itself_leaves_the_balance (Pair *p, gconstpointer data)
{
  for (guint i = 0; i < 2 * INF_PAIR_MAX_LEASES; i++)
    {
      pay_self (p, i % 3 == 0 ? 50 : 10, i % 2 == 0);
      g_assert_cmpuint (inf_ledger_get_balance (p->standby.ledger), ==, GRANT);
    }
}

#define ADD(name, func) g_test_add ("/standby-lease/" name, Pair, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("submitter-checks-the-terms", test_submitter_checks_the_terms);
  ADD ("is-no-lease-for-a-job", test_is_no_lease_for_a_job);
  ADD ("highest-voucher-counts", test_highest_voucher_counts);
  ADD ("funds-count-only-the-submitters-jobs", test_funds_count_only_the_submitters_jobs);
  ADD ("claim-outlasts-a-restart", test_claim_outlasts_a_restart);
  ADD ("array-id-cannot-make-a-claim-last", test_array_id_cannot_make_a_claim_last);
  ADD ("final-bill-is-capped-and-final", test_final_bill_is_capped_and_final);
  ADD ("standby-is-repaid", test_standby_is_repaid);
  ADD ("paying-itself-leaves-the-balance", test_paying_itself_leaves_the_balance);
  return g_test_run ();
}
