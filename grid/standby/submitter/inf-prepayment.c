#include "grid/standby/submitter/inf-prepayment.h"

#include "common/inf-base32.h"
#include "grid/credits/inf-standby-lease.h"
#include "grid/lease/inf-lease-control.h"

#include <string.h>

/* A voucher cannot be lowered. When it has become much too large, a new lease replaces it, so that
 * the credits are free for the jobs that this node starts itself. */

#define MAX_OPEN_LEASES 2 /* with one standby */
#define MIN_CLOSE_DELAY_US (500 * G_TIME_SPAN_MILLISECOND)
#define MAX_CLOSE_DELAY_US (30 * G_TIME_SPAN_SECOND)

G_DEFINE_FINAL_TYPE (InfPrepayment, inf_prepayment, G_TYPE_OBJECT)

static void
inf_prepayment_finalize (GObject *object)
{
  InfPrepayment *self = INF_PREPAYMENT (object);

  g_clear_pointer (&self->lease, inf_lease_unref);
  g_hash_table_unref (self->expected);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_prepayment_parent_class)->finalize (object);
}

static void
inf_prepayment_class_init (InfPrepaymentClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_prepayment_finalize;
  g_signal_new ("lease-changed", INF_TYPE_PREPAYMENT, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_BOOLEAN, 1, G_TYPE_BOOLEAN);
  g_signal_new ("overbilled", INF_TYPE_PREPAYMENT, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_POINTER);
}

static void
inf_prepayment_init (InfPrepayment *self)
{
  self->believes_next = true;
  self->expected = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
}

static bool
is_current (InfPrepayment *self, const InfLedgerEscrow *held)
{
  return self->lease
         && memcmp (held->lease_id, inf_lease_get_terms (self->lease)->lease_id,
                    sizeof held->lease_id)
                == 0;
}

/* Returns: (transfer full) (element-type InfLedgerEscrow): the unsettled standby leases */
static GPtrArray *
list_escrows (InfPrepayment *self)
{
  GPtrArray *escrows = inf_ledger_list_escrows (self->context->ledger, NULL) ?: g_ptr_array_new ();

  for (guint i = escrows->len; i-- > 0;)
    {
      const InfLedgerEscrow *held = escrows->pdata[i];

      /* Only a standby lease has the id of its job. */
      if (memcmp (held->lease_id, held->job_id, sizeof held->lease_id) != 0)
        g_ptr_array_remove_index_fast (escrows, i);
    }
  return escrows;
}

/* @lease: (nullable): the saved current lease */
InfPrepayment *
inf_prepayment_new (InfJobContext *context, GBytes *lease)
{
  InfPrepayment *self = g_object_new (INF_TYPE_PREPAYMENT, NULL);

  self->context = inf_job_context_ref (context);
  self->lease = lease ? inf_lease_from_bytes (lease, NULL) : NULL;
  g_autoptr (GPtrArray) escrows = list_escrows (self);
  for (guint i = 0; i < escrows->len; i++)
    {
      const InfLedgerEscrow *held = escrows->pdata[i];

      if (is_current (self, held))
        self->signed_ucredits = held->signed_ucredits;
      else
        self->has_former_leases = true;
    }
  return self;
}

/* A standby can spend only while this node is away. Otherwise it could claim to have spent its
 * voucher, and get another one again and again. */
void
inf_prepayment_note_absence (InfPrepayment *self)
{
  self->believes_next = true;
}

void
inf_prepayment_note_status (InfPrepayment *self, const InfStandbyStatus *status)
{
  guint64 limit_ucredits = self->believes_next ? self->signed_ucredits : self->used_ucredits;

  if (!self->lease)
    return;
  self->believes_next = false;
  self->reported_ucredits = status->spent_ucredits + status->reserved_ucredits;
  self->used_ucredits = MIN (self->reported_ucredits, limit_ucredits);
  self->reserved_ucredits = MIN (status->reserved_ucredits, self->used_ucredits);
}

