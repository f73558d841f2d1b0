#include "grid/submit/lease/inf-lease-client-private.h"

#include "common/inf-db.h"
#include "grid/credits/inf-ledger-core-time.h"
#include "grid/lease/inf-price.h"

#include <string.h>

/* Keeps a lease paid for one advance ahead. If the advance exceeds the funded time, that takes one
 * voucher, and one more for each extension. The host measures the running time. */

#define RETRY_US G_TIME_SPAN_SECOND
/* How often a running lease is added to the used core time. Its bill adds the rest. */
#define COUNT_INTERVAL_MS 60000

static gboolean
is_paying (InfLeaseClient *self)
{
  return self->payments.schedule.funded_ms > 0 && !self->payments.is_stopped;
}

static gboolean
is_suspended (InfLeaseClient *self)
{
  return self->payments.suspension.reason != INF_SUSPENSION_NONE;
}

/* Includes the cost so far in the balance. */
static void
accrue (InfLeaseClient *self)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  gboolean is_running
      = is_paying (self) && !is_suspended (self) && inf_lease_client_get_outage_us (self) == 0;
  InfLedgerAccrual accrual = {
    .amount_ucredits = self->payments.shown_ucredits,
    .rate_ucredits = is_running ? terms->price_ucredits : 0,
    .limit_ucredits = self->signed_ucredits,
  };

  memcpy (accrual.lease_id, terms->lease_id, sizeof accrual.lease_id);
  if (terms->price_ucredits > 0 && !self->is_foreign)
    inf_ledger_accrue (self->context->ledger, &accrual);
}

/* Deducts @spent_ucredits from the balance until the lease, which must be open, is settled. */
void
inf_lease_client_show_spent (InfLeaseClient *client, guint64 spent_ucredits)
{
  client->payments.shown_ucredits = spent_ucredits;
  if (client->lease)
    accrue (client);
}

static void pay_if_due (gpointer client);

static void
pay_later (InfLeaseClient *self, gint64 delay_us)
{
  self->payments.timer
      = g_timeout_add_once ((guint)MIN (delay_us / 1000 + 1, G_MAXINT32), pay_if_due, self);
}

static void
on_paid (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfLeaseClient) self = user_data;
  InfLeasePayments *payments = &self->payments;

  payments->is_sending = FALSE;
  payments->schedule.is_unacknowledged = !inf_rpc_call_finish (result, NULL, NULL);
  /* The follower finds out whether the host has ended the lease or is lost. */
  if (payments->schedule.is_unacknowledged)
    {
      pay_later (self, RETRY_US);
      return;
    }
  payments->acknowledged_us = g_get_monotonic_time ();
  pay_if_due (self);
}

/* The voucher is recorded in the ledger first, so that a crash cannot lose it. A full disk is
 * treated like a network outage. */
static void
send_voucher (InfLeaseClient *self)
{
  InfLeasePayments *payments = &self->payments;
  const InfVoucher voucher = inf_voucher_make (self->lease, payments->schedule.covers_ms);
  g_autoptr (GError) error = NULL;

  if (!inf_ledger_note_signed (self->context->ledger, voucher.lease_id, voucher.cumulative_ucredits,
                               &error))
    {
      if (inf_db_is_disk_full ())
        pay_later (self, RETRY_US);
      else
        g_signal_emit_by_name (self, "payment-failed", error->message);
      return;
    }
  g_autoptr (GBytes) bytes = inf_voucher_sign (&voucher, self->context->keypair);
  InfLeasePayload request = { .payload = bytes, .funded_ms = payments->schedule.funded_ms };
  memcpy (request.lease_id, voucher.lease_id, sizeof request.lease_id);
  payments->is_sending = TRUE;
  payments->sent_funded_ms = request.funded_ms;
  self->signed_ucredits = MAX (self->signed_ucredits, voucher.cumulative_ucredits);
  inf_rpc_call_async (self->context->links, &self->host_id, &inf_method_lease_pay, &request, NULL,
                      on_paid, g_object_ref (self));
  if (payments->reported_us > 0)
    accrue (self);
}

static void
pay_if_due (gpointer client)
{
  InfLeaseClient *self = client;
  InfVoucherSchedule *schedule = &self->payments.schedule;
  gint64 now_us = g_get_monotonic_time ();

  g_clear_handle_id (&self->payments.timer, g_source_remove);
  if (!is_paying (self) || self->payments.is_sending)
    return;
  /* A prepaid job must get its extension now, because this node may be off when it resumes. */
  gboolean waits_for_resume = is_suspended (self) && schedule->advance_us <= INF_LEASE_ADVANCE_US;
  if (!waits_for_resume)
    inf_voucher_schedule_renew (schedule, now_us);
  if (self->is_foreign || self->is_kept)
    schedule->is_unacknowledged = FALSE;
  else if (schedule->is_unacknowledged || self->payments.sent_funded_ms < schedule->funded_ms)
    send_voucher (self);
  else if (!waits_for_resume)
    pay_later (self, inf_voucher_schedule_get_due_us (schedule) - now_us);
}

/**
 * inf_lease_client_start_paying:
 * @client: holds a lease whose program was launched
 * @funded_us: the most running time to pay for, which the reserved credits must cover
 * @now_us: the monotonic time, which should be the same for all hosts of a job
 */
void
inf_lease_client_start_paying (InfLeaseClient *client, gint64 funded_us, gint64 now_us)
{
  client->payments.schedule = (InfVoucherSchedule){ inf_lease_get_terms (client->lease)->advance_us,
                                                    inf_price_served_ms (funded_us), now_us };
  client->payments.acknowledged_us = now_us;
  client->payments.reported_us = client->is_restored ? 0 : now_us;
  pay_if_due (client);
}

