#include "grid/credits/inf-ledger-private.h"

#include "common/inf-error.h"

#include <string.h>

/* A transaction covers the database and the sums in memory, so that they always agree. */

gboolean
inf_ledger_begin (InfLedger *ledger, GError **error)
{
  ledger->committed = ledger->sums;
  return inf_db_begin (ledger->db, error);
}

/* Adds @entry to the sums and to its row of the statement, which becomes the newest. */
gboolean
inf_ledger_append (InfLedger *ledger, const InfLedgerEntry *entry, GError **error)
{
  gint64 *sum = entry->is_income ? &ledger->sums.earned : &ledger->sums.paid;
  gint64 change = entry->is_income ? entry->amount_ucredits : -entry->amount_ucredits;

  if (entry->kind == INF_TRANSACTION_GRANT)
    sum = &ledger->sums.granted;
  else if (entry->kind == INF_TRANSACTION_ALLOWANCE)
    sum = &ledger->sums.allowances;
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
  if (!inf_db_end (ledger->db, keep, error))
    {
      ledger->sums = ledger->committed;
      return FALSE;
    }
  if (ledger->changed && memcmp (&ledger->sums, &ledger->committed, sizeof ledger->sums) != 0)
    ledger->changed (ledger->changed_data);
  return TRUE;
}
