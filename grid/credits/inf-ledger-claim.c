#include "grid/credits/inf-ledger-private.h"

#include "common/inf-error.h"

#include <string.h>

/* The host's side of a lease. Its vouchers prove the claim, so the host earns its bill without any
 * further help from the submitter.
 *
 *   open_claim ──▶ OPEN ⟲ update_claim ──end_claim──▶ ENDED */

/* A payer that signs no running totals must not make its record too large to publish. */
#define MAX_UNSETTLED_LEASES 128
G_STATIC_ASSERT (MAX_UNSETTLED_LEASES <= INF_PAIR_MAX_LEASES);

/* The claim of a standby lease is listed under its own id. */
#define IS_STANDBY "(listed_job IS lease)"

/* Returns: a lease number above all in @record. The clock keeps the numbers rising if the ledger is
 *   lost, and the ledger does so if the clock is set back */
static guint64
choose_number (const InfPairRecord *record, gint64 now_unix_us)
{
  guint64 number = MAX ((guint64)now_unix_us, record->total->last_number + 1);

  for (guint i = 0; i < record->leases->len; i++)
    {
      const InfPairLease *lease = record->leases->pdata[i];

      number = MAX (number, lease->number + 1);
    }
  return number;
}

static gboolean
open_claim (InfLedger *ledger, const InfGridId *grid, InfLeaseTerms *terms, const char *array_id,
            gboolean is_standby, GError **error)
{
  const InfPair pair = inf_pair_of_lease (grid, terms);
  g_autoptr (InfPairRecord) record = NULL;
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  InfPeerId payer;

  inf_peer_id_of_key (&pair.payer, &payer);
  if (!inf_ledger_get_income (ledger, &payer, &record, error))
    return FALSE;
  gboolean is_known = record != NULL;
  if (!is_known)
    record = inf_pair_record_new (&pair);
  if (record->leases->len >= MAX_UNSETTLED_LEASES)
    return inf_error_set (error, INF_ERROR_BUSY,
                          "too many of your earlier leases are not settled; try again later");

  guint64 number = choose_number (record, terms->signed_unix_us);
  terms->number = number;
  inf_pair_make_lease_id (&pair, number, terms->lease_id);
  if (is_standby)
    memcpy (terms->job_id, terms->lease_id, sizeof terms->job_id);
  inf_ledger_get_listed_job (terms->job_id, array_id, job_id);
  /* A submitter that guesses the id must not get a claim that outlasts a restart. */
  if (memcmp (job_id, terms->lease_id, sizeof job_id) == 0)
    inf_ledger_get_listed_job (terms->job_id, NULL, job_id);
  if (!inf_ledger_begin (ledger, error))
    return FALSE;
  gboolean ok = TRUE;
  if (!is_known)
    ok = inf_ledger_save_record (ledger, record, TRUE, error);
  if (ok)
    ok = inf_db_execute (ledger->db, error,
                         "INSERT INTO claims (lease, listed_job, payer, number, prepaid,"
                         " served, is_open) VALUES (?1, ?2, ?3, ?4, 0, 0, 1)",
                         INF_DB_ID (terms->lease_id), INF_DB_ID (job_id), INF_DB_ID (payer),
                         INF_DB_UINT (number));
  return inf_ledger_end (ledger, ok, error);
}

/**
 * inf_ledger_open_claim:
 * @terms: (inout): of a paid lease that this node is about to sign; its number and id are set
 * @array_id: (nullable): the array under which the statement lists a batch
 * @error: #INF_ERROR_BUSY if the submitter has too many unsettled leases, or a database error
 */
gboolean
inf_ledger_open_claim (InfLedger *ledger, const InfGridId *grid, InfLeaseTerms *terms,
                       const char *array_id, GError **error)
{
  return open_claim (ledger, grid, terms, array_id, FALSE, error);
}

/* Like inf_ledger_open_claim(), but also sets the job id in @terms to the lease id. */
gboolean
inf_ledger_open_standby_claim (InfLedger *ledger, const InfGridId *grid, InfLeaseTerms *terms,
                               GError **error)
{
  return open_claim (ledger, grid, terms, NULL, TRUE, error);
}

gboolean
inf_ledger_has_standby_claim (InfLedger *ledger, const guint8 *lease_id)
{
  g_auto (InfDbQuery) query
      = inf_db_query (ledger->db, NULL, "SELECT 1 FROM claims WHERE lease = ?1 AND " IS_STANDBY,
                      INF_DB_LEASE_ID (lease_id));

  return inf_db_next (&query);
}

/**
 * inf_ledger_update_claim:
 * @error: a database error
 *
 * Records the progress of an open lease. Call it before a voucher is acknowledged. The ledger keeps
 * the highest voucher, and caps the served amount at it. An ended lease does not change.
 */
