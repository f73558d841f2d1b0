#include "grid/credits/inf-balance-checker.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "discovery/dht/inf-dht-peers.h"
#include "grid/credits/inf-account-reader.h"
#include "grid/lease/inf-price.h"

/* How often new and running leases start a lookup, and how long its answer counts. */
#define NEW_LEASE_INTERVAL_US (5 * G_TIME_SPAN_SECOND)
#define RUNNING_INTERVAL_US (30 * G_TIME_SPAN_SECOND)
#define ANSWER_LIFETIME_US G_TIME_SPAN_MINUTE
/* A new lease waits this long for a lookup, and then starts on credit. */
#define LOOKUP_WAIT_US G_TIME_SPAN_SECOND
/* An honest account can seem overdrawn until its latest bills and earnings are published. So a
 * refusal needs a second lookup after a delay, or a timeout. It then holds for a while. */
#define CONFIRM_DELAY_US G_TIME_SPAN_SECOND
#define CONFIRM_TIMEOUT_US (6 * G_TIME_SPAN_SECOND)
#define REFUSAL_LIFETIME_US (15 * G_TIME_SPAN_SECOND)
#define WAIT_POLL_MS 250

struct _InfBalanceChecker
{
  InfLedger *ledger;
  InfMembership *membership;
  InfAccountReader *reader; /* NULL once stopped */
  GHashTable *accounts;     /* InfPeerId → Account */
  GArray *waiters;
  guint wait_timer;
};

typedef struct
{
  GSourceOnceFunc func;
  gpointer user_data;
} Waiter;

/* Times are boot times, or 0 for never. */
typedef struct
{
  InfBalanceChecker *checker;
  InfPeerId id;
  gboolean has_check;
  InfLedgerCheck check; /* the last answer */
  gint64 answered_us;
  gint64 short_since_us; /* when the credits first seemed too few */
  gint64 started_us;     /* of the current or last lookup */
  gboolean is_pending;
} Account;

static Account *
get_account (InfBalanceChecker *self, const InfPeerId *id)
{
  Account *account = g_hash_table_lookup (self->accounts, id);

  if (!account)
    {
      account = g_memdup2 (&(Account){ self, *id }, sizeof *account);
      account->has_check = inf_ledger_get_check (self->ledger, id, &account->check);
      g_hash_table_insert (self->accounts, &account->id, account);
    }
  return account;
}

static gboolean
is_within (gint64 since_us, gint64 duration_us)
{
  return since_us != 0 && inf_clock_get_boottime_us () - since_us < duration_us;
}

static void
wake_waiters (gpointer user_data)
{
  g_autoptr (InfBalanceChecker) self = inf_balance_checker_ref (user_data);
  gsize n_waiters;
  g_autofree Waiter *waiters = g_array_steal (self->waiters, &n_waiters);

  g_clear_handle_id (&self->wait_timer, g_source_remove);
  for (gsize i = 0; i < n_waiters; i++)
    waiters[i].func (waiters[i].user_data);
}

static guint64
count_served (const InfPairSums *sums)
{
  return inf_ucredits_add (sums->paid_ucredits, sums->accrued_ucredits);
}

static gboolean
sum_own_record (Account *account, InfPairSums *ret_sums, GError **error)
{
  g_autoptr (InfPairRecord) record = NULL;

  if (!inf_ledger_get_income (account->checker->ledger, &account->id, &record, error))
    return FALSE;
  *ret_sums = inf_pair_record_sum (record);
  return TRUE;
}

static gint64
compute_balance (Account *account, const InfLedgerCheck *check, const InfPairSums *own)
{
  /* By the submitter's clock, its next allowance may have arrived. */
  guint64 granted = inf_membership_get_granted (account->checker->membership, &account->id,
                                                g_get_real_time () + INF_DHT_MAX_CLOCK_SKEW_US);

  return inf_balance_add ((gint64)MIN (granted, INF_UCREDITS_MAX) - inf_pair_sums_get_owed (own),
                          check->elsewhere_ucredits);
}

/* A sum is no answer if the missing records might be the reason for a refusal. */
static void
save_answer (Account *account, const InfAccountSum *sum)
{
  InfBalanceChecker *self = account->checker;
  g_autoptr (GError) error = NULL;
  InfPairSums own;

  if (!sum_own_record (account, &own, NULL))
    return;
  const InfLedgerCheck check = { sum->elsewhere_ucredits, count_served (&own) };
  if ((sum->misses_income || !inf_membership_lookup (self->membership, &account->id))
      && compute_balance (account, &check, &own) <= 0)
    return;
  account->has_check = TRUE;
  account->check = check;
  account->answered_us = inf_clock_get_boottime_us ();
  if (!inf_ledger_set_check (self->ledger, &account->id, &check, &error))
    g_debug ("cannot save a balance check: %s", error->message);
}

static void
on_sum (const InfAccountSum *sum, gpointer user_data)
{
  Account *account = user_data;
  g_autoptr (InfBalanceChecker) self = account->checker;

  account->is_pending = FALSE;
  if (!self->reader)
    return;
  if (sum)
    save_answer (account, sum);
  /* This may run inside inf_balance_checker_poll(), which the waiters call. */
  if (!self->wait_timer)
    return;
  g_source_remove (self->wait_timer);
  self->wait_timer = g_timeout_add_once (0, wake_waiters, self);
}

static gboolean
needs_confirmation (const Account *account)
{
  return is_within (account->short_since_us, REFUSAL_LIFETIME_US)
         && account->started_us < account->short_since_us + CONFIRM_DELAY_US;
}

