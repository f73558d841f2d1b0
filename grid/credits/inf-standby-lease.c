#include "grid/credits/inf-standby-lease.h"

#include "common/inf-error.h"
#include "discovery/dht/inf-dht-peers.h"
#include "grid/credits/inf-ledger-private.h"
#include "grid/lease/inf-price.h"
#include "grid/lease/inf-voucher.h"

#include <string.h>

/* In the ledgers and the pair record, a standby lease is a lease like any other. It has no price,
 * so its bill is never compared with its age. Its job id is its own id. */

/* The name in both statements. */
#define LEASE_NAME "standby"

/**
 * inf_standby_lease_grant:
 * @duration_us: above 0. The lease expires after that time
 * @error: #INF_ERROR_INVALID if @submitter is this node, or as for inf_ledger_open_claim()
 *
 * Opens a claim that outlasts restarts. Only inf_standby_lease_bill() ends it.
 *
 * Returns: (transfer full) (nullable): the signed lease
 */
InfLease *
inf_standby_lease_grant (InfLedger *ledger, const InfGridId *grid, const InfKeypair *keypair,
                         const InfPublicKey *submitter, gint64 duration_us, GError **error)
{
  gint64 now_unix_us = g_get_real_time ();
  InfLeaseTerms terms = {
    .submitter = *submitter,
    .host = *inf_keypair_get_public_key (keypair),
    .advance_us = INF_LEASE_MAX_ADVANCE_US,
    .signed_unix_us = now_unix_us,
    .expires_unix_us = now_unix_us + duration_us,
  };

  g_assert (duration_us > 0);
  if (memcmp (&terms.submitter, &terms.host, sizeof terms.host) == 0)
    {
      inf_error_set (error, INF_ERROR_INVALID, "a node cannot be its own standby");
      return NULL;
    }
  if (!inf_ledger_open_standby_claim (ledger, grid, &terms, error))
    return NULL;
  return inf_lease_sign (&terms, keypair);
}

static gboolean
update_claim (InfLedger *ledger, InfLease *lease, InfLedgerClaim claim, GError **error)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (lease);

  claim.name = LEASE_NAME;
  claim.expires_unix_us = terms->expires_unix_us;
  return inf_ledger_update_claim (ledger, terms->lease_id, &claim, error);
}

/* @ret_is_open: (out): %FALSE also if the ledger does not know the lease */
static gboolean
read_funds (InfLedger *ledger, InfLease *lease, InfStandbyFunds *ret_funds, gboolean *ret_is_open,
            GError **error)
{
  /* An array adds thousands of settled escrows, but their sum is one row of the statement. */
  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, error,
      "SELECT (SELECT iif (is_open, prepaid, served) FROM claims WHERE lease = ?1),"
      " (SELECT is_open FROM claims WHERE lease = ?1),"
      " (SELECT -amount FROM transactions WHERE job = ?1 AND kind = ?2 AND is_income = 0),"
      " sum (amount), count (*) FROM escrows INDEXED BY escrows_open"
      " WHERE paid IS NULL AND listed_job = ?1",
      INF_DB_LEASE_ID (inf_lease_get_terms (lease)->lease_id), INF_DB_INT (INF_TRANSACTION_JOB));
  InfStandbyFunds funds = { 0 };
  gboolean is_open = FALSE;

  if (!inf_db_next (&query, INF_DB_INTO (funds.prepaid_ucredits), INF_DB_INTO (is_open),
                    INF_DB_INTO (funds.spent_ucredits), INF_DB_INTO (funds.reserved_ucredits),
                    INF_DB_INTO (funds.n_open)))
    return FALSE;
  *ret_funds = funds;
  *ret_is_open = is_open;
  return TRUE;
}

/**
 * inf_standby_lease_accept_voucher:
 * @voucher: untrusted; ignored if the ledger has a higher one
 * @error: as for inf_voucher_verify(), #INF_ERROR_REFUSED after the final bill, or a database error
 */
