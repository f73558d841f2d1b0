#include "grid/credits/inf-ledger-private.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "grid/lease/inf-price.h"

#include <string.h>

/* The client's side of a lease:
 *
 *   escrow ──▶ OPEN ──note_signed──▶ OPEN, up to `signed` of it promised
 *               │                     │
 *               └──── settle_paid ────┴──▶ CLOSED ──settlement_confirmed──▶ confirmed by the host
 */

typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  guint8 listed_job[INF_JOB_ID_SIZE_BYTES];
  InfPeerId host;
  guint64 escrowed_ucredits;
  guint64 signed_ucredits;
  guint64 paid_ucredits;
  gboolean is_closed;
} Escrow;

static gboolean
fail_unknown (const guint8 *lease_id, GError **error)
{
  return inf_error_set (error, INF_ERROR_NOT_FOUND,
                        "no credits are reserved for lease %02x%02x%02x%02x…", lease_id[0],
                        lease_id[1], lease_id[2], lease_id[3]);
}

static gboolean
load_escrow (InfLedger *ledger, const guint8 *lease_id, Escrow *ret_escrow, gboolean *ret_found,
             GError **error)
{
  g_auto (InfDbQuery) query
      = inf_db_query (ledger->db, error,
                      "SELECT lease, listed_job, host, amount, signed, paid IS NOT NULL, paid"
                      " FROM escrows WHERE lease = ?1",
                      INF_DB_LEASE_ID (lease_id));
  Escrow escrow = { 0 };

  *ret_found
      = inf_db_next (&query, INF_DB_INTO_ID (escrow.lease_id), INF_DB_INTO_ID (escrow.listed_job),
                     INF_DB_INTO_ID (escrow.host), INF_DB_INTO (escrow.escrowed_ucredits),
                     INF_DB_INTO (escrow.signed_ucredits), INF_DB_INTO (escrow.is_closed),
                     INF_DB_INTO (escrow.paid_ucredits));
  *ret_escrow = escrow;
  return !query.has_failed;
}

/* Like load_escrow(), but fails if the lease is unknown. */
static gboolean
find_escrow (InfLedger *ledger, const guint8 *lease_id, Escrow *ret_escrow, GError **error)
{
  gboolean found;

  if (!load_escrow (ledger, lease_id, ret_escrow, &found, error))
    return FALSE;
  if (!found)
    return fail_unknown (lease_id, error);
  return TRUE;
}

static gboolean
check_available (InfLedger *ledger, guint64 ucredits, GError **error)
{
  guint64 available_ucredits = inf_ledger_get_balance (ledger);

  if (ucredits <= available_ucredits)
    return TRUE;
  g_autofree char *needed = inf_credits_format_exact ((gint64)MIN (ucredits, INF_UCREDITS_MAX));
  g_autofree char *available = inf_credits_format_exact ((gint64)available_ucredits);
  return inf_error_set (error, INF_ERROR_NO_CREDITS,
                        "not enough credits: %s needed, but only %s available", needed, available);
}

/* Sets @ucredits aside. The statement then lists the job, although it has cost nothing yet. */
static gboolean
reserve (InfLedger *ledger, const Escrow *escrow, guint64 ucredits, gint64 now_unix_us,
         GError **error)
{
  const InfLedgerEntry entry
      = { .kind = INF_TRANSACTION_JOB, .job_id = escrow->listed_job, .time_unix_us = now_unix_us };

  g_assert (ledger->is_in_transaction);
  if (ucredits == 0)
    return TRUE;
  if (!check_available (ledger, ucredits, error))
    return FALSE;
  ledger->sums.escrowed += (gint64)ucredits;
  /* A reservation never overdraws the account, although a correction can do so later. */
  g_assert (ledger->sums.escrowed <= inf_ledger_get_settled_balance (ledger));
  return inf_ledger_append (ledger, &entry, error);
}

static gboolean
append_escrow (InfLedger *ledger, const InfLedgerEscrow *wanted, gint64 now_unix_us, GError **error)
{
  g_autofree char *boot_id = inf_clock_read_boot_id ();
  Escrow escrow = { 0 };
  gboolean found;

  if (!load_escrow (ledger, wanted->lease_id, &escrow, &found, error))
    return FALSE;
  if (found)
    return inf_error_set (error, INF_ERROR_EXISTS, "credits are already reserved for this lease");
  inf_ledger_get_listed_job (wanted->job_id, wanted->array_id, escrow.listed_job);
  if (!reserve (ledger, &escrow, wanted->amount_ucredits, now_unix_us, error))
    return FALSE;
  return inf_db_execute (
      ledger->db, error,
      "INSERT INTO escrows (lease, job, host, amount, signed, lease_bytes, name, number,"
      " listed_job, price, boot_id, began_boottime, began)"
      " VALUES (?1, ?2, ?3, ?4, 0, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12)",
      INF_DB_ID (wanted->lease_id), INF_DB_ID (wanted->job_id), INF_DB_ID (wanted->host),
      INF_DB_UINT (wanted->amount_ucredits), INF_DB_BYTES (wanted->lease),
      INF_DB_TEXT (wanted->name), INF_DB_UINT (wanted->number), INF_DB_ID (escrow.listed_job),
      INF_DB_UINT (wanted->price_ucredits), INF_DB_TEXT (boot_id),
      INF_DB_INT (inf_clock_get_boottime_us ()), INF_DB_INT (now_unix_us));
}

