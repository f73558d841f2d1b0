#include "grid/submit/inf-meter-client.h"

#include "common/inf-error.h"
#include "grid/job/inf-job.h"
#include "grid/lease/inf-price.h"

#include <string.h>

/* Decides when and how much the submitter pays for one lease. It does no I/O. Each payment is a
 * voucher, a signed promise to pay for the running time so far. A step is the lease's payment
 * interval, and the settlement is the final payment.
 *
 *             start                      finish
 *   READY ─────────────▶ RUNNING ─────────────────────▶ FINISHED
 *     │                  │    ▲                            │
 *     │            PAY   ▼    │ acknowledged               │ valid bill: settle_bill
 *     │                IN FLIGHT                           │ otherwise: settle_without_bill
 *     └─────────────── finish (nothing was paid) ──────────▶ settlement
 *
 * A voucher covers the running time so far, rounded down to half a step, plus one step. The next
 * one is due when half a step remains. All hosts of a job are therefore paid at the same moments,
 * and their vouchers are written to disk together. Only one voucher is in flight at a time, so a
 * lost host is overpaid by at most one step beyond its last reply.
 *
 * A host's clock starts when it launches the program, and the submitter's when all hosts have. An
 * honest bill can therefore exceed the time that the submitter measures, but never its vouchers. */

typedef enum
{
  READY,
  RUNNING,
  FINISHED,
} Phase;

struct _InfMeterClient
{
  InfLease *lease;
  Phase phase;
  guint64 escrowed_ucredits;
  guint64 time_limit_ms;
  gint64 start_us;
  gint64 finish_us;

  guint64 sequence;
  guint64 covers_ms;
  gint64 sent_us;
  gboolean is_in_flight;
};

static const InfLeaseTerms *
terms_of (const InfMeterClient *meter)
{
  return inf_lease_get_terms (meter->lease);
}

static guint64
duration_ms (const InfLease *lease)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (lease);

  return (guint64)(terms->expires_unix_us - terms->signed_unix_us) / 1000;
}

/**
 * inf_meter_client_new:
 * @lease: the lease to pay for; the meter holds a reference
 * @escrowed_ucredits: the reserved credits, which the payments never exceed
 * @time_limit_us: the maximum running time, greater than 0
 *
 * Returns: (transfer full): a meter that has not started
 */
InfMeterClient *
inf_meter_client_new (InfLease *lease, guint64 escrowed_ucredits, gint64 time_limit_us)
{
  InfMeterClient *meter = g_new0 (InfMeterClient, 1);

  meter->lease = inf_lease_ref (lease);
  meter->escrowed_ucredits = escrowed_ucredits;
  meter->time_limit_ms = MIN ((guint64)MAX (time_limit_us, 0) / 1000, duration_ms (lease));
  return meter;
}

/**
 * inf_meter_client_restore:
 * @lease: a lease from before this node restarted; the meter holds a reference
 * @signed_ucredits: the highest amount that this node may have promised to the host
 *
 * Returns: (transfer full): a finished meter, which can only compute the final payment
 */
InfMeterClient *
inf_meter_client_restore (InfLease *lease, guint64 signed_ucredits)
{
  guint64 price_ucredits = inf_lease_get_terms (lease)->price_ucredits;
  InfMeterClient *meter = inf_meter_client_new (lease, signed_ucredits, G_MAXINT64);

  /* Only the promised amount was saved, not the running time it covers. Use the longest time
   * that has the same cost. */
  meter->covers_ms
      = MIN (inf_price_affordable_ms (price_ucredits, signed_ucredits), duration_ms (lease));
  meter->phase = FINISHED;
  meter->finish_us = (gint64)meter->covers_ms * 1000;
  return meter;
}

/* Raises the limits from inf_meter_client_new(), after the lease has been extended. */
void
inf_meter_client_extend (InfMeterClient *meter, guint64 escrowed_ucredits, gint64 time_limit_us)
{
  meter->escrowed_ucredits = escrowed_ucredits;
  meter->time_limit_ms = MIN ((guint64)time_limit_us / 1000, duration_ms (meter->lease));
}

