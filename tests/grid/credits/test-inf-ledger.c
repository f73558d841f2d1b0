#include "grid/credits/inf-ledger.h"

#include "common/inf-error.h"
#include "grid/credits/inf-ledger-core-time.h"
#include "tests/grid/credits/inf-ledger-fixture.h"

#include <sqlite3.h>
#include <sys/stat.h>

#define LEASE(n) fixture_lease_id (n)

static void
escrow (Fixture *f, guint8 fill, guint64 amount)
{
  InfLedgerEscrow wanted = fixture_escrow (fill, amount);
  g_autoptr (GError) error = NULL;

  g_assert_true (inf_ledger_escrow (f->ledger, &wanted, 1, 2, &error));
  g_assert_no_error (error);
}

/* Also after reopening. */
static void
assert_stands (Fixture *f, guint64 balance, guint64 escrowed, guint64 paid, guint64 earned)
{
  for (guint i = 0; i < 2; i++)
    {
      g_assert_cmpuint (inf_ledger_get_balance (f->ledger), ==, balance);
      g_assert_cmpuint (inf_ledger_get_escrowed (f->ledger), ==, escrowed);
      g_assert_cmpuint (inf_ledger_get_paid (f->ledger), ==, paid);
      g_assert_cmpuint (inf_ledger_get_earned (f->ledger), ==, earned);
      fixture_reopen (f);
    }
}

static void
test_new_account_is_empty (Fixture *f, gconstpointer data)
{
  struct stat info;
  g_autoptr (GPtrArray) history = inf_ledger_list_transactions (f->ledger, 0, 10, 0, NULL);

  g_assert_cmpuint (history->len, ==, 0);
  assert_stands (f, 0, 0, 0, 0);
  g_assert_cmpint (g_stat (f->path, &info), ==, 0);
  g_assert_cmpuint (info.st_mode & 0777, ==, 0600);
}

static void
count (gpointer user_data)
{
  (*(guint *)user_data)++;
}

static void
test_tells_of_entries_alone (Fixture *f, gconstpointer data)
{
  InfLedgerEscrow too_much = fixture_escrow (2, 1000);
  guint n_changes = 0;

  inf_ledger_set_changed (f->ledger, count, &n_changes);
  fixture_grant (f, 100);
  g_assert_cmpuint (n_changes, ==, 1);
  fixture_grant (f, 100);
  g_assert_cmpuint (n_changes, ==, 1);
  escrow (f, 1, 40);
  g_assert_cmpuint (n_changes, ==, 2);
  g_assert_true (inf_ledger_note_signed (f->ledger, LEASE (1), 10, NULL));
  g_assert_false (inf_ledger_escrow (f->ledger, &too_much, 1, 2, NULL));
  g_assert_cmpuint (n_changes, ==, 2);
}

static void
test_follows_grants (Fixture *f, gconstpointer data)
{
  fixture_grant (f, 100);
  fixture_grant (f, 100);
  assert_stands (f, 100, 0, 0, 0);
  fixture_grant (f, 500);
  escrow (f, 1, 60);
  assert_stands (f, 440, 60, 0, 0);
  fixture_grant (f, 10);
  assert_stands (f, 0, 60, 0, 0);
  g_assert_true (inf_ledger_settle_paid (f->ledger, LEASE (1), 25, 3, NULL));
  g_assert_cmpint (inf_ledger_get_totals (f->ledger, 0).balance, ==, -15);
}

static void
test_settling_pays_and_gives_back (Fixture *f, gconstpointer data)
{
  fixture_grant (f, 100);
  escrow (f, 1, 60);
  assert_stands (f, 40, 60, 0, 0);
  g_assert_true (inf_ledger_note_signed (f->ledger, LEASE (1), 30, NULL));
  g_assert_true (inf_ledger_settle_paid (f->ledger, LEASE (1), 25, 3, NULL));
  assert_stands (f, 75, 0, 25, 0);
}