gboolean
inf_standby_lease_accept_voucher (InfLedger *ledger, InfLease *lease, GBytes *voucher,
                                  GError **error)
{
  InfStandbyFunds funds;
  gboolean is_open;
  InfVoucher paid;

  if (!inf_voucher_verify (&paid, voucher, lease, error))
    return FALSE;
  if (paid.cumulative_ucredits > INF_UCREDITS_MAX)
    return inf_error_set (error, INF_ERROR_INVALID, "the voucher exceeds the range of an account");
  if (!read_funds (ledger, lease, &funds, &is_open, error))
    return FALSE;
  if (!is_open)
    return inf_error_set (error, INF_ERROR_REFUSED, "the standby lease has ended");
  const InfLedgerClaim claim = { voucher, paid.cumulative_ucredits, funds.spent_ucredits };
  return update_claim (ledger, lease, claim, error);
}

/* Returns: all zero if the ledger cannot be read, so that nothing is spent */
InfStandbyFunds
inf_standby_lease_get_funds (InfLedger *ledger, InfLease *lease)
{
  InfStandbyFunds funds = { 0 };
  gboolean is_open;

  read_funds (ledger, lease, &funds, &is_open, NULL);
  return funds;
}

/* Returns what the standby may still reserve under @lease. The submitter's jobs cost at most what
 * it has prepaid, and at most half of what this node would have without them. */
guint64
inf_standby_lease_get_available (InfLedger *ledger, InfLease *lease)
{
  InfStandbyFunds funds = inf_standby_lease_get_funds (ledger, lease);
  guint64 used_ucredits = funds.spent_ucredits + funds.reserved_ucredits;
  guint64 limit_ucredits
      = MIN (funds.prepaid_ucredits, (inf_ledger_get_balance (ledger) + used_ucredits) / 2);

  return limit_ucredits - MIN (used_ucredits, limit_ucredits);
}

/**
 * inf_standby_lease_bill:
 * @is_final: whether to end the claim, which adds the bill to the balance. Later calls do nothing
 * @error: as for inf_ledger_end_claim()
 *
 * Claims what the standby has spent, up to the highest voucher. inf_ledger_get_served() returns
 * that amount.
 */
gboolean
inf_standby_lease_bill (InfLedger *ledger, InfLease *lease, gboolean is_final, GError **error)
{
  InfStandbyFunds funds;
  gboolean is_open;

  if (!read_funds (ledger, lease, &funds, &is_open, error))
    return FALSE;
  const InfLedgerClaim claim = { .served_ucredits = funds.spent_ucredits };
  if (!update_claim (ledger, lease, claim, error))
    return FALSE;
  if (!is_final)
    return TRUE;
  return inf_ledger_end_claim (ledger, inf_lease_get_terms (lease)->lease_id, g_get_real_time (),
                               error);
}

/**
 * inf_standby_lease_replace:
 * @error: #INF_ERROR_NO_CREDITS if the vouchers of @lease don't cover what is still reserved under
 *   @old; a database error
 *
 * Moves the unsettled leases from @old to @lease, and makes the final bill of @old. Otherwise one
 * lost host would keep the submitter's whole prepayment reserved.
 */
gboolean
inf_standby_lease_replace (InfLedger *ledger, InfLease *old, InfLease *lease, GError **error)
{
  if (inf_standby_lease_get_funds (ledger, lease).prepaid_ucredits
      < inf_standby_lease_get_funds (ledger, old).reserved_ucredits)
    return inf_error_set (error, INF_ERROR_NO_CREDITS,
                          "the voucher does not cover the open leases");
  return inf_db_execute (ledger->db, error,
                         "UPDATE escrows INDEXED BY escrows_open SET listed_job = ?2"
                         " WHERE paid IS NULL AND listed_job = ?1",
                         INF_DB_LEASE_ID (inf_lease_get_terms (old)->lease_id),
                         INF_DB_LEASE_ID (inf_lease_get_terms (lease)->lease_id))
         && inf_standby_lease_bill (ledger, old, TRUE, error);
}