gboolean
inf_ledger_update_claim (InfLedger *ledger, const guint8 *lease_id, const InfLedgerClaim *claim,
                         GError **error)
{
  return inf_db_execute (
      ledger->db, error,
      "UPDATE claims SET voucher = iif (?3 > prepaid, ?2, voucher), prepaid = max (?3, prepaid),"
      " served = min (?4, max (?3, prepaid)), name = ?5, expires = ?6"
      " WHERE lease = ?1 AND is_open",
      INF_DB_LEASE_ID (lease_id), INF_DB_BYTES (claim->voucher),
      INF_DB_UINT (claim->prepaid_ucredits), INF_DB_UINT (claim->served_ucredits),
      INF_DB_TEXT (claim->name), INF_DB_INT (claim->expires_unix_us));
}

/**
 * inf_ledger_end_claim:
 * @error: #INF_ERROR_TOO_LARGE or a database error
 *
 * Adds the served amount of a lease to the balance. Does nothing unless the lease is open.
 */
gboolean
inf_ledger_end_claim (InfLedger *ledger, const guint8 *lease_id, gint64 now_unix_us, GError **error)
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  InfLedgerEntry entry = {
    .kind = INF_TRANSACTION_HOSTED, .is_income = TRUE, .job_id = job_id, .time_unix_us = now_unix_us
  };

  {
    g_auto (InfDbQuery) query = inf_db_query (
        ledger->db, error, "SELECT listed_job, served FROM claims WHERE lease = ?1 AND is_open",
        INF_DB_LEASE_ID (lease_id));

    if (!inf_db_next (&query, INF_DB_INTO_ID (job_id), INF_DB_INTO (entry.amount_ucredits)))
      return !query.has_failed;
  }
  if (!inf_ledger_begin (ledger, error))
    return FALSE;
  gboolean ok = TRUE;
  if (entry.amount_ucredits != 0)
    ok = inf_ledger_append (ledger, &entry, error);
  if (ok)
    ok = inf_db_execute (ledger->db, error,
                         "UPDATE claims SET is_open = 0, ended = ?2 WHERE lease = ?1",
                         INF_DB_LEASE_ID (lease_id), INF_DB_INT (now_unix_us));
  return inf_ledger_end_settlement (ledger, lease_id, TRUE, ok, error);
}

/* Returns: whether this node has a claim for the lease; if not, @ret_ucredits is unchanged */
gboolean
inf_ledger_get_served (InfLedger *ledger, const guint8 *lease_id, guint64 *ret_ucredits)
{
  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, NULL, "SELECT served FROM claims WHERE lease = ?1", INF_DB_LEASE_ID (lease_id));

  return inf_db_next (&query, INF_DB_INTO (*ret_ucredits));
}

/* Ends the leases that were open when this node stopped, except standby leases. Errors: as
 * inf_ledger_end_claim(). */
gboolean
inf_ledger_end_all_claims (InfLedger *ledger, gint64 now_unix_us, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, error, "SELECT lease FROM claims WHERE is_open AND NOT " IS_STANDBY);
  g_autoptr (GPtrArray) ids = g_ptr_array_new_with_free_func (g_free);
  guint8 id[INF_LEASE_ID_SIZE_BYTES];

  while (inf_db_next (&query, INF_DB_INTO_ID (id)))
    g_ptr_array_add (ids, g_memdup2 (id, sizeof id));
  if (query.has_failed)
    return FALSE;
  for (guint i = 0; i < ids->len; i++)
    if (!inf_ledger_end_claim (ledger, ids->pdata[i], now_unix_us, error))
      return FALSE;
  return TRUE;
}

/* Returns: whether the balance of @payer was ever checked; if not, @ret_check is unchanged */
gboolean
inf_ledger_get_check (InfLedger *ledger, const InfPeerId *payer, InfLedgerCheck *ret_check)
{
  g_auto (InfDbQuery) query
      = inf_db_query (ledger->db, NULL, "SELECT elsewhere, served FROM checks WHERE payer = ?1",
                      INF_DB_ID (*payer));

  return inf_db_next (&query, INF_DB_INTO (ret_check->elsewhere_ucredits),
                      INF_DB_INTO (ret_check->served_ucredits));
}

gboolean
inf_ledger_set_check (InfLedger *ledger, const InfPeerId *payer, const InfLedgerCheck *check,
                      GError **error)
{
  return inf_db_execute (ledger->db, error, "REPLACE INTO checks VALUES (?1, ?2, ?3)",
                         INF_DB_ID (*payer), INF_DB_INT (check->elsewhere_ucredits),
                         INF_DB_UINT (check->served_ucredits));
}
