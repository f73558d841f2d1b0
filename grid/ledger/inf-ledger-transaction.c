#include "grid/ledger/inf-ledger-private.h"

/* A transaction covers the database and the account in memory, so that they always agree. */

gboolean
inf_ledger_begin (InfLedger *ledger, GError **error)
{
  ledger->committed = ledger->account;
  return inf_db_begin (ledger->db, error);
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
      ledger->account = ledger->committed;
      return FALSE;
    }
  if (ledger->changed && ledger->account.number != ledger->committed.number)
    ledger->changed (ledger->changed_data);
  return TRUE;
}
