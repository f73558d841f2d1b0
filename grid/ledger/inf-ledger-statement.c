#include "grid/ledger/inf-ledger-private.h"

#include <string.h>

/* The statement: the entries summed up by job. */

/* Adds @entry to the transaction of its job, and makes that the newest one. */
gboolean
inf_ledger_add_to_statement (InfLedger *ledger, const InfEntry *entry, GError **error)
{
  g_autoptr (InfDbStatement) statement = inf_db_prepare (
      ledger->db,
      "INSERT INTO transactions VALUES (?1, ?2, ?3, ?4, ?5) ON CONFLICT (job, kind)"
      " DO UPDATE SET number = ?1, time = ?4, amount = amount + ?5",
      error);
  InfTransactionKind kind = INF_TRANSACTION_JOB;
  gint64 amount = (gint64)entry->amount_ucredits;

  if (!statement)
    return FALSE;
  if (entry->kind == INF_ENTRY_GRANT)
    kind = INF_TRANSACTION_GRANT;
  else if (entry->kind == INF_ENTRY_EARN)
    kind = INF_TRANSACTION_HOSTED;
  else
    amount = entry->kind == INF_ENTRY_PAY ? -amount : 0;
  inf_db_bind_uint64 (statement, 1, entry->number);
  inf_db_bind_data (statement, 2, entry->job_id, sizeof entry->job_id);
  sqlite3_bind_int (statement, 3, kind);
  sqlite3_bind_int64 (statement, 4, entry->time_unix_us);
  sqlite3_bind_int64 (statement, 5, amount);
  return inf_db_step (ledger->db, statement, NULL, error);
}

static void
add_share (GArray *shares, const InfTransactionShare *share)
{
  InfTransactionShare *last
      = shares->len ? &g_array_index (shares, InfTransactionShare, shares->len - 1) : NULL;

  if (last && memcmp (&last->peer, &share->peer, sizeof share->peer) == 0)
    {
      last->amount_ucredits += share->amount_ucredits;
      last->n_leases++;
    }
  else
    g_array_append_vals (shares, share, 1);
}

/* Completes @transaction from the leases of its job. */
static gboolean
read_leases (InfLedger *ledger, InfTransaction *transaction, gint64 now_us, GError **error)
{
  g_autoptr (InfDbStatement) statement = inf_db_prepare (
      ledger->db,
      transaction->kind == INF_TRANSACTION_JOB
          ? "SELECT name, host, -paid, amount, lease FROM escrows WHERE job = ?1 ORDER BY host"
          : "SELECT name, client, earned, 0, lease FROM claims"
            " WHERE job = ?1 AND earned IS NOT NULL ORDER BY client",
      error);
  gboolean found;

  if (!statement)
    return FALSE;
  inf_db_bind_data (statement, 1, transaction->job_id, sizeof transaction->job_id);
  while (inf_db_step (ledger->db, statement, &found, error))
    {
      if (!found)
        return TRUE;
      InfTransactionShare share
          = { .amount_ucredits = sqlite3_column_int64 (statement, 2), .n_leases = 1 };
      gint64 reserved = sqlite3_column_int64 (statement, 3);
      guint8 lease_id[INF_ENTRY_ID_SIZE_BYTES];

      if (!transaction->name)
        transaction->name = g_strdup ((const char *)sqlite3_column_text (statement, 0));
      inf_db_get_data (statement, 1, share.peer.bytes, sizeof share.peer.bytes);
      inf_db_get_data (statement, 4, lease_id, sizeof lease_id);
      if (reserved > 0)
        {
          gint64 spent = (gint64)MIN (inf_ledger_get_accrued (ledger, lease_id, FALSE, now_us),
                                      (guint64)reserved);

          share.amount_ucredits = -spent;
          transaction->amount_ucredits -= spent;
          transaction->reserved_ucredits += reserved - spent;
          transaction->is_pending = TRUE;
        }
      add_share (transaction->shares, &share);
    }
  return FALSE;
}

static void
transaction_free (InfTransaction *transaction)
{
  g_array_unref (transaction->shares);
  g_free (transaction->name);
  g_free (transaction);
}

/**
 * inf_ledger_list_transactions:
 * @offset: the number of newest transactions to skip
 * @limit: capped at %INF_LEDGER_MAX_HISTORY
 * @now_us: monotonic time
 *
 * Returns: (transfer full) (nullable) (element-type InfTransaction): transactions, newest first
 */
GPtrArray *
inf_ledger_list_transactions (InfLedger *ledger, guint offset, guint limit, gint64 now_us,
                              GError **error)
{
  g_autoptr (GPtrArray) transactions
      = g_ptr_array_new_with_free_func ((GDestroyNotify)transaction_free);
  g_autoptr (InfDbStatement) statement = inf_db_prepare (
      ledger->db,
      "SELECT number, job, kind, time, amount FROM transactions ORDER BY number DESC LIMIT ?1",
      error);
  guint64 balance = ledger->account.balance_ucredits + ledger->account.escrowed_ucredits;
  gboolean found;

  if (!statement)
    return NULL;
  sqlite3_bind_int64 (statement, 1, (gint64)offset + MIN (limit, INF_LEDGER_MAX_HISTORY));
  for (guint i = 0; inf_db_step (ledger->db, statement, &found, error); i++)
    {
      if (!found)
        return g_steal_pointer (&transactions);
      gint64 amount = sqlite3_column_int64 (statement, 4);

      if (i >= offset)
        {
          InfTransaction *transaction = g_new0 (InfTransaction, 1);

          transaction->number = inf_db_get_uint64 (statement, 0);
          inf_db_get_data (statement, 1, transaction->job_id, sizeof transaction->job_id);
          transaction->kind = (InfTransactionKind)sqlite3_column_int (statement, 2);
          transaction->time_unix_us = sqlite3_column_int64 (statement, 3);
          transaction->amount_ucredits = amount;
          transaction->balance_ucredits = (gint64)balance;
          transaction->shares = g_array_new (FALSE, FALSE, sizeof (InfTransactionShare));
          g_ptr_array_add (transactions, transaction);
          if (transaction->kind != INF_TRANSACTION_GRANT
              && !read_leases (ledger, transaction, now_us, error))
            return NULL;
        }
      balance -= (guint64)amount;
    }
  return NULL;
}