static void
test_settling_twice_pays_once (Fixture *f, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  fixture_grant (f, 100);
  escrow (f, 1, 60);
  g_assert_true (inf_ledger_settle_paid (f->ledger, LEASE (1), 25, 3, NULL));
  g_assert_true (inf_ledger_settle_paid (f->ledger, LEASE (1), 25, 3, NULL));
  g_assert_false (inf_ledger_settle_paid (f->ledger, LEASE (1), 26, 3, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_EXISTS);
  assert_stands (f, 75, 0, 25, 0);
}

static void
test_settling_takes_no_more_than_set_aside (Fixture *f, gconstpointer data)
{
  g_autoptr (GError) signed_error = NULL;
  g_autoptr (GError) settle_error = NULL;

  fixture_grant (f, 100);
  escrow (f, 1, 60);
  g_assert_false (inf_ledger_note_signed (f->ledger, LEASE (1), 61, &signed_error));
  g_assert_error (signed_error, INF_ERROR, INF_ERROR_NO_CREDITS);
  g_assert_false (inf_ledger_settle_paid (f->ledger, LEASE (1), 61, 3, &settle_error));
  g_assert_error (settle_error, INF_ERROR, INF_ERROR_NO_CREDITS);
  assert_stands (f, 40, 60, 0, 0);
}

static void
test_escrow_is_for_all_leases_or_none (Fixture *f, gconstpointer data)
{
  InfLedgerEscrow wanted[] = { fixture_escrow (1, 60), fixture_escrow (2, 41) };
  g_autoptr (GError) error = NULL;

  fixture_grant (f, 100);
  g_assert_false (inf_ledger_escrow (f->ledger, wanted, 2, 2, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NO_CREDITS);
  assert_stands (f, 100, 0, 0, 0);
  wanted[1].amount_ucredits = 40;
  g_assert_true (inf_ledger_escrow (f->ledger, wanted, 2, 2, NULL));
  assert_stands (f, 0, 100, 0, 0);
}

static void
test_lease_is_escrowed_once (Fixture *f, gconstpointer data)
{
  InfLedgerEscrow again = fixture_escrow (1, 5);
  g_autoptr (GError) open_error = NULL;
  g_autoptr (GError) closed_error = NULL;

  fixture_grant (f, 100);
  escrow (f, 1, 60);
  g_assert_false (inf_ledger_escrow (f->ledger, &again, 1, 2, &open_error));
  g_assert_error (open_error, INF_ERROR, INF_ERROR_EXISTS);
  g_assert_true (inf_ledger_settle_paid (f->ledger, LEASE (1), 0, 3, NULL));
  g_assert_false (inf_ledger_escrow (f->ledger, &again, 1, 2, &closed_error));
  g_assert_error (closed_error, INF_ERROR, INF_ERROR_EXISTS);
  assert_stands (f, 100, 0, 0, 0);
}

static void
test_free_lease_leaves_no_entry (Fixture *f, gconstpointer data)
{
  escrow (f, 1, 0);
  g_assert_true (inf_ledger_note_signed (f->ledger, LEASE (1), 0, NULL));
  g_assert_true (inf_ledger_settle_paid (f->ledger, LEASE (1), 0, 3, NULL));
  fixture_claim (f->ledger, 1, 0, 0);
  g_assert_true (inf_ledger_end_all_claims (f->ledger, 3, NULL));
  assert_stands (f, 0, 0, 0, 0);
  g_autoptr (GPtrArray) escrows = inf_ledger_list_escrows (f->ledger, NULL);
  g_autoptr (GPtrArray) history = inf_ledger_list_transactions (f->ledger, 0, 10, 0, NULL);
  g_assert_cmpuint (escrows->len, ==, 0);
  g_assert_cmpuint (history->len, ==, 0);
}

static void
test_unknown_lease_is_not_found (Fixture *f, gconstpointer data)
{
  g_autoptr (GError) settle_error = NULL;

  g_assert_false (inf_ledger_settle_paid (f->ledger, LEASE (1), 0, 3, &settle_error));
  g_assert_error (settle_error, INF_ERROR, INF_ERROR_NOT_FOUND);
}

static void
test_open_escrows_are_listed_after_restart (Fixture *f, gconstpointer data)
{
  InfLedgerEscrow wanted = fixture_escrow (1, 60);
  g_autoptr (GBytes) lease = g_bytes_new_static ("lease", 5);

  wanted.lease = lease;
  fixture_grant (f, 100);
  g_assert_true (inf_ledger_escrow (f->ledger, &wanted, 1, 2, NULL));
  escrow (f, 2, 10);
  g_assert_true (inf_ledger_note_signed (f->ledger, LEASE (1), 33, NULL));
  g_assert_true (inf_ledger_settle_paid (f->ledger, LEASE (2), 0, 3, NULL));
  fixture_reopen (f);

  g_autoptr (GPtrArray) escrows = inf_ledger_list_escrows (f->ledger, NULL);
  g_assert_cmpuint (escrows->len, ==, 1);
  const InfLedgerEscrow *open = g_ptr_array_index (escrows, 0);
  g_assert_cmpmem (open->lease_id, 16, wanted.lease_id, 16);
  g_assert_cmpmem (open->job_id, 16, wanted.job_id, 16);
  g_assert_true (inf_peer_id_equal (&open->host, &wanted.host));
  g_assert_cmpuint (open->amount_ucredits, ==, 60);
  g_assert_cmpuint (open->signed_ucredits, ==, 33);
  g_assert_true (g_bytes_equal (open->lease, lease));
}

static void
test_settlement_is_kept_until_delivered (Fixture *f, gconstpointer data)
{
  fixture_grant (f, 100);
  escrow (f, 1, 60);
  g_assert_true (inf_ledger_settle_paid (f->ledger, LEASE (1), 25, 3, NULL));
  fixture_reopen (f);
  g_autoptr (GPtrArray) before = inf_ledger_list_settlements (f->ledger, NULL);
  g_assert_cmpuint (before->len, ==, 1);
  const InfLedgerSettlement *open = g_ptr_array_index (before, 0);
  g_assert_cmpmem (open->lease_id, 16, LEASE (1), 16);
  g_assert_true (inf_ledger_settlement_confirmed (f->ledger, LEASE (1), NULL));
  fixture_reopen (f);
  g_autoptr (GPtrArray) after = inf_ledger_list_settlements (f->ledger, NULL);
  g_assert_cmpuint (after->len, ==, 0);
}

static void
test_vouchers_are_no_credits_until_closed (Fixture *f, gconstpointer data)
{
  InfLeaseTerms terms = fixture_claim (f->ledger, 1, 2000, 1500);

  assert_stands (f, 0, 0, 0, 0);
  g_assert_true (inf_ledger_end_all_claims (f->ledger, 3, NULL));
  fixture_pay (f->ledger, &terms, 3000, 3000);
  g_assert_true (inf_ledger_end_claim (f->ledger, terms.lease_id, 3, NULL));
  assert_stands (f, 1500, 0, 0, 1500);
}

static void
test_highest_voucher_is_the_limit (Fixture *f, gconstpointer data)
{
  InfLeaseTerms terms = fixture_claim (f->ledger, 1, 2000, 500);

  fixture_pay (f->ledger, &terms, 1, 9000);
  g_assert_true (inf_ledger_end_claim (f->ledger, terms.lease_id, 3, NULL));
  assert_stands (f, 2000, 0, 0, 2000);
  g_autoptr (InfPairRecord) record = fixture_income (f->ledger);
  g_assert_true (inf_pair_record_verify (record, &fixture_grid, &record->pair.host, NULL));
}

static void
test_opens_for_one_at_a_time (Fixture *f, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLedger) second = inf_ledger_open (f->path, f->owner, &error);

  g_assert_null (second);
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
}

/* A lease may hold on to the ledger of a node that has locked its identity. */
static void
test_closed_ledger_books_nothing (Fixture *f, gconstpointer data)
{
  g_autoptr (InfLedger) closed = inf_ledger_ref (f->ledger);
  g_autoptr (GError) error = NULL;

  fixture_grant (f, 100);
  fixture_reopen (f);
  g_assert_false (inf_ledger_settle_paid (closed, fixture_lease_id (1), 0, 1, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_FAILED);
  g_assert_null (inf_ledger_list_escrows (closed, NULL));
  g_assert_cmpuint (inf_ledger_get_balance (f->ledger), ==, 100);
}

static void
test_opens_for_its_owner_only (Fixture *f, gconstpointer data)
{
  g_autoptr (InfKeypair) thief = fixture_keypair (2);
  g_autoptr (GError) error = NULL;

  g_clear_pointer (&f->ledger, inf_ledger_close);
  g_autoptr (InfLedger) stolen = inf_ledger_open (f->path, thief, &error);
  g_assert_null (stolen);
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
}

/* Runs SQL on the closed file, as somebody who edits it would. */
static void
tamper (Fixture *f, const char *sql)
{
  sqlite3 *db;

  g_clear_pointer (&f->ledger, inf_ledger_close);
  g_assert_cmpint (sqlite3_open (f->path, &db), ==, SQLITE_OK);
  g_assert_cmpint (sqlite3_exec (db, sql, NULL, NULL, NULL), ==, SQLITE_OK);
  sqlite3_close (db);
}

static void
test_bills_are_compared_with_age (Fixture *f, gconstpointer data)
{
  static const struct
  {
    const char *change;
    guint billed_s;
    guint recorded_s;
    gboolean is_overbilled;
  } cases[] = {
    { "began = began", 4, 4, FALSE },
    { "began = began", 3600, 0, TRUE },
    { "began = began", 4, 3600, TRUE },
    /* An hour of sleep, after which the clock was set back */
    { "began_boottime = began_boottime - 3600000000, began = 9000000000", 3600, 3600, FALSE },
    /* A paused virtual machine */
    { "began = began - 3600000000", 3600, 3600, FALSE },
    { "boot_id = 'earlier'", 3600, 3600, FALSE },
  };

  fixture_grant (f, 100000);
  for (guint8 i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *sql = g_strdup_printf ("UPDATE escrows SET %s", cases[i].change);
      InfLedgerEscrow held = fixture_escrow (i, 3600);

      held.host.bytes[0] = i;
      held.number = held.price_ucredits = 1;
      g_assert_true (inf_ledger_escrow (f->ledger, &held, 1, 2, NULL));
      tamper (f, sql);
      fixture_reopen (f);
      g_assert_true (inf_ledger_settle_paid (f->ledger, LEASE (i), cases[i].billed_s, 3, NULL));

      g_autoptr (InfPairRecord) record = inf_pair_record_new (
          &(InfPair){ fixture_grid, *inf_keypair_get_public_key (f->owner), held.host });
      InfPairLease *lease = inf_record_new (&inf_pair_lease_type);
      *lease = (InfPairLease){ 1, NULL, 3600, cases[i].recorded_s };
      g_ptr_array_add (record->leases, lease);
      g_autoptr (GBytes) total = inf_ledger_sign_total (f->ledger, record, G_TIME_SPAN_DAY, NULL);
      g_assert_nonnull (total);
      g_assert_cmpint (inf_ledger_find_overbill (f->ledger, &held.host, NULL, &(InfOverbill){ 0 }),
                       ==, cases[i].is_overbilled);
    }
}

static void
test_newer_file_is_left_alone (Fixture *f, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  tamper (f, "PRAGMA user_version = 99");
  f->ledger = inf_ledger_open (f->path, f->owner, &error);
  g_assert_null (f->ledger);
  g_assert_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED);
}

static void
test_damaged_file_is_moved_aside (Fixture *f, gconstpointer data)
{
  const char *statements[] = { "PRAGMA application_id = 1", "DELETE FROM account",
                               "UPDATE transactions SET amount = -7" };

  for (guint i = 0; i < G_N_ELEMENTS (statements); i++)
    {
      fixture_grant (f, 100);
      tamper (f, statements[i]);
      g_test_expect_message (NULL, G_LOG_LEVEL_WARNING, "*damaged file was moved*");
      fixture_reopen (f);
      g_test_assert_expected_messages ();
      g_assert_cmpuint (inf_ledger_get_balance (f->ledger), ==, 0);
    }
}

static void
accrue (Fixture *f, const guint8 *id, gboolean is_income, guint64 amount, guint64 rate,
        gint64 time_s)
{
  InfLedgerAccrual accrual = { .is_income = is_income,
                               .amount_ucredits = amount,
                               .rate_ucredits = rate,
                               .limit_ucredits = 50,
                               .time_us = time_s * G_USEC_PER_SEC };

  memcpy (accrual.lease_id, id, sizeof accrual.lease_id);
  inf_ledger_accrue (f->ledger, &accrual);
}

static void
assert_balance (Fixture *f, gint64 time_s, gint64 balance, gint64 rate)
{
  InfCreditsView totals = inf_ledger_get_totals (f->ledger, time_s * G_USEC_PER_SEC);

  g_assert_cmpint (totals.balance, ==, balance);
  g_assert_cmpint (totals.rate, ==, rate);
  g_assert_cmpint (totals.is_changing, ==, rate != 0);
}

static void
assert_balance_is_980 (gpointer f)
{
  assert_balance (f, 9, 980, 0);
}

static void
test_balance_does_not_jump (Fixture *f, gconstpointer data)
{
  InfLeaseTerms hosted = fixture_claim (f->ledger, 1, 50, 10);

  fixture_grant (f, 1000);
  escrow (f, 1, 600);
  assert_balance (f, 0, 1000, 0);
  accrue (f, LEASE (1), FALSE, 0, 10, 0);
  accrue (f, hosted.lease_id, TRUE, 0, 4, 0);
  /* Only income rises without a report. */
  assert_balance (f, 2, 1008, -6);
  accrue (f, LEASE (1), FALSE, 50, 10, 5);
  /* Nothing is charged beyond the last voucher. */
  assert_balance (f, 100, 1000, 0);
  accrue (f, LEASE (1), FALSE, 30, 0, 3);
  accrue (f, hosted.lease_id, TRUE, 10, 0, 3);
  assert_balance_is_980 (f);
  inf_ledger_set_changed (f->ledger, assert_balance_is_980, f);
  g_assert_true (inf_ledger_settle_paid (f->ledger, LEASE (1), 30, 4, NULL));
  g_assert_true (inf_ledger_end_claim (f->ledger, hosted.lease_id, 5, NULL));
  assert_balance_is_980 (f);
  g_assert_cmpuint (inf_ledger_get_balance (f->ledger), ==, 980);
}

static void
test_largest_balance_does_not_overflow (Fixture *f, gconstpointer data)
{
  fixture_grant (f, G_MAXINT64);
  accrue (f, LEASE (1), TRUE, 0, G_MAXINT64, 0);
  accrue (f, LEASE (2), TRUE, 0, G_MAXINT64, 0);
  assert_balance (f, 0, G_MAXINT64, G_MAXINT64);
  assert_balance (f, 1000, G_MAXINT64, 0);
}

static void
test_statement_has_one_row_per_job (Fixture *f, gconstpointer data)
{
  InfLedgerEscrow other = fixture_escrow (3, 100);
  InfLeaseTerms hosted = fixture_claim (f->ledger, 1, 50, 10);

  fixture_grant (f, 1000);
  escrow (f, 1, 100);
  escrow (f, 2, 100);
  other.job_id[0] = 1;
  other.name = "other-1";
  g_assert_true (inf_ledger_escrow (f->ledger, &other, 1, 2, NULL));
  accrue (f, LEASE (3), FALSE, 7, 0, 0);
  g_assert_true (inf_ledger_settle_paid (f->ledger, LEASE (1), 30, 3, NULL));
  g_assert_true (inf_ledger_end_claim (f->ledger, hosted.lease_id, 4, NULL));
  g_assert_true (inf_ledger_settle_paid (f->ledger, LEASE (2), 20, 5, NULL));

  const struct
  {
    InfTransactionKind kind;
    gint64 amount, balance, reserved;
    guint n_shares;
    const char *name;
  } rows[] = { { INF_TRANSACTION_JOB, -50, 960, 0, 1 },
               { INF_TRANSACTION_HOSTED, 10, 1010, 0, 1 },
               { INF_TRANSACTION_JOB, -7, 1000, 93, 1, "other-1" },
               { INF_TRANSACTION_GRANT, 1000, 1000, 0, 0 } };
  for (guint i = 0; i < G_N_ELEMENTS (rows); i++)
    {
      g_autoptr (GPtrArray) page = inf_ledger_list_transactions (f->ledger, i, 9, 0, NULL);
      const InfTransaction *row = page->pdata[0];

      g_assert_cmpuint (page->len, ==, G_N_ELEMENTS (rows) - i);
      g_assert_cmpint (row->kind, ==, rows[i].kind);
      g_assert_cmpint (row->amount_ucredits, ==, rows[i].amount);
      g_assert_cmpint (row->balance_ucredits, ==, rows[i].balance);
      g_assert_cmpint (row->reserved_ucredits, ==, rows[i].reserved);
      g_assert_cmpuint (row->shares->len, ==, rows[i].n_shares);
      g_assert_cmpstr (row->name, ==, rows[i].name);
    }
}

static void
test_statement_has_one_row_per_array (Fixture *f, gconstpointer data)
{
  const char *array_id = "baaaaaaaaaaaaaaaaaaaaaaaaa";
  InfLeaseTerms terms = fixture_claim (f->ledger, 1, 0, 0);

  fixture_grant (f, 1000);
  for (guint8 i = 1; i <= 3; i++)
    {
      InfLedgerEscrow batch = fixture_escrow (i, 100);

      batch.job_id[0] = terms.job_id[0] = i;
      batch.array_id = array_id;
      terms.signed_unix_us++;
      g_assert_true (inf_ledger_escrow (f->ledger, &batch, 1, i, NULL));
      g_assert_true (i == 3 || inf_ledger_settle_paid (f->ledger, LEASE (i), 30, i, NULL));
      g_assert_true (inf_ledger_open_claim (f->ledger, &fixture_grid, &terms, array_id, NULL));
      fixture_pay (f->ledger, &terms, 50, 10);
      g_assert_true (inf_ledger_end_claim (f->ledger, terms.lease_id, i, NULL));
    }
  g_autoptr (GPtrArray) rows = inf_ledger_list_transactions (f->ledger, 0, 9, 0, NULL);
  g_assert_cmpuint (rows->len, ==, 3);
  for (guint i = 0; i < 2; i++)
    {
      const InfTransaction *row = rows->pdata[i];
      const InfTransactionShare *share = &g_array_index (row->shares, InfTransactionShare, 0);

      g_assert_cmpint (row->amount_ucredits, ==, row->is_income ? 30 : -60);
      g_assert_cmpint (row->reserved_ucredits, ==, row->is_income ? 0 : 100);
      g_assert_cmpint (share->amount_ucredits, ==, row->amount_ucredits);
      g_assert_cmpuint (share->n_leases, ==, 3);
    }
  g_autoptr (GPtrArray) open = inf_ledger_list_escrows (f->ledger, NULL);
  g_assert_cmpuint (((InfLedgerEscrow *)open->pdata[0])->job_id[0], ==, 3);
  /* The earlier batches still count for the day on which they ran. */
  g_autoptr (GArray) earnings = inf_ledger_list_earnings (f->ledger, 3, NULL);
  g_assert_cmpuint (earnings->len, ==, 1);
  g_assert_cmpuint (g_array_index (earnings, InfEarning, 0).amount_ucredits, ==, 10);
}

static void
test_core_time_is_counted_once (Fixture *f, gconstpointer data)
{
  const gint64 today_us = G_GINT64_CONSTANT (1700000000000000);
  const gint64 last_week_us = today_us - 7 * G_TIME_SPAN_DAY;
  InfLeaseTerms terms = fixture_claim (f->ledger, 1, 0, 0);

  terms.slots = 2;
  inf_ledger_count_given_time (f->ledger, &terms, "oak", "heat-1", 5000, last_week_us);
  fixture_reopen (f);
  for (guint i = 0; i < 2; i++)
    inf_ledger_count_given_time (f->ledger, &terms, "oak", "heat-1", 8000, today_us);
  for (guint i = 0; i < 3000; i++)
    {
      g_autofree char *name = g_strdup_printf ("%s-%u", i % 3 ? "heat" : "md-2d", i);

      memcpy (terms.lease_id, &i, sizeof i);
      inf_ledger_count_given_time (f->ledger, &terms, "oak", name, 500, today_us);
    }
  inf_ledger_count_used_time (f->ledger, &terms, 1500, today_us);
  terms.submitter = terms.host;
  inf_ledger_count_used_time (f->ledger, &terms, 9000, today_us);

  fixture_reopen (f);
  g_autoptr (InfCoreTimeView) week
      = inf_ledger_sum_core_time (f->ledger, today_us - 5 * G_TIME_SPAN_DAY, NULL);
  g_assert_cmpint (week->given_us, ==, 3006 * G_TIME_SPAN_SECOND);
  g_assert_cmpint (week->used_us, ==, 3 * G_TIME_SPAN_SECOND);
  g_assert_cmpuint (week->largest->len, ==, 2);
  const InfGivenTimeView *first = week->largest->pdata[0];
  const InfGivenTimeView *second = week->largest->pdata[1];
  g_assert_cmpstr (first->job_name, ==, "heat");
  g_assert_cmpint (first->given_us, ==, 2006 * G_TIME_SPAN_SECOND);
  g_assert_cmpstr (second->job_name, ==, "md-2d");
}

#define ADD(name, func)                                                                            \
  g_test_add ("/ledger/" name, Fixture, NULL, fixture_set_up, func, fixture_tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("new-account-is-empty", test_new_account_is_empty);
  ADD ("tells-of-entries-alone", test_tells_of_entries_alone);
  ADD ("follows-grants", test_follows_grants);
  ADD ("settling-pays-and-gives-back", test_settling_pays_and_gives_back);
  ADD ("settling-twice-pays-once", test_settling_twice_pays_once);
  ADD ("settling-takes-no-more-than-set-aside", test_settling_takes_no_more_than_set_aside);
  ADD ("escrow-is-for-all-leases-or-none", test_escrow_is_for_all_leases_or_none);
  ADD ("lease-is-escrowed-once", test_lease_is_escrowed_once);
  ADD ("free-lease-leaves-no-entry", test_free_lease_leaves_no_entry);
  ADD ("unknown-lease-is-not-found", test_unknown_lease_is_not_found);
  ADD ("open-escrows-are-listed-after-restart", test_open_escrows_are_listed_after_restart);
  ADD ("settlement-is-kept-until-delivered", test_settlement_is_kept_until_delivered);
  ADD ("vouchers-are-no-credits-until-closed", test_vouchers_are_no_credits_until_closed);
  ADD ("highest-voucher-is-the-limit", test_highest_voucher_is_the_limit);
  ADD ("balance-does-not-jump", test_balance_does_not_jump);
  ADD ("largest-balance-does-not-overflow", test_largest_balance_does_not_overflow);
  ADD ("statement-has-one-row-per-job", test_statement_has_one_row_per_job);
  ADD ("opens-for-one-at-a-time", test_opens_for_one_at_a_time);
  ADD ("closed-ledger-books-nothing", test_closed_ledger_books_nothing);
  ADD ("opens-for-its-owner-only", test_opens_for_its_owner_only);
  ADD ("bills-are-compared-with-age", test_bills_are_compared_with_age);
  ADD ("newer-file-is-left-alone", test_newer_file_is_left_alone);
  ADD ("damaged-file-is-moved-aside", test_damaged_file_is_moved_aside);
  ADD ("statement-has-one-row-per-array", test_statement_has_one_row_per_array);
  ADD ("core-time-is-counted-once", test_core_time_is_counted_once);
  return g_test_run ();
}
