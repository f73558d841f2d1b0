#include "grid/credits/inf-ledger-private.h"

#include <string.h>

/* The statement: the entries summed up by job. */

/* Adds @share to the last of @shares if that is for the same node, and otherwise appends it. */
static void
add_share (GArray *shares, const InfTransactionShare *share)
{
  InfTransactionShare *last = NULL;

  if (shares->len > 0)
    last = &g_array_index (shares, InfTransactionShare, shares->len - 1);
  if (last && memcmp (&last->peer, &share->peer, sizeof share->peer) == 0)
    {
      last->amount_ucredits += share->amount_ucredits;
      last->n_leases += share->n_leases;
    }
  else
    g_array_append_vals (shares, share, 1);
}

/* Completes @transaction from the leases of its job. An array has thousands, so the settled ones
 * are summed up from an index. */
static gboolean
read_leases (InfLedger *ledger, InfTransaction *transaction, gint64 now_us, GError **error)
{
  static const char submitted[] = "SELECT name, host, -sum (paid), 0, lease, count (*) FROM escrows"
                                  " WHERE listed_job = ?1 AND paid IS NOT NULL GROUP BY host"
                                  " UNION ALL SELECT name, host, 0, amount, lease, 1 FROM escrows"
                                  " WHERE listed_job = ?1 AND paid IS NULL ORDER BY host";
  static const char hosted[]
      = "SELECT name, payer, sum (served), 0, lease, count (*) FROM claims"
        " WHERE listed_job = ?1 AND served > 0 AND NOT is_open GROUP BY payer";
  const char *sql = transaction->kind == INF_TRANSACTION_JOB ? submitted : hosted;
  g_auto (InfDbQuery) query
      = inf_db_query (ledger->db, error, sql, INF_DB_ID (transaction->job_id));
  InfTransactionShare share;
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  gint64 reserved;
  char *name;

  /* This row has all the jobs that this node has paid for as one submitter's standby. */
  if (transaction->kind == INF_TRANSACTION_JOB
      && inf_ledger_has_standby_claim (ledger, transaction->job_id))
    transaction->name = g_strdup ("standby jobs");
  while (inf_db_next (&query, INF_DB_INTO (name), INF_DB_INTO_ID (share.peer),
                      INF_DB_INTO (share.amount_ucredits), INF_DB_INTO (reserved),
                      INF_DB_INTO_ID (lease_id), INF_DB_INTO (share.n_leases)))
    {
      if (!transaction->name)
        transaction->name = g_steal_pointer (&name);
      g_free (name);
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
  return !query.has_failed;
}

/* Returns: (transfer full) (element-type InfTransactionShare): the shares in the statement's row
 * for a submitted job. Empty if @ledger is %NULL, cannot be read, or has no lease of the job */
GArray *
inf_ledger_list_job_shares (InfLedger *ledger, const guint8 *job_id, gint64 now_us)
{
  InfTransaction row = { .kind = INF_TRANSACTION_JOB,
                         .shares = g_array_new (FALSE, FALSE, sizeof (InfTransactionShare)) };

  memcpy (row.job_id, job_id, sizeof row.job_id);
  if (ledger && !read_leases (ledger, &row, now_us, NULL))
    g_array_set_size (row.shares, 0);
  g_free (row.name);
  return row.shares;
}

static void
transaction_free (InfTransaction *transaction)
{
  g_array_unref (transaction->shares);
  g_free (transaction->name);
  g_free (transaction);
}

/* Lists the nodes that @transaction was with. @peer: the one of a correction */
static gboolean
read_shares (InfLedger *ledger, InfTransaction *transaction, const InfPeerId *peer, gint64 now_us,
             GError **error)
{
  if (transaction->kind == INF_TRANSACTION_GRANT || transaction->kind == INF_TRANSACTION_ALLOWANCE)
    return TRUE;
  if (transaction->kind != INF_TRANSACTION_CORRECTION)
    return read_leases (ledger, transaction, now_us, error);

  const InfTransactionShare share
      = { .peer = *peer, .amount_ucredits = transaction->amount_ucredits };
  add_share (transaction->shares, &share);
  return TRUE;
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
  g_auto (InfDbQuery) query
      = inf_db_query (ledger->db, error,
                      "SELECT number, job, kind, time, amount, is_income, peer FROM transactions"
                      " ORDER BY number DESC LIMIT ?1",
                      INF_DB_INT ((gint64)offset + MIN (limit, INF_LEDGER_MAX_HISTORY)));
  guint64 balance = (guint64)inf_ledger_get_settled_balance (ledger);
  InfPeerId peer;
  InfTransaction row = { 0 };

  for (guint i = 0; inf_db_next (&query, INF_DB_INTO (row.number), INF_DB_INTO_ID (row.job_id),
                                 INF_DB_INTO (row.kind), INF_DB_INTO (row.time_unix_us),
                                 INF_DB_INTO (row.amount_ucredits), INF_DB_INTO (row.is_income),
                                 INF_DB_INTO_ID (peer));
       i++)
    {
      if (i >= offset)
        {
          InfTransaction *transaction = g_memdup2 (&row, sizeof row);

          transaction->balance_ucredits = (gint64)balance;
          transaction->shares = g_array_new (FALSE, FALSE, sizeof (InfTransactionShare));
          g_ptr_array_add (transactions, transaction);
          if (!read_shares (ledger, transaction, &peer, now_us, error))
            return NULL;
        }
      balance -= (guint64)row.amount_ucredits;
    }
  return query.has_failed ? NULL : g_steal_pointer (&transactions);
}

/* Returns: (transfer full) (nullable) (element-type InfEarning): the paid leases, newest first.
 * Unlike the statement, they tell on which days an array earned its credits. */
GArray *
inf_ledger_list_earnings (InfLedger *ledger, gint64 since_unix_us, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, error,
      "SELECT ended, served FROM claims WHERE ended >= ?1 AND served > 0 ORDER BY ended DESC",
      INF_DB_INT (since_unix_us));
  g_autoptr (GArray) earnings = g_array_new (FALSE, FALSE, sizeof (InfEarning));
  InfEarning row;

  while (inf_db_next (&query, INF_DB_INTO (row.time_unix_us), INF_DB_INTO (row.amount_ucredits)))
    g_array_append_val (earnings, row);
  return query.has_failed ? NULL : g_steal_pointer (&earnings);
}
