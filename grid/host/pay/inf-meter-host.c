#include "grid/host/pay/inf-meter-host.h"

#include "common/inf-error.h"
#include "grid/lease/inf-price.h"

#include <string.h>

/* How a host is paid for one lease.
 *
 *            launched                first voucher
 *   LEASED ────────────▶ LAUNCHED ──────────────────▶ RUNNING ⟲ voucher: paid for longer
 *      │                     │                           │
 *      │ not within the time │ none within 10 s:         │ paid time and grace over:
 *      │ that its files take:│ STOP_UNPAID               │ STOP_UNPAID
 *      │ STOP_UNPAID         │                           │
 *      └──── finish ─────────┴────────── finish ─────────┴──▶ FINISHED: bill, then settlement
 *
 * The clock starts with the first voucher, wherever that comes, and stops when the program ends or
 * is told to: vouchers that come after that are taken, and change no bill. Time beyond what
 * vouchers cover is never billed: that a job outlives its pay by the grace is the host's exposure.
 * When a voucher comes after all, the clock goes on from where the last one ended.
 */

/* A client could feign outages. All together they may last so many graces, and such a part of the
 * time that was paid. */
#define MAX_GRACES 2
#define UNPAID_PART 10

struct _InfMeterHost
{
  InfLease *lease;
  gboolean is_launched;
  gboolean is_started;
  gboolean is_finished;
  gboolean is_clock_stopped;
  gint64 signed_us; /* 0: nobody is waited for */
  gint64 wait_us;
  gint64 moved_us;
  gint64 stood_us; /* all outages together */
  gint64 launched_us;
  gint64 start_us;
  gint64 stopped_us;
  guint64 final_ms;

  guint64 sequence;
  guint64 covers_ms;
};

static const InfLeaseTerms *
terms_of (const InfMeterHost *meter)
{
  return inf_lease_get_terms (meter->lease);
}

/**
 * inf_meter_host_new:
 * @lease: what is served; a reference is taken
 *
 * Returns: (transfer full): a meter for a lease under which nothing runs yet
 */
InfMeterHost *
inf_meter_host_new (InfLease *lease)
{
  InfMeterHost *meter = g_new0 (InfMeterHost, 1);

  meter->lease = inf_lease_ref (lease);
  return meter;
}

/**
 * inf_meter_host_restore:
 * @lease: what was served before this node restarted; a reference is taken
 * @last: (nullable): the last voucher recorded; %NULL: none came
 * @served_ms: the running time that was recorded with it
 *
 * A restart ends what ran, and nobody knows how much longer than @served_ms that was: no more than
 * that is billed.
 *
 * Returns: (transfer full): a finished meter, for the bill and the settlement
 */
InfMeterHost *
inf_meter_host_restore (InfLease *lease, const InfVoucher *last, guint64 served_ms)
{
  InfMeterHost *meter = inf_meter_host_new (lease);

  meter->is_finished = TRUE;
  if (last)
    {
      meter->is_started = TRUE;
      meter->sequence = last->sequence;
      meter->covers_ms = last->covers_ms;
      meter->final_ms = MIN (served_ms, last->covers_ms);
    }
  return meter;
}

void
inf_meter_host_free (InfMeterHost *meter)
{
  if (!meter)
    return;
  inf_lease_unref (meter->lease);
  g_free (meter);
}

/**
 * inf_meter_host_expect:
 * @now_us: monotonic time; that of the first call counts
 * @files_bytes: how much the client brings, as far as it has said
 *
 * Slots are held for a client, and nobody pays for that: it has to be over some time.
 */
void
inf_meter_host_expect (InfMeterHost *meter, gint64 now_us, guint64 files_bytes)
{
  guint64 files_s = files_bytes / INF_UNPAID_LEAST_BYTES_PER_S;
  guint64 most_s = INF_UNPAID_LONGEST_WAIT_US / G_USEC_PER_SEC;

  if (meter->signed_us == 0)
    meter->signed_us = now_us;
  meter->moved_us = now_us;
  meter->wait_us = MIN (INF_UNPAID_WAIT_US + (gint64)MIN (files_s, most_s) * G_USEC_PER_SEC,
                        INF_UNPAID_LONGEST_WAIT_US);
}

