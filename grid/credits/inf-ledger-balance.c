#include "grid/credits/inf-ledger-private.h"

#include "grid/lease/inf-price.h"

#include <string.h>

/* The balance that users see. Entries record a lease only when it is settled, so the ledger also
 * holds, in memory, what each unsettled lease has cost or earned so far. The transaction that
 * settles a lease removes that amount, so it is never counted twice or not at all. */

/* Returns the balance without running leases. It includes reserved credits, and can be negative. */
gint64
inf_ledger_get_settled_balance (InfLedger *ledger)
{
  return inf_balance_add (inf_balance_add (ledger->sums.granted, ledger->sums.allowances),
                          ledger->sums.earned - ledger->sums.paid);
}

/* Returns: the micro-credits that a new job can reserve; 0 if the account is overdrawn */
guint64
inf_ledger_get_balance (InfLedger *ledger)
{
  gint64 available
      = inf_balance_add (inf_ledger_get_settled_balance (ledger), -ledger->sums.escrowed);

  return (guint64)MAX (available, 0);
}

static guint64
get_amount (const InfLedgerAccrual *accrual, gint64 now_us)
{
  double more = (double)accrual->rate_ucredits * (double)MAX (now_us - accrual->time_us, 0)
                / G_USEC_PER_SEC;
  guint64 limit = MAX (accrual->limit_ucredits, accrual->amount_ucredits);

  if (!accrual->is_income)
    return accrual->amount_ucredits;
  if (more >= (double)(limit - accrual->amount_ucredits))
    return limit;
  return accrual->amount_ucredits + (guint64)more;
}

static guint64
get_rate (const InfLedgerAccrual *accrual, gint64 now_us)
{
  return get_amount (accrual, now_us) < accrual->limit_ucredits ? accrual->rate_ucredits : 0;
}

static InfLedgerAccrual *
find_accrual (InfLedger *ledger, const guint8 *lease_id, gboolean is_income)
{
  for (guint i = 0; i < ledger->accruals->len; i++)
    {
      InfLedgerAccrual *accrual = &g_array_index (ledger->accruals, InfLedgerAccrual, i);

      if (accrual->is_income == is_income
          && memcmp (accrual->lease_id, lease_id, sizeof accrual->lease_id) == 0)
        return accrual;
    }
  return NULL;
}

/* Returns what an unsettled lease has cost or earned so far, or 0. */
guint64
inf_ledger_get_accrued (InfLedger *ledger, const guint8 *lease_id, gboolean is_income,
                        gint64 now_us)
{
  const InfLedgerAccrual *accrual = find_accrual (ledger, lease_id, is_income);

  return accrual ? get_amount (accrual, now_us) : 0;
}

/* Returns whether this node has paid for the lease, or has released its credits. */
static gboolean
is_escrow_closed (InfLedger *ledger, const guint8 *lease_id)
{
  if (!ledger->db)
    return FALSE;

  g_auto (InfDbQuery) query = inf_db_query (
      ledger->db, NULL, "SELECT 1 FROM escrows WHERE lease = ?1 AND paid IS NOT NULL",
      INF_DB_LEASE_ID (lease_id));
  return inf_db_next (&query);
}

static void
remove_accrual (InfLedger *ledger, const InfLedgerAccrual *accrual)
{
  guint index = (guint)(accrual - &g_array_index (ledger->accruals, InfLedgerAccrual, 0));

  g_assert (index < ledger->accruals->len);
  g_array_remove_index_fast (ledger->accruals, index);
}

/**
 * inf_ledger_accrue:
 *
 * Records the progress of an unsettled lease, replacing the previous record. A zero amount and rate
 * remove it. The change callback is called unless the lease only continued at its rate.
 */
void
inf_ledger_accrue (InfLedger *ledger, const InfLedgerAccrual *accrual)
{
  InfLedgerAccrual *known = find_accrual (ledger, accrual->lease_id, accrual->is_income);
  guint64 rate = get_rate (accrual, accrual->time_us);
  gboolean continues = known && rate > 0 && rate == get_rate (known, accrual->time_us);
  gboolean is_empty = accrual->amount_ucredits == 0 && accrual->rate_ucredits == 0;

  if (!known && is_empty)
    return;
  /* After a crash, a job may count a settled lease as running again. */
  if (!known && !accrual->is_income && is_escrow_closed (ledger, accrual->lease_id))
    return;
  if (known)
    remove_accrual (ledger, known);
  if (!is_empty)
    g_array_append_vals (ledger->accruals, accrual, 1);
  if (ledger->db && ledger->changed && !continues)
    ledger->changed (ledger->changed_data);
}

/**
 * inf_ledger_end_settlement:
 *
 * Like inf_ledger_end(), for a transaction that settles a lease.
 */
gboolean
inf_ledger_end_settlement (InfLedger *ledger, const guint8 *lease_id, gboolean is_income,
                           gboolean keep, GError **error)
{
  InfLedgerChanged changed = ledger->changed;
  InfLedgerAccrual none = { .is_income = is_income };

  /* Report the new entries and the removed amount as one change. */
  ledger->changed = NULL;
  gboolean is_kept = inf_ledger_end (ledger, keep, error);

  memcpy (none.lease_id, lease_id, sizeof none.lease_id);
  if (is_kept)
    inf_ledger_accrue (ledger, &none);
  ledger->changed = changed;
  if (is_kept && changed)
    changed (ledger->changed_data);
  return is_kept;
}

/**
 * inf_ledger_get_totals:
 * @ledger: (nullable): %NULL stands for an empty account
 * @now_us: monotonic time
 */
InfCreditsView
inf_ledger_get_totals (InfLedger *ledger, gint64 now_us)
{
  gint64 spent = 0, spending_rate = 0;
  gint64 earned = 0, earning_rate = 0;
  InfCreditsView totals = { 0 };

  if (!ledger)
    return totals;
  for (guint i = 0; i < ledger->accruals->len; i++)
    {
      const InfLedgerAccrual *accrual = &g_array_index (ledger->accruals, InfLedgerAccrual, i);
      gint64 *amount = accrual->is_income ? &earned : &spent;
      gint64 *rate = accrual->is_income ? &earning_rate : &spending_rate;

      *amount = inf_balance_add (*amount, (gint64)get_amount (accrual, now_us));
      *rate = inf_balance_add (*rate, (gint64)get_rate (accrual, now_us));
    }
  totals.available = (gint64)inf_ledger_get_balance (ledger);
  totals.escrowed = MAX (ledger->sums.escrowed - spent, 0);
  totals.balance = inf_balance_add (inf_ledger_get_settled_balance (ledger),
                                    earned - MIN (spent, ledger->sums.escrowed));
  totals.earned = inf_balance_add (earned, ledger->sums.earned);
  totals.paid = inf_balance_add (spent, ledger->sums.paid);
  totals.rate = earning_rate - spending_rate;
  totals.is_changing = earning_rate > 0 || spending_rate > 0;
  return totals;
}