/* Raises the funded time, if payments have started. */
void
inf_lease_client_extend_payment (InfLeaseClient *client, gint64 funded_us)
{
  if (!is_paying (client))
    return;
  client->payments.schedule.funded_ms = inf_price_served_ms (funded_us);
  pay_if_due (client);
}

void
inf_lease_client_stop_paying (InfLeaseClient *client)
{
  gboolean was_paying = is_paying (client);

  client->payments.is_stopped = TRUE;
  if (was_paying)
    accrue (client);
}

/* Delays the vouchers by the suspended time. A host that overstates it is only paid later. */
static void
note_suspension (InfLeaseClient *self, const InfLeaseFollowed *reply)
{
  InfLeasePayments *payments = &self->payments;
  gint64 suspended_us = (gint64)reply->suspended_ms * 1000;
  gint64 added_us = MAX (suspended_us - payments->suspended_us, 0);
  gboolean was_suspended = is_suspended (self);

  payments->schedule.start_us
      += CLAMP (payments->reported_us - payments->schedule.start_us, 0, added_us);
  payments->suspended_us += added_us;
  payments->suspension = reply->suspension;
  payments->has_new_report = TRUE;
  if (was_suspended == is_suspended (self) || !is_paying (self))
    return;
  accrue (self);
  pay_if_due (self);
}

/* Returns: whether the host has reported since the last call, so that @ret_report is set */
gboolean
inf_lease_client_take_suspension (InfLeaseClient *client, InfSuspensionStatus *ret_report)
{
  InfLeasePayments *payments = &client->payments;

  if (!payments->has_new_report)
    return FALSE;
  payments->has_new_report = FALSE;
  *ret_report = (InfSuspensionStatus){ payments->suspension, payments->suspended_us,
                                       (gint64)payments->served_ms * 1000 };
  return TRUE;
}

/* Records a host's reply to `lease.follow`. */
void
inf_lease_client_note_followed (InfLeaseClient *client, const InfLeaseFollowed *reply)
{
  InfLeasePayments *payments = &client->payments;

  guint64 served_ms = MIN (reply->served_ms, payments->schedule.covers_ms);
  if (served_ms / COUNT_INTERVAL_MS > payments->served_ms / COUNT_INTERVAL_MS
      && !inf_job_context_is_guest (client->context))
    inf_ledger_count_used_time (client->context->ledger, inf_lease_get_terms (client->lease),
                                served_ms, g_get_real_time ());
  payments->reported_us = g_get_monotonic_time ();
  payments->served_ms = served_ms;
  payments->seen_unix_us = g_get_real_time ();
  payments->has_ended = reply->is_stopped && !reply->has_more;
  client->has_caught_up = !reply->has_more;
  client->is_contended = reply->is_contended;
  inf_network_use_merge (&client->network, reply->network);
  if (reply->is_stopped)
    inf_lease_client_stop_paying (client);
  note_suspension (client, reply);
}

/* Returns whether a voucher is due, and the host has accepted none for its whole grace period. */
gboolean
inf_lease_client_is_unpaid (InfLeaseClient *client)
{
  return client->payments.schedule.is_unacknowledged
         && g_get_monotonic_time () - client->payments.acknowledged_us
                >= inf_lease_get_terms (client->lease)->grace_us;
}

/* Returns when the host last reported on the program, or 0 if not since this node started. */
gint64
inf_lease_client_get_seen_unix_us (InfLeaseClient *client)
{
  return client->payments.seen_unix_us;
}

/* Returns how long a reply from the host of a launched program has been overdue, or 0. */
gint64
inf_lease_client_get_outage_us (InfLeaseClient *client)
{
  gint64 replied_us = MAX (client->payments.reported_us, client->payments.acknowledged_us);
  gint64 due_us = replied_us + 3 * INF_LEASE_FOLLOW_WAIT_MS * G_TIME_SPAN_MILLISECOND / 2;

  return replied_us > 0 && !client->payments.has_ended ? MAX (g_get_monotonic_time () - due_us, 0)
                                                       : 0;
}

/* Returns: the running time that the host last reported, plus the time since then until the next
 *   report is due */
gint64
inf_lease_client_get_served_us (InfLeaseClient *client)
{
  gint64 served_us = (gint64)client->payments.served_ms * 1000;

  if (served_us == 0 || !is_paying (client) || is_suspended (client))
    return served_us;
  return served_us
         + MIN (g_get_monotonic_time () - client->payments.reported_us,
                INF_LEASE_FOLLOW_WAIT_MS * G_TIME_SPAN_MILLISECOND);
}

/* Returns the cost of the reported running time. */
guint64
inf_lease_client_get_spent_ucredits (InfLeaseClient *client)
{
  return client->lease ? inf_price_cost (inf_lease_get_terms (client->lease)->price_ucredits,
                                         client->payments.served_ms)
                       : 0;
}

/* Returns whether the host may hold a voucher for much more than the time that it has served. */
gboolean
inf_lease_client_is_prepaid (InfLeaseClient *client)
{
  return client->signed_ucredits > 0
         && inf_lease_get_terms (client->lease)->advance_us > INF_LEASE_ADVANCE_US;
}

/* See #InfLeaseFollowed. */
gboolean
inf_lease_client_is_contended (InfLeaseClient *client)
{
  return client->is_contended;
}

/* Returns whether the last reply to `lease.follow` reached the end of the output. */
gboolean
inf_lease_client_has_caught_up (InfLeaseClient *client)
{
  return client->has_caught_up;
}