/**
 * inf_meter_host_moved:
 * @now_us: monotonic time: the job has come closer to its start
 */
void
inf_meter_host_moved (InfMeterHost *meter, gint64 now_us)
{
  meter->moved_us = now_us;
}

/**
 * inf_meter_host_launched:
 * @now_us: monotonic time: the first process of the job has started
 *
 * A client that launches must have paid within %INF_PAY_FIRST_US.
 */
void
inf_meter_host_launched (InfMeterHost *meter, gint64 now_us)
{
  if (meter->is_launched)
    return;
  meter->is_launched = TRUE;
  meter->launched_us = now_us;
}

/**
 * inf_meter_host_pay:
 * @voucher: a voucher, verified by inf_voucher_verify()
 * @now_us: monotonic time
 * @error: #INF_ERROR_EXPIRED: the job is over; #INF_ERROR_INVALID: it takes back what was promised
 *
 * A voucher that came before, or out of order, changes nothing and is no error.
 */
gboolean
inf_meter_host_pay (InfMeterHost *meter, const InfVoucher *voucher, gint64 now_us, GError **error)
{
  if (meter->is_finished)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_EXPIRED,
                           "voucher for a job that is over on this host");
      return FALSE;
    }
  if (voucher->sequence <= meter->sequence)
    return TRUE;
  if (voucher->covers_ms < meter->covers_ms)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "voucher for %" G_GUINT64_FORMAT " ms after one for %" G_GUINT64_FORMAT " ms",
                   voucher->covers_ms, meter->covers_ms);
      return FALSE;
    }
  if (!meter->is_started)
    {
      meter->is_started = TRUE;
      meter->start_us = now_us;
    }
  gint64 ran_until_us = meter->is_clock_stopped ? meter->stopped_us : now_us;
  gint64 unpaid_us = ran_until_us - meter->start_us - (gint64)meter->covers_ms * 1000;
  if (unpaid_us > 0)
    {
      meter->start_us += unpaid_us;
      meter->stood_us += unpaid_us;
    }
  meter->sequence = voucher->sequence;
  meter->covers_ms = voucher->covers_ms;
  return TRUE;
}

/**
 * inf_meter_host_get_deadline_us:
 *
 * Returns: the monotonic time at which the job stops unless a voucher comes, or its program begins;
 *   G_MAXINT64: nothing is waited for
 */
gint64
inf_meter_host_get_deadline_us (const InfMeterHost *meter)
{
  if (meter->is_finished)
    return G_MAXINT64;
  if (meter->is_started)
    {
      gint64 paid_us = (gint64)meter->covers_ms * 1000, grace_us = terms_of (meter)->grace_us;
      gint64 left_us = MAX_GRACES * grace_us + paid_us / UNPAID_PART - meter->stood_us;

      return meter->start_us + paid_us + CLAMP (left_us, 0, grace_us);
    }
  if (meter->is_launched)
    return meter->launched_us + INF_PAY_FIRST_US;
  if (meter->signed_us == 0)
    return G_MAXINT64;
  return MIN (meter->signed_us + meter->wait_us, meter->moved_us + INF_UNPAID_IDLE_US);
}

InfMeterHostAction
inf_meter_host_poll (InfMeterHost *meter, gint64 now_us)
{
  return now_us >= inf_meter_host_get_deadline_us (meter) ? INF_METER_HOST_STOP_UNPAID
                                                          : INF_METER_HOST_WAIT;
}

/**
 * inf_meter_host_stop_clock:
 * @meter: a meter in any state
 * @now_us: monotonic time: the program has ended, or is told to
 *
 * Running time is what is paid: neither what it takes to clear a sandbox away, nor what passes
 * between the end of the program and the client's word. The first call counts.
 */
void
inf_meter_host_stop_clock (InfMeterHost *meter, gint64 now_us)
{
  if (meter->is_clock_stopped)
    return;
  meter->is_clock_stopped = TRUE;
  meter->stopped_us = now_us;
}

