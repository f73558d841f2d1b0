#include "grid/credits/inf-ledger-private.h"

#include "common/inf-error.h"
#include "common/record/inf-message.h"
#include "grid/lease/inf-price.h"

#include <string.h>

/* The pair records decide what a node has earned and paid. Where its own leases add up to something
 * else, the ledger books the difference as a correction. That refunds unused vouchers, and rebuilds
 * a ledger that was lost or restored from a backup. */

/* @ret_record: (out): unchanged if there is none */
static gboolean
load_record (InfLedger *ledger, const InfPeerId *peer, gboolean is_income,
             InfPairRecord **ret_record, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, error, "SELECT record FROM pairs WHERE peer = ?1 AND is_income = ?2",
      INF_DB_ID (*peer), INF_DB_INT (is_income));
  g_autoptr (GBytes) bytes = NULL;

  /* A damaged record counts as none, so that the copy in the DHT replaces it. */
  if (inf_db_next (&query, INF_DB_INTO (bytes)) && bytes)
    *ret_record = inf_message_decode (&inf_pair_record_type, bytes, NULL);
  return !query.has_failed;
}

/* Returns whether this node has had a lease with @peer, as its host or as its submitter. */
gboolean
inf_ledger_has_partner (InfLedger *ledger, const InfPeerId *peer)
{
  g_auto (InfDbQuery) query = inf_db_query (ledger->db, NULL,
                                            "SELECT 1 FROM pairs WHERE peer = ?1 UNION ALL"
                                            " SELECT 1 FROM escrow_sums WHERE host = ?1",
                                            INF_DB_ID (*peer));
  guint found;

  return inf_db_next (&query, INF_DB_INTO (found));
}

gboolean
inf_ledger_save_record (InfLedger *ledger, const InfPairRecord *record, gboolean is_income,
                        GError **error)
{
  /* A host's leases are in the table of claims. */
  const InfPairRecord total_only = { .pair = record->pair, .signed_total = record->signed_total };
  g_autoptr (GBytes) bytes
      = inf_message_encode (&inf_pair_record_type, is_income ? &total_only : record);
  InfPeerId peer = record->pair.host;

  g_assert (ledger->is_in_transaction);
  if (is_income)
    inf_peer_id_of_key (&record->pair.payer, &peer);
  return inf_db_execute (ledger->db, error, "REPLACE INTO pairs VALUES (?1, ?2, ?3)",
                         INF_DB_ID (peer), INF_DB_INT (is_income), INF_DB_BYTES (bytes));
}

static gboolean
append_correction (InfLedger *ledger, const InfPeerId *peer, gboolean is_income,
                   gint64 amount_ucredits, gint64 now_unix_us, GError **error)
{
  const InfLedgerEntry entry = {
    .kind = INF_TRANSACTION_CORRECTION,
    .is_income = is_income,
    .job_id = peer->bytes, /* so that each node's corrections add up to one row */
    .amount_ucredits = amount_ucredits,
    .time_unix_us = now_unix_us,
    .peer = *peer,
  };

  if (amount_ucredits == 0)
    return TRUE;
  return inf_ledger_append (ledger, &entry, error);
}

static gboolean
add_claims (InfLedger *ledger, const InfPeerId *payer, guint64 first, guint64 last,
            GPtrArray *leases, GError **error)
{
  g_auto (InfDbQuery) query
      = inf_db_query (ledger->db, error,
                      "SELECT number, voucher, prepaid, served, is_open, expires FROM claims"
                      " WHERE payer = ?1 AND number BETWEEN ?2 AND ?3 ORDER BY number",
                      INF_DB_ID (*payer), INF_DB_UINT (first), INF_DB_UINT (last));
  InfPairLease row;

  while (inf_db_next (&query, INF_DB_INTO (row.number), INF_DB_INTO (row.voucher),
                      INF_DB_INTO (row.prepaid_ucredits), INF_DB_INTO (row.served_ucredits),
                      INF_DB_INTO (row.is_open), INF_DB_INTO (row.expires_unix_us)))
    {
      InfPairLease *lease = inf_record_new (&inf_pair_lease_type);

      *lease = row;
      g_ptr_array_add (leases, lease);
    }
  return !query.has_failed;
}

/**
 * inf_ledger_get_income:
 * @ret_record: (out) (transfer full) (nullable): what @payer has paid and promised this node, or
 *   %NULL if it never had a lease. After a merge, it can exceed %INF_PAIR_MAX_LEASES.
 * @error: a database error
 */
