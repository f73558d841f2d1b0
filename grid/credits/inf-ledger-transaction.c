#include "grid/credits/inf-ledger-private.h"

#include "common/inf-base32.h"
#include "common/inf-error.h"

#include <string.h>

/* A transaction covers the database and the sums in memory, so that they always agree. */

gboolean
inf_ledger_begin (InfLedger *ledger, GError **error)
{
  g_assert (!ledger->is_in_transaction);
  if (!inf_db_begin (ledger->db, error))
    return FALSE;
  ledger->committed = ledger->sums;
  ledger->is_in_transaction = TRUE;
  return TRUE;
}

/* Returns: the sum that @entry counts toward */
static gint64 *
get_sum (InfLedger *ledger, const InfLedgerEntry *entry)
{
  if (entry->kind == INF_TRANSACTION_GRANT)
    return &ledger->sums.granted;
  if (entry->kind == INF_TRANSACTION_ALLOWANCE)
    return &ledger->sums.allowances;
  return entry->is_income ? &ledger->sums.earned : &ledger->sums.paid;
}

/* Adds @entry to the sums and to its row of the statement, which becomes the newest. */
gboolean
inf_ledger_append (InfLedger *ledger, const InfLedgerEntry *entry, GError **error)
{
  gint64 *sum = get_sum (ledger, entry);
  gint64 change = entry->is_income ? entry->amount_ucredits : -entry->amount_ucredits;

  g_assert (ledger->is_in_transaction);
  /* Only jobs and corrections can be expenses. */
  g_assert (entry->is_income || entry->kind == INF_TRANSACTION_JOB
            || entry->kind == INF_TRANSACTION_CORRECTION);
  /* A file with a negative sum is not opened, and the next check keeps it so. */
  g_assert (*sum >= 0);
  if (change > G_MAXINT64 - *sum || change < -*sum)
    return inf_error_set (error, INF_ERROR_TOO_LARGE, "the amount exceeds the range of an account");
  *sum += change;
  return inf_db_execute (
      ledger->db, error,
      "INSERT INTO transactions VALUES ((SELECT max (number) + 1 FROM transactions), ?1, ?2, ?3,"
      " ?4, ?5, ?6) ON CONFLICT (job, kind, is_income)"
      " DO UPDATE SET number = excluded.number, time = ?4, amount = amount + ?5",
      INF_DB_JOB_ID (entry->job_id), INF_DB_INT (entry->kind), INF_DB_INT (entry->is_income),
      INF_DB_INT (entry->time_unix_us), INF_DB_INT (entry->amount_ucredits),
      INF_DB_ID (entry->peer));
}

/**
 * inf_ledger_end:
 * @keep: whether to commit the transaction instead of rolling it back
 * @error: why the commit failed; not set if @keep is %FALSE
 *
 * Returns: whether the transaction was committed
 */
gboolean
inf_ledger_end (InfLedger *ledger, gboolean keep, GError **error)
{
  g_assert (ledger->is_in_transaction);
  ledger->is_in_transaction = FALSE;
  if (!inf_db_end (ledger->db, keep, error))
    {
      ledger->sums = ledger->committed;
      return FALSE;
    }
  if (ledger->changed && memcmp (&ledger->sums, &ledger->committed, sizeof ledger->sums) != 0)
    ledger->changed (ledger->changed_data);
  return TRUE;
}

/* Sets @ret_id to the job whose row includes a lease of @job_id. The batches of an array share one
 * row. @array_id is untrusted, and may be %NULL. */
void
inf_ledger_get_listed_job (const guint8 *job_id, const char *array_id, guint8 *ret_id)
{
  gsize size_bytes = 0;
  g_autofree guint8 *id = array_id ? inf_base32_decode (array_id, &size_bytes) : NULL;

  gboolean is_valid_array = id && size_bytes == INF_JOB_ID_SIZE_BYTES;
  memcpy (ret_id, is_valid_array ? id : job_id, INF_JOB_ID_SIZE_BYTES);
}