void
inf_meter_client_free (InfMeterClient *meter)
{
  if (!meter)
    return;
  inf_lease_unref (meter->lease);
  g_free (meter);
}

static guint64
affordable_ms (const InfMeterClient *meter)
{
  return inf_price_affordable_ms (terms_of (meter)->price_ucredits, meter->escrowed_ucredits);
}

static gint64
elapsed_us (const InfMeterClient *meter, gint64 now_us)
{
  switch (meter->phase)
    {
    case RUNNING:
      return MAX (now_us - meter->start_us, 0);
    case FINISHED:
      return meter->finish_us - meter->start_us;
    case READY:
    default:
      return 0;
    }
}

/**
 * inf_meter_client_start:
 * @now_us: monotonic time
 * @error: #INF_ERROR_NO_CREDITS if the reserved credits do not cover the first payment
 *
 * Starts measuring the running time. The first payment (voucher) is due immediately; get it from
 * inf_meter_client_poll().
 */
gboolean
inf_meter_client_start (InfMeterClient *meter, gint64 now_us, GError **error)
{
  const InfLeaseTerms *terms = terms_of (meter);
  guint64 first_ms = MIN ((guint64)terms->step_us / 1000, meter->time_limit_ms);

  g_return_val_if_fail (meter->phase == READY, FALSE);
  if (affordable_ms (meter) < first_ms)
    {
      g_autofree char *needed
          = inf_credits_format_exact ((gint64)inf_price_cost (terms->price_ucredits, first_ms));
      g_autofree char *reserved = inf_credits_format_exact ((gint64)meter->escrowed_ucredits);
      return inf_error_set (error, INF_ERROR_NO_CREDITS,
                            "not enough credits: the first payment is %s, but only %s are reserved",
                            needed, reserved);
    }
  meter->phase = RUNNING;
  meter->start_us = now_us;
  return TRUE;
}

/* Returns the running time at which the job must stop. If credits are the limit, that is half a
 * payment interval before they run out, so that the program has ended before any unpaid time. */
static gint64
stop_at_us (const InfMeterClient *meter, InfMeterClientAction *ret_action)
{
  guint64 credits_ms = affordable_ms (meter);

  if (credits_ms < meter->time_limit_ms)
    {
      *ret_action = INF_METER_CLIENT_STOP_CREDITS;
      return MAX ((gint64)credits_ms * 1000 - terms_of (meter)->step_us / 2, 0);
    }
  *ret_action = INF_METER_CLIENT_STOP_TIME_LIMIT;
  return (gint64)meter->time_limit_ms * 1000;
}

/* Returns when the host will have stopped the job for lack of payment, if no reply arrives. */
static gint64
unserved_at_us (const InfMeterClient *meter)
{
  return meter->sent_us + terms_of (meter)->step_us + terms_of (meter)->grace_us;
}

static guint64
cover_limit_ms (const InfMeterClient *meter)
{
  return MIN (affordable_ms (meter), meter->time_limit_ms);
}

/* Returns the running time at which the next payment is due, or G_MAXINT64 if there are no more
 * payments. */
static gint64
pay_at_us (const InfMeterClient *meter)
{
  if (meter->covers_ms >= cover_limit_ms (meter) && meter->sequence > 0)
    return G_MAXINT64;
  return MAX ((gint64)meter->covers_ms * 1000 - terms_of (meter)->step_us / 2, 0);
}