/**
 * inf_standby_lease_verify:
 * @lease: from inf_lease_from_bytes(), which has checked the signature
 * @duration_us: the duration that the submitter has requested
 * @error: #INF_ERROR_CORRUPT if the lease names other nodes; otherwise #INF_ERROR_INVALID
 */
gboolean
inf_standby_lease_verify (InfLease *lease, const InfGridId *grid, const InfPeerId *standby,
                          const InfPublicKey *submitter, gint64 duration_us, GError **error)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (lease);
  const InfPair pair = inf_pair_of_lease (grid, terms);
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];

  if (!inf_peer_id_equal (&pair.host, standby)
      || memcmp (&pair.payer, submitter, sizeof *submitter) != 0)
    return inf_error_set (error, INF_ERROR_CORRUPT, "lease names the wrong standby or submitter");
  if (terms->slots != 0)
    return inf_error_set (error, INF_ERROR_INVALID, "lease is not a standby lease");
  inf_pair_make_lease_id (&pair, terms->number, lease_id);
  if (terms->number == 0 || memcmp (lease_id, terms->lease_id, sizeof lease_id) != 0)
    return inf_error_set (error, INF_ERROR_INVALID, "the lease's id does not match its number");
  if (terms->expires_unix_us - terms->signed_unix_us != duration_us)
    return inf_error_set (error, INF_ERROR_INVALID, "lease has another duration than requested");
  /* The submitter's credits stay reserved until after the expiry. */
  if (terms->signed_unix_us > g_get_real_time () + INF_DHT_MAX_CLOCK_SKEW_US)
    return inf_error_set (error, INF_ERROR_INVALID, "lease is dated in the future");
  return TRUE;
}

static gboolean
reserve (InfLedger *ledger, InfLease *lease, guint64 total_ucredits, GError **error)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (lease);
  InfLedgerEscrow escrow = { .number = terms->number,
                             .amount_ucredits = total_ucredits,
                             .lease = inf_lease_get_bytes (lease),
                             .name = LEASE_NAME };
  g_autoptr (GError) raise_error = NULL;

  memcpy (escrow.lease_id, terms->lease_id, sizeof escrow.lease_id);
  memcpy (escrow.job_id, terms->job_id, sizeof escrow.job_id);
  inf_peer_id_of_key (&terms->host, &escrow.host);
  if (inf_ledger_raise_escrows (ledger, &escrow, 1, g_get_real_time (), &raise_error))
    return TRUE;
  if (inf_error_is_not_found (raise_error))
    return inf_ledger_escrow (ledger, &escrow, 1, g_get_real_time (), error);
  g_propagate_error (error, g_steal_pointer (&raise_error));
  return FALSE;
}

/**
 * inf_standby_lease_prepay:
 * @total_ucredits: including all earlier vouchers of @lease. A lower total releases nothing
 * @error: #INF_ERROR_NO_CREDITS, #INF_ERROR_EXISTS if the lease is settled, or a database error
 *
 * Reserves the credits until inf_ledger_settle_paid() is called.
 *
 * Returns: (transfer full) (nullable): a voucher for exactly @total_ucredits
 */
GBytes *
inf_standby_lease_prepay (InfLedger *ledger, InfLease *lease, const InfKeypair *keypair,
                          guint64 total_ucredits, GError **error)
{
  InfVoucher voucher = { .covers_ms = 1, .cumulative_ucredits = total_ucredits };

  memcpy (voucher.lease_id, inf_lease_get_terms (lease)->lease_id, sizeof voucher.lease_id);
  if (!reserve (ledger, lease, total_ucredits, error))
    return NULL;
  if (!inf_ledger_note_signed (ledger, voucher.lease_id, total_ucredits, error))
    return NULL;
  return inf_voucher_sign (&voucher, keypair);
}