/**
 * inf_ledger_escrow:
 * @escrows: (array length=n_escrows): what to set aside; an amount of 0 (a lease that costs
 *   nothing) is kept track of too
 * @n_escrows: their number
 * @now_unix_us: the time
 * @error: #INF_ERROR_NO_CREDITS; #INF_ERROR_EXISTS: a lease of them is known already;
 *   #INF_ERROR_FAILED
 *
 * Sets credits aside for the leases of a job: for all of them or, on failure, for none.
 */
gboolean
inf_ledger_escrow (InfLedger *ledger, const InfLedgerEscrow *escrows, guint n_escrows,
                   gint64 now_unix_us, GError **error)
{
  gboolean ok = TRUE;

  if (!inf_ledger_begin (ledger, error))
    return FALSE;
  for (guint i = 0; i < n_escrows && ok; i++)
    ok = append_escrow (ledger, &escrows[i], now_unix_us, error);
  return inf_ledger_end (ledger, ok, error);
}

static gboolean
fail_closed (const Escrow *escrow, GError **error)
{
  return inf_error_set (error, INF_ERROR_EXISTS,
                        "lease is already settled for %" G_GUINT64_FORMAT " micro-credits",
                        escrow->paid_ucredits);
}

/* Loads the open escrow for @wanted, and finds out how much it lacks of the wanted amount. */
static gboolean
find_missing (InfLedger *ledger, const InfLedgerEscrow *wanted, Escrow *ret_escrow,
              guint64 *ret_ucredits, GError **error)
{
  if (!find_escrow (ledger, wanted->lease_id, ret_escrow, error))
    return FALSE;
  if (ret_escrow->is_closed)
    return fail_closed (ret_escrow, error);
  *ret_ucredits
      = wanted->amount_ucredits - MIN (ret_escrow->escrowed_ucredits, wanted->amount_ucredits);
  return TRUE;
}

/* Checks whether inf_ledger_raise_escrows() would succeed. */
gboolean
inf_ledger_can_raise_escrows (InfLedger *ledger, const InfLedgerEscrow *escrows, guint n_escrows,
                              GError **error)
{
  guint64 sum_ucredits = 0, ucredits = 0;
  Escrow escrow;

  for (guint i = 0; i < n_escrows; i++)
    {
      if (!find_missing (ledger, &escrows[i], &escrow, &ucredits, error))
        return FALSE;
      sum_ucredits = inf_ucredits_add (sum_ucredits, ucredits);
    }
  return check_available (ledger, sum_ucredits, error);
}

static gboolean
raise_escrow (InfLedger *ledger, const InfLedgerEscrow *wanted, gint64 now_unix_us, GError **error)
{
  guint64 extra_ucredits = 0;
  Escrow escrow;

  if (!find_missing (ledger, wanted, &escrow, &extra_ucredits, error))
    return FALSE;
  if (!reserve (ledger, &escrow, extra_ucredits, now_unix_us, error))
    return FALSE;
  return inf_db_execute (
      ledger->db, error,
      "UPDATE escrows SET amount = amount + ?2, lease_bytes = ?3 WHERE lease = ?1",
      INF_DB_ID (escrow.lease_id), INF_DB_UINT (extra_ucredits), INF_DB_BYTES (wanted->lease));
}

/**
 * inf_ledger_raise_escrows:
 * @escrows: (array length=n_escrows): for each open lease its id, its new bytes and the total
 * amount
 * @error: #INF_ERROR_NO_CREDITS; #INF_ERROR_NOT_FOUND; #INF_ERROR_EXISTS if a lease is settled;
 *   #INF_ERROR_FAILED
 *
 * Reserves more credits for extended leases: for all of them or, on failure, for none.
 */
gboolean
inf_ledger_raise_escrows (InfLedger *ledger, const InfLedgerEscrow *escrows, guint n_escrows,
                          gint64 now_unix_us, GError **error)
{
  gboolean ok = TRUE;

  if (!inf_ledger_begin (ledger, error))
    return FALSE;
  for (guint i = 0; i < n_escrows && ok; i++)
    ok = raise_escrow (ledger, &escrows[i], now_unix_us, error);
  return inf_ledger_end (ledger, ok, error);
}