gboolean
inf_ledger_get_income (InfLedger *ledger, const InfPeerId *payer, InfPairRecord **ret_record,
                       GError **error)
{
  g_autoptr (InfPairRecord) record = NULL;

  if (!load_record (ledger, payer, TRUE, &record, error))
    return FALSE;
  if (!record)
    {
      *ret_record = NULL;
      return TRUE;
    }
  for (guint i = 0; i < record->total->open->len; i++)
    {
      const guint64 *number = record->total->open->pdata[i];

      if (!add_claims (ledger, payer, *number, *number, record->leases, error))
        return FALSE;
    }
  if (!add_claims (ledger, payer, record->total->last_number + 1, G_MAXINT64, record->leases,
                   error))
    return FALSE;
  *ret_record = g_steal_pointer (&record);
  return TRUE;
}

/* A lease that the ledger has forgotten is no longer running, so it is restored as ended. */
static gboolean
restore_claim (InfLedger *ledger, const InfPair *pair, const InfPeerId *payer,
               const InfPairLease *lease, GError **error)
{
  guint8 id[INF_LEASE_ID_SIZE_BYTES];

  inf_pair_make_lease_id (pair, lease->number, id);
  return inf_db_execute (
      ledger->db, error,
      "INSERT INTO claims (lease, payer, number, voucher, prepaid, served, is_open)"
      " VALUES (?1, ?2, ?3, ?4, ?5, ?6, 0) ON CONFLICT DO UPDATE"
      " SET voucher = ?4, prepaid = ?5, served = ?6 WHERE NOT is_open AND served < ?6",
      INF_DB_ID (id), INF_DB_ID (*payer), INF_DB_UINT (lease->number),
      INF_DB_BYTES (lease->voucher), INF_DB_UINT (lease->prepaid_ucredits),
      INF_DB_UINT (lease->served_ucredits));
}

/* Unused leases cost a submitter nothing, so they must not fill the ledger. */
static gboolean
delete_unused_claims (InfLedger *ledger, const InfPeerId *payer, const InfPairRecord *record,
                      const InfRunningTotal *total, GError **error)
{
  for (guint i = 0; record && i < record->leases->len; i++)
    {
      const InfPairLease *lease = record->leases->pdata[i];
      gboolean is_unused = !lease->is_open && lease->served_ucredits == 0;

      if (!is_unused || !inf_running_total_covers (total, lease->number))
        continue;
      if (!inf_db_execute (ledger->db, error, "DELETE FROM claims WHERE payer = ?1 AND number = ?2",
                           INF_DB_ID (*payer), INF_DB_UINT (lease->number)))
        return FALSE;
    }
  return TRUE;
}

static gboolean
merge_income (InfLedger *ledger, const InfPairRecord *record, gint64 now_unix_us, GError **error)
{
  g_autoptr (InfPairRecord) before = NULL;
  g_autoptr (InfPairRecord) after = NULL;
  InfPeerId payer;

  inf_peer_id_of_key (&record->pair.payer, &payer);
  if (!inf_ledger_get_income (ledger, &payer, &before, error))
    return FALSE;
  gboolean is_newer = !before || inf_running_total_compare (record->total, before->total) > 0;
  if (is_newer)
    {
      if (!inf_ledger_save_record (ledger, record, TRUE, error)
          || !delete_unused_claims (ledger, &payer, before, record->total, error))
        return FALSE;
    }
  for (guint i = 0; i < record->leases->len; i++)
    {
      const InfPairLease *lease = record->leases->pdata[i];

      if (!is_newer && inf_running_total_covers (before->total, lease->number))
        continue;
      if (!restore_claim (ledger, &record->pair, &payer, lease, error))
        return FALSE;
    }
  if (!inf_ledger_get_income (ledger, &payer, &after, error))
    return FALSE;

  gint64 change_ucredits = (gint64)inf_pair_record_sum (after).paid_ucredits
                           - (gint64)inf_pair_record_sum (before).paid_ucredits;
  return append_correction (ledger, &payer, TRUE, change_ucredits, now_unix_us, error);
}

/**
 * inf_ledger_merge_income:
 * @record: verified, and made by this node as the host, at any time
 * @error: #INF_ERROR_TOO_LARGE or a database error
 *
 * Adopts a later total and unknown leases from @record.
 */
gboolean
inf_ledger_merge_income (InfLedger *ledger, const InfPairRecord *record, gint64 now_unix_us,
                         GError **error)
{
  if (!inf_ledger_begin (ledger, error))
    return FALSE;
  gboolean ok = merge_income (ledger, record, now_unix_us, error);
  return inf_ledger_end (ledger, ok, error);
}

