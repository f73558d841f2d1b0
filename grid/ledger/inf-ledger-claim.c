#include "grid/ledger/inf-ledger-private.h"

#include "common/inf-error.h"

/* The host's side of a lease: what vouchers promise is recorded as they come, and becomes credits
 * only when the lease is closed, once.
 *
 *   record_earned ──▶ OPEN ⟲ record_earned (never less) ──close_earned──▶ EARNED */

typedef struct
{
  InfEntry entry; /* lease, job and client are filled in */
  guint64 prepaid_ucredits;
  guint64 served_ms;
  gboolean is_billed;
  gboolean is_closed;
  guint64 earned_ucredits;
} Claim;

static gboolean
load_claim (InfLedger *ledger, const guint8 *lease_id, Claim *ret_claim, gboolean *ret_found,
            GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, error,
      "SELECT lease, job, client, prepaid, served_ms, billed, earned IS NOT NULL, earned"
      " FROM claims WHERE lease = ?1",
      INF_DB_LEASE_ID (lease_id));
  Claim claim = { 0 };

  *ret_found = inf_db_next (&query, INF_DB_INTO_ID (claim.entry.lease_id),
                            INF_DB_INTO_ID (claim.entry.job_id), INF_DB_INTO_ID (claim.entry.peer),
                            INF_DB_INTO (claim.prepaid_ucredits), INF_DB_INTO (claim.served_ms),
                            INF_DB_INTO (claim.is_billed), INF_DB_INTO (claim.is_closed),
                            INF_DB_INTO (claim.earned_ucredits));
  *ret_claim = claim;
  return !query.has_failed;
}

static gboolean
save_claim (InfLedger *ledger, const InfLedgerClaim *claim, GError **error)
{
  return inf_db_execute (
      ledger->db, error,
      "INSERT INTO claims (lease, job, client, prepaid, served_ms, billed, voucher, lease_bytes,"
      " name) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)"
      " ON CONFLICT (lease) DO UPDATE SET prepaid = ?4, served_ms = ?5, billed = ?6,"
      " voucher = coalesce (?7, voucher), lease_bytes = coalesce (?8, lease_bytes)",
      INF_DB_ID (claim->lease_id), INF_DB_ID (claim->job_id), INF_DB_ID (claim->client),
      INF_DB_UINT (claim->prepaid_ucredits), INF_DB_UINT (claim->served_ms),
      INF_DB_INT (claim->is_billed), INF_DB_BYTES (claim->voucher), INF_DB_BYTES (claim->lease),
      INF_DB_TEXT (claim->name));
}

static gboolean
fail_closed (const Claim *claim, GError **error)
{
  return inf_error_set (error, INF_ERROR_EXISTS,
                        "lease is already closed, with %" G_GUINT64_FORMAT " micro-credits earned",
                        claim->earned_ucredits);
}

/**
 * inf_ledger_record_earned:
 * @claim: a verified voucher, or the bill, and the lease it is for
 * @error: #INF_ERROR_EXISTS: the lease is closed already; #INF_ERROR_INVALID: less than is recorded
 *   already, or other than was billed; #INF_ERROR_FAILED
 *
 * Remembers what the host holds for a lease. Call it for every voucher before it is acknowledged,
 * and when the job is over, with the final served_ms and is_billed set. A %NULL voucher or lease
 * leaves what is recorded of it.
 */
gboolean
inf_ledger_record_earned (InfLedger *ledger, const InfLedgerClaim *claim, GError **error)
{
  Claim known;
  gboolean found;

  if (!load_claim (ledger, claim->lease_id, &known, &found, error))
    return FALSE;
  if (!found)
    return save_claim (ledger, claim, error);
  if (known.is_closed)
    return fail_closed (&known, error);
  if (claim->prepaid_ucredits < known.prepaid_ucredits || claim->served_ms < known.served_ms
      || (known.is_billed && (!claim->is_billed || claim->served_ms != known.served_ms)))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "voucher of %" G_GUINT64_FORMAT " micro-credits after %" G_GUINT64_FORMAT
                          " ms conflicts with %" G_GUINT64_FORMAT " after %" G_GUINT64_FORMAT
                          " ms already recorded%s",
                          claim->prepaid_ucredits, claim->served_ms, known.prepaid_ucredits,
                          known.served_ms, known.is_billed ? " and billed" : "");
  /* A voucher of a free lease changes no amount, and is wanted all the same. */
  if (!claim->voucher && claim->served_ms == known.served_ms && claim->is_billed == known.is_billed
      && claim->prepaid_ucredits == known.prepaid_ucredits)
    return TRUE;
  return save_claim (ledger, claim, error);
}