/**
 * inf_ledger_note_signed:
 * @lease_id: a lease that credits are set aside for
 * @cumulative_ucredits: of the voucher that is about to be sent; 0 (a free lease) promises
 *   nothing, and needs no escrow
 * @error: #INF_ERROR_NO_CREDITS: more than is set aside; #INF_ERROR_NOT_FOUND;
 *   #INF_ERROR_EXISTS: it is settled already; #INF_ERROR_FAILED
 *
 * Remembers that a host may hold this voucher. Call it before the voucher leaves this node: what is
 * promised stays in escrow until it is settled, also when the node is killed in between.
 */
gboolean
inf_ledger_note_signed (InfLedger *ledger, const guint8 *lease_id, guint64 cumulative_ucredits,
                        GError **error)
{
  Escrow escrow;

  if (cumulative_ucredits == 0)
    return TRUE;
  if (!find_escrow (ledger, lease_id, &escrow, error))
    return FALSE;
  if (escrow.is_closed)
    return fail_closed (&escrow, error);
  if (cumulative_ucredits > escrow.escrowed_ucredits)
    return inf_error_set (error, INF_ERROR_NO_CREDITS,
                          "voucher of %" G_GUINT64_FORMAT
                          " micro-credits exceeds the %" G_GUINT64_FORMAT " reserved",
                          cumulative_ucredits, escrow.escrowed_ucredits);
  if (cumulative_ucredits <= escrow.signed_ucredits)
    return TRUE;
  return inf_db_execute (ledger->db, error, "UPDATE escrows SET signed = ?2 WHERE lease = ?1",
                         INF_DB_LEASE_ID (lease_id), INF_DB_UINT (cumulative_ucredits));
}

/* Pays @amount_ucredits from the open @escrow, and releases the rest. */
static gboolean
close_escrow (InfLedger *ledger, const Escrow *escrow, guint64 amount_ucredits, gint64 now_unix_us,
              GError **error)
{
  g_autofree char *boot_id = inf_clock_read_boot_id ();
  const InfLedgerEntry entry = {
    .kind = INF_TRANSACTION_JOB,
    .job_id = escrow->listed_job,
    .amount_ucredits = -(gint64)amount_ucredits,
    .time_unix_us = now_unix_us,
  };

  g_assert (ledger->is_in_transaction);
  g_assert (!escrow->is_closed && amount_ucredits <= escrow->escrowed_ucredits);
  ledger->sums.escrowed -= (gint64)escrow->escrowed_ucredits;
  if (escrow->escrowed_ucredits > 0 && !inf_ledger_append (ledger, &entry, error))
    return FALSE;
  /* The lease's age is the greater by two clocks: the wall clock can be set back, and the boot time
   * stops in a paused virtual machine. After a reboot, the age is unknown. */
  if (!inf_db_execute (ledger->db, error,
                       "UPDATE escrows SET amount = 0, paid = ?2, lease_bytes = NULL,"
                       " age = iif (boot_id = ?3, max (?4 - began_boottime, ?5 - began), NULL),"
                       " billed = max (billed, ?2) WHERE lease = ?1",
                       INF_DB_ID (escrow->lease_id), INF_DB_UINT (amount_ucredits),
                       INF_DB_TEXT (boot_id), INF_DB_INT (inf_clock_get_boottime_us ()),
                       INF_DB_INT (now_unix_us)))
    return FALSE;
  return inf_ledger_correct_paid (ledger, &escrow->host, now_unix_us, error);
}

static gboolean
settle (InfLedger *ledger, const Escrow *escrow, guint64 amount_ucredits, gint64 now_unix_us,
        GError **error)
{
  if (amount_ucredits > escrow->escrowed_ucredits)
    return inf_error_set (error, INF_ERROR_NO_CREDITS,
                          "settlement of %" G_GUINT64_FORMAT
                          " micro-credits exceeds the %" G_GUINT64_FORMAT " reserved",
                          amount_ucredits, escrow->escrowed_ucredits);
  if (!inf_ledger_begin (ledger, error))
    return FALSE;
  gboolean ok = close_escrow (ledger, escrow, amount_ucredits, now_unix_us, error);
  return inf_ledger_end_settlement (ledger, escrow->lease_id, FALSE, ok, error);
}