static guint64
get_unused_ucredits (InfPrepayment *self)
{
  return self->signed_ucredits - self->used_ucredits;
}

/* Returns what the standby should be able to spend from now on. */
static guint64
get_wanted_ucredits (InfPrepayment *self, guint64 cost_ucredits)
{
  guint64 balance_ucredits
      = inf_ledger_get_balance (self->context->ledger) + get_unused_ucredits (self);

  return MIN (cost_ucredits, balance_ucredits / 2);
}

/* Returns whether the next payment replaces the lease, so that it lasts for almost a week again. */
bool
inf_prepayment_is_old (InfPrepayment *self)
{
  return !self->lease
         || g_get_real_time () - inf_lease_get_terms (self->lease)->signed_unix_us
                > G_TIME_SPAN_DAY;
}

static bool
needs_new_lease (InfPrepayment *self, guint64 cost_ucredits)
{
  if (self->lease && inf_ledger_get_balance (self->context->ledger) < self->reserved_ucredits)
    return false;
  return inf_prepayment_is_old (self)
         || get_unused_ucredits (self) / 4 > get_wanted_ucredits (self, cost_ucredits);
}

/* @cost_ucredits: what the jobs may still cost */
bool
inf_prepayment_is_due (InfPrepayment *self, guint64 cost_ucredits)
{
  if (!self->is_acknowledged || needs_new_lease (self, cost_ucredits))
    return true;
  guint64 wanted_ucredits = get_wanted_ucredits (self, cost_ucredits);
  /* The balance changes with each run. */
  if (wanted_ucredits < cost_ucredits)
    wanted_ucredits -= wanted_ucredits / 8;
  return wanted_ucredits > get_unused_ucredits (self);
}

typedef struct
{
  InfPeerId standby;
  guint64 cost_ucredits;
} Payment;

static void
on_paid (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfPrepayment *self = g_task_get_source_object (task);
  InfStandbyStatus *status = NULL;
  GError *error = NULL;

  if (inf_rpc_call_finish (result, &status, &error))
    {
      self->is_acknowledged = true;
      g_task_return_pointer (task, status, inf_record_unref);
      return;
    }
  /* The standby has withdrawn or ended the lease. */
  bool may_repeat = inf_error_is_unreachable (error) || inf_error_is_cancelled (error)
                    || error->code == INF_ERROR_TIMED_OUT || error->code == INF_ERROR_BUSY;
  if (!may_repeat)
    inf_prepayment_give_up (self, self->believes_next ? INF_BILL_UNKNOWN : INF_BILL_BELIEVED);
  g_task_return_error (task, error);
}

/* @task: (transfer full) */
static void
send_voucher (InfPrepayment *self, GTask *task, guint64 wanted_ucredits)
{
  const InfJobContext *context = self->context;
  const Payment *payment = g_task_get_task_data (task);
  guint64 total_ucredits = MAX (self->used_ucredits + wanted_ucredits, self->signed_ucredits);
  GError *error = NULL;
  g_autoptr (GBytes) voucher = inf_standby_lease_prepay (context->ledger, self->lease,
                                                         context->keypair, total_ucredits, &error);

  if (!voucher)
    {
      inf_prepayment_give_up (self, self->believes_next ? INF_BILL_UNKNOWN : INF_BILL_BELIEVED);
      g_task_return_error (task, error);
      g_object_unref (task);
      return;
    }
  self->signed_ucredits = total_ucredits;
  self->is_acknowledged = false;
  inf_rpc_call_async (context->links, &payment->standby, &inf_method_standby_pay,
                      &(InfLeaseData){ voucher }, g_task_get_cancellable (task), on_paid, task);
}