/**
 * inf_meter_host_finish:
 * @meter: a meter in any state
 * @now_us: monotonic time: nothing of the job is left here
 *
 * No voucher is taken any more, and the bill is made: up to now, or to when the clock was stopped.
 */
void
inf_meter_host_finish (InfMeterHost *meter, gint64 now_us)
{
  if (meter->is_finished)
    return;
  meter->final_ms = inf_meter_host_get_served_ms (meter, now_us);
  meter->is_finished = TRUE;
}

/**
 * inf_meter_host_get_bill:
 * @ret_bill: (out): what to sign and send: the same at every call
 *
 * Returns: whether the meter is finished; @ret_bill is left alone when it is not
 */
gboolean
inf_meter_host_get_bill (const InfMeterHost *meter, InfBill *ret_bill)
{
  if (!meter->is_finished)
    return FALSE;
  memcpy (ret_bill->lease_id, terms_of (meter)->lease_id, sizeof ret_bill->lease_id);
  ret_bill->served_ms = meter->final_ms;
  ret_bill->amount_ucredits = inf_price_cost (terms_of (meter)->price_ucredits, meter->final_ms);
  return TRUE;
}

/**
 * inf_meter_host_accept:
 * @meter: a finished meter
 * @settlement: the client's settlement, verified by inf_settlement_verify()
 * @error: #INF_ERROR_DENIED: it is below the bill; #INF_ERROR_INVALID: the job still runs
 *
 * More than the bill is taken: a client that could not ask for the bill settles at its last
 * voucher.
 *
 * Returns: whether to book the settlement's amount as earned
 */
gboolean
inf_meter_host_accept (const InfMeterHost *meter, const InfSettlement *settlement, GError **error)
{
  InfBill bill;

  if (!inf_meter_host_get_bill (meter, &bill))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "settlement for a job that still runs");
      return FALSE;
    }
  if (settlement->amount_ucredits < bill.amount_ucredits)
    {
      g_autofree char *offered = inf_ucredits_to_text ((gint64)settlement->amount_ucredits);
      g_autofree char *billed = inf_ucredits_to_text ((gint64)bill.amount_ucredits);
      g_set_error (error, INF_ERROR, INF_ERROR_DENIED,
                   "settlement of %s credits for a bill of %s, which signed vouchers cover",
                   offered, billed);
      return FALSE;
    }
  return TRUE;
}

gboolean
inf_meter_host_is_started (const InfMeterHost *meter)
{
  return meter->is_started;
}

/**
 * inf_meter_host_get_paid_for_us:
 * @now_us: monotonic time
 *
 * Returns: how much longer the vouchers last, without the grace; 0: used up, or none came
 */
gint64
inf_meter_host_get_paid_for_us (const InfMeterHost *meter, gint64 now_us)
{
  if (!meter->is_started || meter->is_finished)
    return 0;
  return MAX (meter->start_us + (gint64)meter->covers_ms * 1000 - now_us, 0);
}

/**
 * inf_meter_host_get_served_ms:
 * @now_us: monotonic time
 *
 * Returns: the running time that would be billed now: at most what vouchers cover
 */
guint64
inf_meter_host_get_served_ms (const InfMeterHost *meter, gint64 now_us)
{
  if (meter->is_finished)
    return meter->final_ms;
  if (!meter->is_started)
    return 0;
  if (meter->is_clock_stopped)
    now_us = MIN (now_us, meter->stopped_us);
  return MIN (inf_price_served_ms (now_us - meter->start_us), meter->covers_ms);
}

guint64
inf_meter_host_get_earned_ucredits (const InfMeterHost *meter, gint64 now_us)
{
  return inf_price_cost (terms_of (meter)->price_ucredits,
                         inf_meter_host_get_served_ms (meter, now_us));
}

guint64
inf_meter_host_get_prepaid_ucredits (const InfMeterHost *meter)
{
  return inf_price_cost (terms_of (meter)->price_ucredits, meter->covers_ms);
}