/* What the ledger has booked for some of a host's leases. */
typedef struct
{
  gint64 paid_ucredits;
  gint64 n_open;
} Booked;

static gboolean
add_escrows (InfLedger *ledger, const InfPeerId *host, guint64 first, guint64 last, Booked *booked,
             GError **error)
{
  g_auto (InfDbQuery) query
      = inf_db_query (ledger->db, error,
                      "SELECT sum (paid), sum (paid IS NULL) FROM escrows"
                      " WHERE host = ?1 AND number BETWEEN ?2 AND ?3",
                      INF_DB_ID (*host), INF_DB_UINT (first), INF_DB_UINT (last));
  guint64 paid_ucredits = 0;
  gint64 n_open = 0;

  inf_db_next (&query, INF_DB_INTO (paid_ucredits), INF_DB_INTO (n_open));
  booked->paid_ucredits = (gint64)inf_ucredits_add ((guint64)booked->paid_ucredits, paid_ucredits);
  booked->n_open += n_open;
  return !query.has_failed;
}

/* Adds up the leases that @record counts as paid. */
static gboolean
sum_escrows (InfLedger *ledger, const InfPairRecord *record, Booked *booked, GError **error)
{
  const InfPeerId *host = &record->pair.host;
  g_auto (InfDbQuery) all = inf_db_query (
      ledger->db, error, "SELECT paid, n_open FROM escrow_sums WHERE host = ?1", INF_DB_ID (*host));
  Booked uncovered = { 0 };

  inf_db_next (&all, INF_DB_INTO (booked->paid_ucredits), INF_DB_INTO (booked->n_open));
  if (all.has_failed
      || !add_escrows (ledger, host, record->total->last_number + 1, G_MAXINT64, &uncovered, error))
    return FALSE;
  for (guint i = 0; i < record->total->open->len; i++)
    {
      const guint64 *open = record->total->open->pdata[i];

      if (!add_escrows (ledger, host, *open, *open, &uncovered, error))
        return FALSE;
    }
  booked->paid_ucredits -= uncovered.paid_ucredits;
  booked->n_open -= uncovered.n_open;
  for (guint i = 0; i < record->leases->len; i++)
    {
      const InfPairLease *lease = record->leases->pdata[i];

      if (!lease->is_open
          && !add_escrows (ledger, host, lease->number, lease->number, booked, error))
        return FALSE;
    }
  return TRUE;
}

static gboolean
get_refunded (InfLedger *ledger, const InfPeerId *host, gint64 *ret_ucredits, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, error,
      "SELECT sum (amount) FROM transactions WHERE job = ?1 AND kind = ?2 AND NOT is_income",
      INF_DB_JOB_ID (host->bytes), INF_DB_INT (INF_TRANSACTION_CORRECTION));

  return inf_db_next (&query, INF_DB_INTO (*ret_ucredits));
}

/* Makes the payments to @host match its saved record. That has to wait until this node has settled
 * all leases that the record counts, or they would be paid twice. */
gboolean
inf_ledger_correct_paid (InfLedger *ledger, const InfPeerId *host, gint64 now_unix_us,
                         GError **error)
{
  g_autoptr (InfPairRecord) record = NULL;
  gint64 refunded_ucredits;
  Booked booked = { 0 };

  g_assert (ledger->is_in_transaction);
  if (!load_record (ledger, host, FALSE, &record, error))
    return FALSE;
  if (!record)
    return TRUE;
  if (!sum_escrows (ledger, record, &booked, error))
    return FALSE;
  if (booked.n_open > 0)
    return TRUE;
  gint64 due_ucredits = booked.paid_ucredits - (gint64)inf_pair_record_sum (record).paid_ucredits;
  if (!get_refunded (ledger, host, &refunded_ucredits, error))
    return FALSE;
  return append_correction (ledger, host, FALSE, inf_balance_add (due_ucredits, -refunded_ucredits),
                            now_unix_us, error);
}

/* A host can send a correct bill, and claim more in its record. */
static gboolean
note_bills (InfLedger *ledger, const InfPairRecord *record, GError **error)
{
  for (guint i = 0; i < record->leases->len; i++)
    {
      const InfPairLease *lease = record->leases->pdata[i];

      if (!inf_db_execute (
              ledger->db, error,
              "UPDATE escrows SET billed = ?3 WHERE host = ?1 AND number = ?2 AND billed < ?3",
              INF_DB_ID (record->pair.host), INF_DB_UINT (lease->number),
              INF_DB_UINT (lease->served_ucredits)))
        return FALSE;
    }
  return TRUE;
}