static void
make_voucher (InfMeterClient *meter, gint64 now_us, InfVoucher *ret_voucher)
{
  const InfLeaseTerms *terms = terms_of (meter);
  gint64 half_step_us = MAX (terms->step_us / 2, 1);
  gint64 ahead_us = elapsed_us (meter, now_us) / half_step_us * half_step_us + terms->step_us;
  guint64 covers_ms = MIN (inf_price_served_ms (ahead_us), cover_limit_ms (meter));

  meter->covers_ms = MAX (meter->covers_ms, covers_ms);
  meter->sequence++;
  meter->sent_us = now_us;
  meter->is_in_flight = TRUE;

  memcpy (ret_voucher->lease_id, terms->lease_id, sizeof ret_voucher->lease_id);
  ret_voucher->sequence = meter->sequence;
  ret_voucher->covers_ms = meter->covers_ms;
  ret_voucher->cumulative_ucredits = inf_price_cost (terms->price_ucredits, meter->covers_ms);
}

/* Moves the start time forward, so that time that was not paid for (a network outage) does not
 * count as running time. The host does the same. */
static void
skip_outage (InfMeterClient *meter, gint64 now_us)
{
  if (meter->sequence > 0)
    meter->start_us = MAX (meter->start_us, now_us - (gint64)meter->covers_ms * 1000);
}

/**
 * inf_meter_client_poll:
 * @now_us: monotonic time
 * @ret_voucher: (out): the payment (voucher) to sign and send; set only for %INF_METER_CLIENT_PAY
 *
 * Determines whether to wait, pay or stop the job. Record a voucher with inf_ledger_note_signed()
 * before sending it: after a crash, the ledger must know about every voucher that a host may hold.
 *
 * Returns: the action; a stop action is returned again on each call until inf_meter_client_finish()
 */
InfMeterClientAction
inf_meter_client_poll (InfMeterClient *meter, gint64 now_us, InfVoucher *ret_voucher)
{
  InfMeterClientAction stop;

  if (meter->phase != RUNNING)
    return INF_METER_CLIENT_WAIT;
  skip_outage (meter, now_us);
  if (elapsed_us (meter, now_us) >= stop_at_us (meter, &stop) && meter->sequence > 0)
    return stop;
  if (meter->is_in_flight)
    return now_us >= unserved_at_us (meter) ? INF_METER_CLIENT_STOP_UNSERVED
                                            : INF_METER_CLIENT_WAIT;
  if (elapsed_us (meter, now_us) < pay_at_us (meter))
    return INF_METER_CLIENT_WAIT;
  make_voucher (meter, now_us, ret_voucher);
  return INF_METER_CLIENT_PAY;
}

/**
 * inf_meter_client_get_deadline_us:
 *
 * Returns: the monotonic time at which to call inf_meter_client_poll() next, or %G_MAXINT64 if
 *   nothing is due
 */
gint64
inf_meter_client_get_deadline_us (const InfMeterClient *meter)
{
  InfMeterClientAction stop;

  if (meter->phase != RUNNING)
    return G_MAXINT64;
  if (meter->sequence == 0)
    return meter->start_us;
  gint64 stop_us = meter->start_us + stop_at_us (meter, &stop);
  if (meter->is_in_flight)
    return MIN (stop_us, unserved_at_us (meter));
  gint64 pay_us = pay_at_us (meter);
  return pay_us == G_MAXINT64 ? stop_us : MIN (stop_us, meter->start_us + pay_us);
}

/**
 * inf_meter_client_get_credits_low_us:
 *
 * Returns: the monotonic time from which the reserved credits only cover the program's grace
 *   period, or %G_MAXINT64 if they last until the time limit
 */
gint64
inf_meter_client_get_credits_low_us (const InfMeterClient *meter)
{
  InfMeterClientAction stop;
  gint64 stop_us = stop_at_us (meter, &stop);

  if (meter->phase != RUNNING || stop != INF_METER_CLIENT_STOP_CREDITS)
    return G_MAXINT64;
  return meter->start_us + stop_us - inf_job_grace_us (stop_us);
}

/**
 * inf_meter_client_acknowledged:
 * @cumulative_ucredits: the highest total payment that the host has acknowledged
 * @now_us: monotonic time
 *
 * Records the host's acknowledgement of a payment, which allows the next payment to be sent.
 */