static gboolean
append_earned (InfLedger *ledger, Claim *claim, guint64 amount_ucredits, gint64 now_unix_us,
               GError **error)
{
  InfAccountSubject subject = { 0 };

  if (amount_ucredits == 0)
    return TRUE;
  claim->entry.kind = INF_ENTRY_EARN;
  claim->entry.amount_ucredits = amount_ucredits;
  claim->entry.time_unix_us = now_unix_us;
  return inf_ledger_append (ledger, &subject, &claim->entry, error);
}

/**
 * inf_ledger_close_earned:
 * @lease_id: a lease that something is recorded for
 * @amount_ucredits: what it earned: the settlement's amount, or the bill's when the client is gone
 *   for good
 * @settlement: (nullable): the client's settlement, verified and accepted; without it the amount is
 *   at most what vouchers prepaid
 * @now_unix_us: the time
 * @error: #INF_ERROR_NOT_FOUND; #INF_ERROR_EXISTS: closed already, with another amount;
 *   #INF_ERROR_INVALID: more than was prepaid; #INF_ERROR_TOO_LARGE, #INF_ERROR_FAILED
 *
 * Adds what a lease earned to the balance, once: a second call with the same amount changes
 * nothing.
 */
gboolean
inf_ledger_close_earned (InfLedger *ledger, const guint8 *lease_id, guint64 amount_ucredits,
                         GBytes *settlement, gint64 now_unix_us, GError **error)
{
  Claim claim;
  gboolean found;

  if (!load_claim (ledger, lease_id, &claim, &found, error))
    return FALSE;
  if (!found)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "no voucher is recorded for this lease");
  if (claim.is_closed)
    return claim.earned_ucredits == amount_ucredits || fail_closed (&claim, error);
  if (!settlement && amount_ucredits > claim.prepaid_ucredits)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "%" G_GUINT64_FORMAT
                          " micro-credits claimed, but vouchers cover only %" G_GUINT64_FORMAT,
                          amount_ucredits, claim.prepaid_ucredits);
  if (!inf_ledger_begin (ledger, error))
    return FALSE;
  gboolean ok
      = append_earned (ledger, &claim, amount_ucredits, now_unix_us, error)
        && inf_db_execute (
            ledger->db, error, "UPDATE claims SET earned = ?2, settlement = ?3 WHERE lease = ?1",
            INF_DB_LEASE_ID (lease_id), INF_DB_UINT (amount_ucredits), INF_DB_BYTES (settlement));
  return inf_ledger_end_settlement (ledger, lease_id, TRUE, ok, error);
}

/**
 * inf_ledger_get_closed_earned:
 * @lease_id: a lease
 * @ret_amount_ucredits: (out): what it earned; left alone when it is not closed
 *
 * For a settlement that comes a second time, as its first answer was lost.
 *
 * Returns: whether the lease was closed here
 */
gboolean
inf_ledger_get_closed_earned (InfLedger *ledger, const guint8 *lease_id,
                              guint64 *ret_amount_ucredits)
{
  Claim claim;
  gboolean found;

  if (!load_claim (ledger, lease_id, &claim, &found, NULL) || !found || !claim.is_closed)
    return FALSE;
  *ret_amount_ucredits = claim.earned_ucredits;
  return TRUE;
}

static void
claim_free (InfLedgerClaim *claim)
{
  g_clear_pointer (&claim->voucher, g_bytes_unref);
  g_clear_pointer (&claim->lease, g_bytes_unref);
  g_free (claim);
}

/**
 * inf_ledger_list_claims:
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable) (element-type InfLedgerClaim): the leases that something is
 *   recorded for and that are not closed
 */
GPtrArray *
inf_ledger_list_claims (InfLedger *ledger, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, error,
      "SELECT lease, job, client, prepaid, served_ms, billed, voucher, lease_bytes FROM claims"
      " WHERE earned IS NULL ORDER BY lease");
  g_autoptr (GPtrArray) claims = g_ptr_array_new_with_free_func ((GDestroyNotify)claim_free);
  InfLedgerClaim row = { 0 };

  while (inf_db_next (&query, INF_DB_INTO_ID (row.lease_id), INF_DB_INTO_ID (row.job_id),
                      INF_DB_INTO_ID (row.client), INF_DB_INTO (row.prepaid_ucredits),
                      INF_DB_INTO (row.served_ms), INF_DB_INTO (row.is_billed),
                      INF_DB_INTO (row.voucher), INF_DB_INTO (row.lease)))
    g_ptr_array_add (claims, g_memdup2 (&row, sizeof row));
  return query.has_failed ? NULL : g_steal_pointer (&claims);
}