static gboolean
is_later_expense (const InfPairRecord *record, const InfPairRecord *known)
{
  int order = inf_running_total_compare (record->total, known->total);

  if (order != 0)
    return order > 0;
  return inf_pair_record_sum (record).paid_ucredits > inf_pair_record_sum (known).paid_ucredits;
}

/**
 * inf_ledger_merge_expense:
 * @record: verified, with this node as the payer; ignored if the ledger has a later one
 * @error: #INF_ERROR_TOO_LARGE or a database error
 */
gboolean
inf_ledger_merge_expense (InfLedger *ledger, const InfPairRecord *record, gint64 now_unix_us,
                          GError **error)
{
  g_autoptr (InfPairRecord) known = NULL;

  if (!load_record (ledger, &record->pair.host, FALSE, &known, error))
    return FALSE;
  if (known && !is_later_expense (record, known))
    return TRUE;
  if (!inf_ledger_begin (ledger, error))
    return FALSE;
  gboolean ok = inf_ledger_save_record (ledger, record, FALSE, error);
  if (ok)
    ok = note_bills (ledger, record, error);
  if (ok)
    ok = inf_ledger_correct_paid (ledger, &record->pair.host, now_unix_us, error);
  return inf_ledger_end (ledger, ok, error);
}

/* A host sends an outdated total again if a reply was lost. It must not use that to raise the bills
 * that the @latest total covers. */
static gboolean
raises_settled_bills (const InfPairRecord *record, const InfRunningTotal *latest)
{
  guint64 covered_ucredits = record->total->amount_ucredits;

  if (inf_running_total_compare (record->total, latest) > 0)
    return FALSE;
  for (guint i = 0; i < record->leases->len; i++)
    {
      const InfPairLease *lease = record->leases->pdata[i];

      if (inf_running_total_covers (latest, lease->number))
        covered_ucredits = inf_ucredits_add (
            covered_ucredits, lease->is_open ? lease->prepaid_ucredits : lease->served_ucredits);
    }
  return covered_ucredits > latest->amount_ucredits;
}

/**
 * inf_ledger_sign_total:
 * @record: a host's verified record
 * @error: #INF_ERROR_DENIED, or as for inf_ledger_merge_expense()
 *
 * Returns: (transfer full) (nullable): the next running total, which the ledger now matches
 */
GBytes *
inf_ledger_sign_total (InfLedger *ledger, const InfPairRecord *record, gint64 now_unix_us,
                       GError **error)
{
  const InfPublicKey *own_key = inf_keypair_get_public_key (ledger->owner);
  g_autoptr (InfPairRecord) known = NULL;

  if (!load_record (ledger, &record->pair.host, FALSE, &known, error))
    return NULL;
  gboolean is_payer = memcmp (&record->pair.payer, own_key, sizeof *own_key) == 0;
  if (!is_payer || (known && raises_settled_bills (record, known->total)))
    {
      inf_error_set (error, INF_ERROR_DENIED, "the payment record contradicts the payer's ledger");
      return NULL;
    }
  g_autoptr (GBytes) total = inf_pair_record_sign_total (record, ledger->owner);
  g_autoptr (InfPairRecord) settled = inf_pair_record_apply_total (record, total, error);
  if (!settled || !note_bills (ledger, record, error)
      || !inf_ledger_merge_expense (ledger, settled, now_unix_us, error))
    return NULL;
  return g_steal_pointer (&total);
}

/**
 * inf_ledger_settle_own_claims:
 * @error: as for inf_ledger_merge_expense()
 *
 * Signs and adopts a running total of the leases that this node has paid to itself, as a standby.
 * That makes its payments equal to its income. Their record is never published, because it cannot
 * change the balance.
 */
gboolean
inf_ledger_settle_own_claims (InfLedger *ledger, gint64 now_unix_us, GError **error)
{
  g_autoptr (InfPairRecord) record = NULL;

  if (!inf_ledger_get_income (ledger, inf_keypair_get_peer_id (ledger->owner), &record, error))
    return FALSE;
  if (inf_pair_record_sum (record).n_ended == 0)
    return TRUE;
  g_autoptr (GBytes) total = inf_ledger_sign_total (ledger, record, now_unix_us, error);
  if (!total)
    return FALSE;
  g_autoptr (InfPairRecord) settled = inf_pair_record_apply_total (record, total, error);
  if (!settled)
    return FALSE;
  return inf_ledger_merge_income (ledger, settled, now_unix_us, error);
}