void
inf_meter_client_acknowledged (InfMeterClient *meter, guint64 cumulative_ucredits, gint64 now_us)
{
  if (cumulative_ucredits >= inf_meter_client_get_signed_ucredits (meter))
    meter->is_in_flight = FALSE;
}

/**
 * inf_meter_client_finish:
 * @now_us: the monotonic time at which the program ended or was told to stop
 *
 * Stops measuring the running time, in any state. No more periodic payments are due afterwards.
 */
void
inf_meter_client_finish (InfMeterClient *meter, gint64 now_us)
{
  if (meter->phase == RUNNING)
    meter->finish_us = MAX (now_us, meter->start_us);
  meter->phase = FINISHED;
}

static void
settle (const InfMeterClient *meter, guint64 served_ms, InfSettlement *ret_settlement)
{
  const InfLeaseTerms *terms = terms_of (meter);

  memcpy (ret_settlement->lease_id, terms->lease_id, sizeof ret_settlement->lease_id);
  ret_settlement->served_ms = served_ms;
  ret_settlement->amount_ucredits = inf_price_cost (terms->price_ucredits, served_ms);
}

/**
 * inf_meter_client_settle_bill:
 * @meter: a finished meter
 * @bill: the host's bill, verified by inf_bill_verify()
 * @ret_settlement: (out): the final payment for the billed time; unchanged on failure
 * @error: #INF_ERROR_INVALID if the bill is not acceptable
 *
 * Accepts a bill that does not exceed the amount promised so far, and exceeds the locally measured
 * time by at most one payment interval. If this fails, use inf_meter_client_settle_without_bill().
 */
gboolean
inf_meter_client_settle_bill (InfMeterClient *meter, const InfBill *bill,
                              InfSettlement *ret_settlement, GError **error)
{
  const InfLeaseTerms *terms = terms_of (meter);
  guint64 own_ms = inf_price_served_ms (elapsed_us (meter, meter->finish_us));

  g_return_val_if_fail (meter->phase == FINISHED, FALSE);
  if (memcmp (bill->lease_id, terms->lease_id, sizeof bill->lease_id) != 0)
    return inf_error_set (error, INF_ERROR_INVALID, "the bill is for a different lease");
  if (bill->served_ms > meter->covers_ms
      || bill->served_ms > own_ms + (guint64)terms->step_us / 1000)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the bill is for %" G_GUINT64_FORMAT
                          " ms, but this node measured %" G_GUINT64_FORMAT
                          " ms and its vouchers cover %" G_GUINT64_FORMAT " ms",
                          bill->served_ms, own_ms, meter->covers_ms);
  settle (meter, bill->served_ms, ret_settlement);
  return TRUE;
}

/**
 * inf_meter_client_settle_without_bill:
 * @meter: a finished meter
 * @ret_settlement: (out): the final payment to record, sign and deliver later
 *
 * Determines the final payment when there is no acceptable bill. The amount is that of the last
 * signed promise to pay (voucher), because the host may hold that voucher and is entitled to it. A
 * smaller amount could leave the host with credits that were never paid.
 */
void
inf_meter_client_settle_without_bill (InfMeterClient *meter, InfSettlement *ret_settlement)
{
  settle (meter, meter->covers_ms, ret_settlement);
}

/**
 * inf_meter_client_get_spent_ucredits:
 * @now_us: monotonic time
 *
 * Returns: the cost of the locally measured running time so far, for display
 */
guint64
inf_meter_client_get_spent_ucredits (const InfMeterClient *meter, gint64 now_us)
{
  guint64 served_ms = inf_price_served_ms (elapsed_us (meter, now_us));

  return inf_price_cost (terms_of (meter)->price_ucredits, MIN (served_ms, meter->covers_ms));
}

/**
 * inf_meter_client_get_signed_ucredits:
 *
 * Returns: the total amount promised to the host so far, which is the most that the host can claim
 */
guint64
inf_meter_client_get_signed_ucredits (const InfMeterClient *meter)
{
  return inf_price_cost (terms_of (meter)->price_ucredits, meter->covers_ms);
}