static InfLease *
read_lease (InfPrepayment *self, GAsyncResult *result, const InfPeerId *standby, GError **error)
{
  g_autoptr (InfLeaseData) reply = NULL;

  if (!inf_rpc_call_finish (result, &reply, error))
    return NULL;
  g_autoptr (InfLease) lease = inf_lease_from_bytes (reply->data, error);
  if (!lease
      || !inf_standby_lease_verify (lease, &self->context->grid_id, standby,
                                    inf_keypair_get_public_key (self->context->keypair),
                                    INF_STANDBY_DURATION_US, error))
    return NULL;
  /* It would be replaced at once, again and again. */
  if (inf_lease_get_terms (lease)->signed_unix_us < g_get_real_time () - G_TIME_SPAN_HOUR)
    {
      inf_error_set (error, INF_ERROR_INVALID, "the standby's clock is wrong");
      return NULL;
    }
  return g_steal_pointer (&lease);
}

static void
on_leased (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfPrepayment *self = g_task_get_source_object (task);
  const Payment *payment = g_task_get_task_data (task);
  GError *error = NULL;
  InfLease *lease = read_lease (self, result, &payment->standby, &error);
  gboolean is_saved = FALSE;

  if (!lease)
    {
      g_task_return_error (task, error);
      return;
    }
  /* The old voucher stays reserved until its bill arrives. The new one is raised after that. */
  guint64 reserved_ucredits = self->reserved_ucredits;
  guint64 free_ucredits = inf_ledger_get_balance (self->context->ledger);
  guint64 wanted_ucredits = MIN (get_wanted_ucredits (self, payment->cost_ucredits),
                                 (free_ucredits - MIN (reserved_ucredits, free_ucredits)) / 2);
  gboolean is_first = self->lease == NULL;
  inf_prepayment_give_up (self, INF_BILL_REPORTED);
  self->lease = lease;
  self->believes_next = false;
  self->used_ucredits = self->reserved_ucredits = reserved_ucredits;
  self->signed_ucredits = reserved_ucredits;
  g_signal_emit_by_name (self, "lease-changed", is_first, &is_saved);
  if (is_saved)
    send_voucher (self, g_steal_pointer (&task), wanted_ucredits);
  else
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_FAILED, "cannot save the standby lease");
}

/* A standby that never sends its bills must not collect one voucher after another. */
static bool
has_unbilled_leases (InfPrepayment *self, const InfPeerId *standby)
{
  g_autoptr (GPtrArray) escrows = list_escrows (self);
  guint n_leases = 0;

  for (guint i = 0; i < escrows->len; i++)
    n_leases += inf_peer_id_equal (&((InfLedgerEscrow *)escrows->pdata[i])->host, standby);
  return n_leases >= MAX_OPEN_LEASES;
}

/* Gets a lease from @standby if that is necessary, and sends a voucher. */
void
inf_prepayment_pay_async (InfPrepayment *self, const InfPeerId *standby, guint64 cost_ucredits,
                          GCancellable *cancellable, GAsyncReadyCallback callback,
                          gpointer user_data)
{
  GTask *task = g_task_new (self, cancellable, callback, user_data);
  const Payment payment = { *standby, cost_ucredits };

  g_task_set_task_data (task, g_memdup2 (&payment, sizeof payment), g_free);
  if (needs_new_lease (self, cost_ucredits) && has_unbilled_leases (self, standby))
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_BUSY, "it has not sent its last bills");
      g_object_unref (task);
    }
  else if (needs_new_lease (self, cost_ucredits))
    inf_rpc_call_async (self->context->links, standby, &inf_method_standby_lease, NULL, cancellable,
                        on_leased, task);
  else
    send_voucher (self, task, get_wanted_ucredits (self, cost_ucredits));
}

InfStandbyStatus *
inf_prepayment_pay_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}