/**
 * inf_ledger_settle_paid:
 * @lease_id: a lease that credits are set aside for
 * @amount_ucredits: what it cost
 * @now_unix_us: the time
 * @error: #INF_ERROR_NO_CREDITS: more than is set aside; #INF_ERROR_NOT_FOUND;
 *   #INF_ERROR_EXISTS: it is settled already, for another amount; #INF_ERROR_FAILED
 *
 * Pays from the reserved credits and refunds the rest. A second call with the same amount changes
 * nothing. If the host bills another amount, its record corrects the ledger later.
 */
gboolean
inf_ledger_settle_paid (InfLedger *ledger, const guint8 *lease_id, guint64 amount_ucredits,
                        gint64 now_unix_us, GError **error)
{
  Escrow escrow;

  if (!find_escrow (ledger, lease_id, &escrow, error))
    return FALSE;
  if (!escrow.is_closed)
    return settle (ledger, &escrow, amount_ucredits, now_unix_us, error);
  if (escrow.paid_ucredits != amount_ucredits)
    return fail_closed (&escrow, error);
  return TRUE;
}

/**
 * inf_ledger_settlement_confirmed:
 * @lease_id: a lease whose settlement the host has confirmed
 * @error: #INF_ERROR_FAILED
 */
gboolean
inf_ledger_settlement_confirmed (InfLedger *ledger, const guint8 *lease_id, GError **error)
{
  return inf_db_execute (ledger->db, error,
                         "UPDATE escrows SET delivered = 1 WHERE lease = ?1 AND delivered = 0",
                         INF_DB_LEASE_ID (lease_id));
}

/**
 * inf_ledger_find_overbill:
 * @job_id: (nullable): a job or array; %NULL for any
 * @ret_overbill: (out): the largest such bill
 *
 * Returns: whether @host has billed a lease for clearly more than the lease's age
 */
gboolean
inf_ledger_find_overbill (InfLedger *ledger, const InfPeerId *host, const guint8 *job_id,
                          InfOverbill *ret_overbill)
{
  g_auto (InfDbQuery) query
      = inf_db_query (ledger->db, NULL,
                      "SELECT billed * 1e6 / price, age FROM escrows INDEXED BY overbilled"
                      " WHERE " INF_LEDGER_IS_OVERBILLED " AND host = ?1"
                      " AND (?2 IS NULL OR listed_job = ?2) ORDER BY 1 DESC",
                      INF_DB_ID (*host), INF_DB_JOB_ID (job_id));

  return inf_db_next (&query, INF_DB_INTO (ret_overbill->billed_us),
                      INF_DB_INTO (ret_overbill->age_us));
}

static void
escrow_free (InfLedgerEscrow *escrow)
{
  g_clear_pointer (&escrow->lease, g_bytes_unref);
  g_free ((char *)escrow->name);
  g_free (escrow);
}

/**
 * inf_ledger_list_escrows:
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable) (element-type InfLedgerEscrow): the leases that are not
 *   settled: after a start, those that a crash left behind
 */
GPtrArray *
inf_ledger_list_escrows (InfLedger *ledger, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, error,
      "SELECT lease, job, host, amount, signed, lease_bytes, name, listed_job FROM escrows"
      " WHERE paid IS NULL ORDER BY lease");
  g_autoptr (GPtrArray) escrows = g_ptr_array_new_with_free_func ((GDestroyNotify)escrow_free);
  InfLedgerEscrow row = { 0 };
  char *name;

  while (inf_db_next (&query, INF_DB_INTO_ID (row.lease_id), INF_DB_INTO_ID (row.job_id),
                      INF_DB_INTO_ID (row.host), INF_DB_INTO (row.amount_ucredits),
                      INF_DB_INTO (row.signed_ucredits), INF_DB_INTO (row.lease),
                      INF_DB_INTO (name), INF_DB_INTO_ID (row.listed_job)))
    {
      row.name = name;
      g_ptr_array_add (escrows, g_memdup2 (&row, sizeof row));
    }
  return query.has_failed ? NULL : g_steal_pointer (&escrows);
}

/**
 * inf_ledger_list_settlements:
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable) (element-type InfLedgerSettlement): the settlements that are
 *   booked here and still to be delivered
 */
GPtrArray *
inf_ledger_list_settlements (InfLedger *ledger, GError **error)
{
  g_auto (InfDbQuery) query
      = inf_db_query (ledger->db, error,
                      "SELECT lease, host FROM escrows"
                      " WHERE paid IS NOT NULL AND delivered = 0 ORDER BY lease");
  g_autoptr (GPtrArray) settlements = g_ptr_array_new_with_free_func (g_free);
  InfLedgerSettlement row;

  while (inf_db_next (&query, INF_DB_INTO_ID (row.lease_id), INF_DB_INTO_ID (row.host)))
    g_ptr_array_add (settlements, g_memdup2 (&row, sizeof row));
  return query.has_failed ? NULL : g_steal_pointer (&settlements);
}