/* A sum that other hosts have requested may be too old to confirm a shortage. */
static void
start_lookup (Account *account)
{
  guint32 max_age_ms
      = needs_confirmation (account) ? 0 : NEW_LEASE_INTERVAL_US / G_TIME_SPAN_MILLISECOND;

  if (account->is_pending)
    return;
  account->is_pending = TRUE;
  account->started_us = inf_clock_get_boottime_us ();
  inf_account_reader_sum (inf_balance_checker_ref (account->checker)->reader, &account->id,
                          max_age_ms, on_sum, account);
}

static gboolean
confirm_shortage (Account *account)
{
  if (!is_within (account->short_since_us, REFUSAL_LIFETIME_US))
    account->short_since_us = inf_clock_get_boottime_us ();
  if (is_within (account->short_since_us, CONFIRM_DELAY_US))
    return FALSE;
  if (needs_confirmation (account))
    start_lookup (account);
  return !account->is_pending || !is_within (account->short_since_us, CONFIRM_TIMEOUT_US);
}

static void
explain_refusal (gint64 balance_ucredits, GError **error)
{
  g_autofree char *balance = inf_credits_format (balance_ucredits);

  if (balance_ucredits <= 0)
    inf_error_set (error, INF_ERROR_NO_CREDITS,
                   "not enough credits: the grid's records show a balance of %s for the submitter",
                   balance);
  else
    inf_error_set (error, INF_ERROR_REFUSED,
                   "cannot check the submitter's balance, and its %d minutes on credit are used "
                   "up; try again when more nodes are online",
                   INF_UNCHECKED_CREDIT_S / 60);
}

/**
 * inf_balance_checker_poll:
 * @price_ucredits: per second; a free lease is always accepted
 * @is_new_lease: a new lease needs a positive balance, and a running one may use all of it
 * @error: set for %INF_BALANCE_REFUSED: #INF_ERROR_NO_CREDITS, #INF_ERROR_REFUSED if the balance is
 *   unknown, or a database error
 *
 * Returns: the verdict. If it is polled for, it is pending for at most seven seconds.
 */
InfBalanceVerdict
inf_balance_checker_poll (InfBalanceChecker *self, const InfPeerId *payer, guint64 price_ucredits,
                          gboolean is_new_lease, GError **error)
{
  InfPairSums own;

  if (price_ucredits == 0)
    return INF_BALANCE_ACCEPTED;
  if (!self->reader)
    {
      inf_error_set (error, INF_ERROR_REFUSED, "the host is disconnecting from the grid");
      return INF_BALANCE_REFUSED;
    }
  Account *account = get_account (self, payer);
  if (!is_within (account->started_us, is_new_lease ? NEW_LEASE_INTERVAL_US : RUNNING_INTERVAL_US))
    start_lookup (account);
  gboolean has_answer = is_within (account->answered_us, ANSWER_LIFETIME_US);
  if (is_new_lease && !has_answer && account->is_pending
      && is_within (account->started_us, LOOKUP_WAIT_US))
    return INF_BALANCE_PENDING;
  if (!sum_own_record (account, &own, error))
    return INF_BALANCE_REFUSED;

  gint64 balance
      = account->has_check ? compute_balance (account, &account->check, &own) : G_MAXINT64;
  gint64 credit
      = inf_balance_add ((gint64)inf_price_cost (price_ucredits, INF_UNCHECKED_CREDIT_S * 1000),
                         (gint64)account->check.served_ucredits - (gint64)count_served (&own));
  gint64 left = has_answer ? balance : MIN (balance, credit);
  if (left > 0)
    account->short_since_us = 0;
  if (left > 0 || (left == 0 && !is_new_lease))
    return INF_BALANCE_ACCEPTED;
  if (!confirm_shortage (account))
    return INF_BALANCE_PENDING;
  explain_refusal (balance, error);
  return INF_BALANCE_REFUSED;
}

/* Returns whether verdicts about @payer rest on a recent lookup. */
gboolean
inf_balance_checker_has_answer (InfBalanceChecker *self, const InfPeerId *payer)
{
  return is_within (get_account (self, payer)->answered_us, ANSWER_LIFETIME_US);
}

/* Calls @func once, when a pending verdict may have changed or the checker stops. */
void
inf_balance_checker_wait (InfBalanceChecker *self, GSourceOnceFunc func, gpointer user_data)
{
  g_array_append_val (self->waiters, ((Waiter){ func, user_data }));
  if (!self->wait_timer)
    self->wait_timer = g_timeout_add_once (WAIT_POLL_MS, wake_waiters, self);
}

/* Returns: (transfer full): a checker that borrows its arguments until it is stopped */
InfBalanceChecker *
inf_balance_checker_new (InfLedger *ledger, InfMembership *membership, InfDht *dht, InfLinks *links)
{
  InfBalanceChecker *self = g_rc_box_new (InfBalanceChecker);

  *self
      = (InfBalanceChecker){ ledger, membership, inf_account_reader_new (membership, dht, links) };
  self->accounts = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, g_free);
  self->waiters = g_array_new (FALSE, FALSE, sizeof (Waiter));
  return self;
}

InfBalanceChecker *
inf_balance_checker_ref (InfBalanceChecker *self)
{
  return g_rc_box_acquire (self);
}

static void
clear (gpointer data)
{
  InfBalanceChecker *self = data;

  g_hash_table_unref (self->accounts);
  g_array_unref (self->waiters);
}

void
inf_balance_checker_unref (InfBalanceChecker *self)
{
  g_rc_box_release_full (self, clear);
}

/* Releases the creator's reference. From then on, all paid leases are refused. */
void
inf_balance_checker_stop (InfBalanceChecker *self)
{
  g_clear_pointer (&self->reader, inf_account_reader_stop);
  wake_waiters (self);
  inf_balance_checker_unref (self);
}