/* Makes the current lease a former one. */
void
inf_prepayment_give_up (InfPrepayment *self, InfExpectedBill expected)
{
  guint64 most_ucredits
      = expected == INF_BILL_REPORTED ? self->reported_ucredits : self->used_ucredits;

  if (self->lease && expected != INF_BILL_UNKNOWN)
    {
      char *id = inf_base32_encode (inf_lease_get_terms (self->lease)->lease_id,
                                    INF_LEASE_ID_SIZE_BYTES);

      g_hash_table_insert (self->expected, id, g_memdup2 (&most_ucredits, sizeof most_ucredits));
    }
  self->has_former_leases |= self->lease != NULL;
  g_clear_pointer (&self->lease, inf_lease_unref);
  self->signed_ucredits = self->used_ucredits = self->reserved_ucredits = 0;
  self->is_acknowledged = false;
  self->n_failures = 0;
  self->next_close_us = 0;
}

typedef struct
{
  InfPrepayment *prepayment;
  InfLeaseRef lease;
  InfPeerId standby;
  guint64 signed_ucredits;
} Closing;

static void
on_closed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Closing *closing = user_data;
  g_autoptr (InfPrepayment) self = closing->prepayment;
  InfLedger *ledger = self->context->ledger;
  g_autoptr (InfStandbyBill) bill = NULL;

  self->n_closing--;
  if (!inf_rpc_call_finish (result, &bill, NULL))
    {
      self->n_failures = MIN (self->n_failures + 1, 8);
      self->next_close_us = g_get_monotonic_time ()
                            + MIN (MIN_CLOSE_DELAY_US << self->n_failures, MAX_CLOSE_DELAY_US);
      return;
    }
  g_autofree char *id = inf_base32_encode (closing->lease.lease_id, INF_LEASE_ID_SIZE_BYTES);
  const guint64 *expected_ucredits = g_hash_table_lookup (self->expected, id);
  if (expected_ucredits && bill->amount_ucredits > *expected_ucredits)
    g_signal_emit_by_name (self, "overbilled", &closing->standby);
  g_hash_table_remove (self->expected, id);
  /* If the standby claims more later, its published record corrects the ledger. */
  if (inf_ledger_settle_paid (ledger, closing->lease.lease_id,
                              MIN (bill->amount_ucredits, closing->signed_ucredits),
                              g_get_real_time (), NULL))
    inf_ledger_settlement_confirmed (ledger, closing->lease.lease_id, NULL);
}

static void
close_lease (InfPrepayment *self, const InfLedgerEscrow *held)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, &held->host);

  if (!info || info->state != INF_PEER_ALIVE)
    return;
  Closing *closing = g_new (Closing, 1);
  *closing = (Closing){ g_object_ref (self), .standby = held->host,
                        .signed_ucredits = held->signed_ucredits };
  memcpy (closing->lease.lease_id, held->lease_id, sizeof held->lease_id);
  self->n_closing++;
  inf_rpc_call_async (self->context->links, &held->host, &inf_method_standby_close, &closing->lease,
                      NULL, on_closed, closing);
}

/**
 * inf_prepayment_close_former:
 *
 * Asks for the bills of the former leases. A standby that has no newer lease then deletes its copy,
 * so this waits until the current one is acknowledged.
 *
 * Returns: whether there are any, so that this must be called again
 */
bool
inf_prepayment_close_former (InfPrepayment *self)
{
  gint64 now_us = g_get_monotonic_time ();

  if (!self->has_former_leases || self->n_closing > 0 || now_us < self->next_close_us
      || (self->lease && !self->is_acknowledged))
    return self->has_former_leases;
  g_autoptr (GPtrArray) escrows = list_escrows (self);
  self->has_former_leases = false;
  for (guint i = 0; i < escrows->len; i++)
    if (!is_current (self, escrows->pdata[i]))
      {
        self->has_former_leases = true;
        close_lease (self, escrows->pdata[i]);
      }
  self->next_close_us
      = now_us + (self->n_closing > 0 ? MIN_CLOSE_DELAY_US : 5 * G_TIME_SPAN_SECOND);
  return self->has_former_leases;
}
