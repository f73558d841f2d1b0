#include "grid/host/lease/inf-meter-host.h"

#include "common/inf-error.h"
#include "grid/lease/inf-price.h"

#include <string.h>

/* Tracks the payment for one lease on the host. While the job runs, the submitter sends vouchers:
 * signed promises to pay for the running time so far.
 *
 *            launched                first voucher
 *   LEASED ────────────▶ LAUNCHED ──────────────────▶ RUNNING ⟲ voucher: extends the paid time
 *      │                     │                           │
 *      │ staging timeout:    │ no voucher within 10 s:   │ paid time and grace period ended:
 *      │ STOP_UNPAID         │ STOP_UNPAID               │ STOP_UNPAID
 *      └──── finish ─────────┴────────── finish ─────────┴──▶ FINISHED: bill
 *
 * The clock starts with the launch or an earlier voucher. It stops when the program exits or is
 * told to stop. Later vouchers are accepted but do not change the bill. Time that vouchers do
 * not cover is never billed, so the grace period is the host's risk. If a late voucher arrives,
 * the clock resumes where the previous voucher ended. While the job is suspended, the clock stands
 * still, and no voucher is due. */

/* A job keeps running unpaid during a network outage, so a submitter could fake outages to get
 * free time. The total length of all outages is therefore limited to MAX_GRACES grace periods
 * plus 1/UNPAID_PART of the paid time. */
#define MAX_GRACES 2
#define UNPAID_PART 10
/* Each byte of a job's files explains this much waiting, which is a rate of 1 MB/s. */
#define TRANSFER_US_PER_BYTE 1

struct _InfMeterHost
{
  InfLease *lease;
  gboolean is_launched;
  gboolean is_started;
  gboolean is_finished;
  gboolean is_clock_stopped;
  gboolean is_suspended; /* since @stopped_us */
  gint64 suspended_us;   /* total duration of the suspensions that have ended */
  gint64 signed_us;      /* when the wait for the program began, or 0 */
  guint64 files_bytes;
  gint64 progress_us;
  gint64 outage_us; /* total duration of outages */
  gint64 launched_us;
  gint64 start_us;
  gint64 stopped_us;
  gint64 finished_us;
  guint64 final_ms;
  InfUsedTime taken;

  guint64 covers_ms;
  guint64 funded_ms;
};

static const InfLeaseTerms *
terms_of (const InfMeterHost *meter)
{
  return inf_lease_get_terms (meter->lease);
}

/* Returns the time that the clock shows at @now_us. */
static gint64
read_clock_us (const InfMeterHost *meter, gint64 now_us)
{
  return meter->is_clock_stopped || meter->is_suspended ? MIN (now_us, meter->stopped_us) : now_us;
}

/**
 * inf_meter_host_new:
 *
 * Returns: (transfer full): a meter for a job that has not started; it holds a reference to @lease
 */
InfMeterHost *
inf_meter_host_new (InfLease *lease)
{
  InfMeterHost *meter = g_new0 (InfMeterHost, 1);

  meter->lease = inf_lease_ref (lease);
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
 * @now_us: monotonic time; the deadline counts from the first call
 * @files_bytes: the size of the inputs and software that this host has; never a declared size
 *
 * Sets or extends the deadline for starting the program. The slots are held unpaid until then.
 */
void
inf_meter_host_expect (InfMeterHost *meter, gint64 now_us, guint64 files_bytes)
{
  const guint64 max_bytes = INF_UNPAID_MAX_WAIT_US / TRANSFER_US_PER_BYTE;

  if (meter->signed_us == 0)
    meter->signed_us = now_us;
  meter->progress_us = now_us;
  meter->files_bytes = CLAMP (files_bytes, meter->files_bytes, max_bytes);
}

/**
 * inf_meter_host_note_progress:
 *
 * Resets the idle timeout of a lease whose program has not started yet, because a file transfer has
 * made progress.
 */
void
inf_meter_host_note_progress (InfMeterHost *meter, gint64 now_us)
{
  meter->progress_us = now_us;
}

/**
 * inf_meter_host_launched:
 *
 * Records that the job's first process has started. The submitter's first payment (voucher) must
 * arrive within %INF_PAY_FIRST_US.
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
 * @voucher: a signed partial payment, already verified by inf_voucher_verify()
 * @now_us: the current monotonic time
 * @error: #INF_ERROR_EXPIRED if the job has ended
 *
 * Extends the job's paid time to the time that @voucher covers. Duplicate and out-of-order vouchers
 * are ignored without an error.
 */
gboolean
inf_meter_host_pay (InfMeterHost *meter, const InfVoucher *voucher, gint64 now_us, GError **error)
{
  if (meter->is_finished)
    return inf_error_set (error, INF_ERROR_EXPIRED,
                          "cannot accept a voucher: the job has already ended on this host");
  if (voucher->covers_ms <= meter->covers_ms)
    return TRUE;
  if (!meter->is_started)
    {
      meter->is_started = TRUE;
      meter->start_us = meter->is_launched ? meter->launched_us : now_us;
      meter->covers_ms = voucher->covers_ms;
    }
  gint64 unpaid_us
      = read_clock_us (meter, now_us) - meter->start_us - (gint64)meter->covers_ms * 1000;
  if (unpaid_us > 0)
    {
      meter->start_us += unpaid_us;
      meter->outage_us += unpaid_us;
    }
  meter->covers_ms = voucher->covers_ms;
  return TRUE;
}

/**
 * inf_meter_host_get_deadline_us:
 *
 * Returns: the monotonic time at which the job is stopped unless it starts or another payment
 *   arrives; G_MAXINT64 if there is no deadline
 */
gint64
inf_meter_host_get_deadline_us (const InfMeterHost *meter)
{
  if (meter->is_finished || meter->is_suspended)
    return G_MAXINT64;
  if (meter->is_started)
    {
      gint64 paid_us = (gint64)meter->covers_ms * 1000;
      gint64 grace_us = terms_of (meter)->grace_us;
      gint64 left_us = MAX_GRACES * grace_us + paid_us / UNPAID_PART - meter->outage_us;

      /* Vouchers cost nothing once the clock has stopped, so they must not extend the lease. */
      if (meter->is_clock_stopped)
        paid_us = MIN (paid_us, meter->stopped_us - meter->start_us + INF_LEASE_ADVANCE_US);
      return meter->start_us + paid_us + CLAMP (left_us, 0, grace_us);
    }
  if (meter->is_launched)
    return meter->launched_us + INF_PAY_FIRST_US;
  if (meter->signed_us == 0)
    return G_MAXINT64;
  gint64 wait_us = INF_UNPAID_WAIT_US
                   + (gint64)meter->files_bytes / INF_UNPAID_MIN_BYTES_PER_S * G_USEC_PER_SEC;
  return MIN (meter->signed_us + MIN (wait_us, INF_UNPAID_MAX_WAIT_US),
              meter->progress_us + INF_UNPAID_IDLE_US);
}

/* Stops or continues the clock of a running job. It must have a voucher. */
void
inf_meter_host_set_suspended (InfMeterHost *meter, gboolean is_suspended, gint64 now_us)
{
  g_assert (meter->is_started && !meter->is_clock_stopped && !meter->is_finished);
  g_assert (meter->is_suspended != is_suspended);
  meter->is_suspended = is_suspended;
  if (is_suspended)
    {
      meter->stopped_us = now_us;
      return;
    }
  meter->start_us += now_us - meter->stopped_us;
  meter->suspended_us += now_us - meter->stopped_us;
}

/**
 * inf_meter_host_stop_clock:
 *
 * Stops counting billable time when the program exits or is told to stop. The time spent removing
 * the sandbox or waiting for `lease.stop` is not billed. Only the first call has an effect.
 */
void
inf_meter_host_stop_clock (InfMeterHost *meter, gint64 now_us)
{
  g_assert (!meter->is_suspended);
  if (meter->is_clock_stopped)
    return;
  meter->is_clock_stopped = TRUE;
  meter->stopped_us = now_us;
}

/**
 * inf_meter_host_finish:
 *
 * Computes the final billable time after all of the job's processes have ended, and rejects further
 * payments (vouchers). The billed time ends at @now_us, or at inf_meter_host_stop_clock() if that
 * was called earlier.
 */
void
inf_meter_host_finish (InfMeterHost *meter, gint64 now_us)
{
  if (meter->is_finished)
    return;
  meter->final_ms = inf_meter_host_get_served_ms (meter, now_us);
  meter->is_finished = TRUE;
  meter->finished_us = now_us;
}

/**
 * inf_meter_host_restore:
 * @meter: a new meter
 * @age_us: the time since the lease stopped
 *
 * Finishes the meter of a lease from before a restart. Its storage is charged again, but no more
 * than uses up the quota, just as if the host had kept running.
 */
void
inf_meter_host_restore (InfMeterHost *meter, guint64 served_ms, gint64 age_us, gint64 now_us)
{
  gint64 served_us = (gint64)served_ms * 1000;

  g_assert (!meter->is_started && !meter->is_finished);
  meter->is_launched = TRUE;
  meter->is_started = TRUE;
  meter->is_clock_stopped = TRUE;
  meter->is_finished = TRUE;
  meter->covers_ms = served_ms;
  meter->final_ms = served_ms;
  meter->finished_us = now_us - MIN (age_us, served_us + INF_QUOTA_STORING_US);
  meter->stopped_us = meter->finished_us;
  meter->start_us = meter->finished_us - served_us;
  meter->signed_us = meter->start_us;
}

/* Returns: how long to retain the lease and its files after inf_meter_host_finish() */
gint64
inf_meter_host_get_retention_us (const InfMeterHost *meter)
{
  return meter->is_started && meter->is_launched ? INF_RETENTION_US : INF_RETENTION_UNPAID_US;
}

/* Raises @taken_us to @total_us, and returns the increase. */
static gint64
take (gint64 *taken_us, gint64 total_us)
{
  gint64 new_us = MAX (total_us - *taken_us, 0);

  *taken_us += new_us;
  return new_us;
}

/* Returns how long the program had run at @end_us, including unpaid outages. */
static gint64
get_ran_us (const InfMeterHost *meter, gint64 end_us)
{
  gint64 ran_until_us = read_clock_us (meter, end_us);

  if (meter->is_started)
    return ran_until_us - meter->start_us + meter->outage_us;
  if (meter->is_launched)
    return ran_until_us - meter->launched_us;
  return 0;
}

/* Returns: how the lease has spent the time since the last call, or since it was signed */
InfUsedTime
inf_meter_host_take_used_time (InfMeterHost *meter, gint64 now_us)
{
  gint64 *taken_us = meter->taken.unpaid_us;
  gint64 total_us[INF_UNPAID_N_KINDS] = { 0 };
  gint64 end_us = meter->is_finished ? meter->finished_us : now_us;
  gint64 ran_us = get_ran_us (meter, end_us);
  gint64 paid_us = (gint64)inf_meter_host_get_served_ms (meter, now_us) * 1000;
  gint64 suspended_us
      = meter->suspended_us + (meter->is_suspended ? end_us - meter->stopped_us : 0);
  gint64 waited_us = end_us - meter->signed_us - ran_us - suspended_us;
  gint64 grace_s = MAX (terms_of (meter)->grace_us, INF_PAY_GRACE_US) / G_USEC_PER_SEC;
  InfUsedTime used = { .paid_us = take (&meter->taken.paid_us, paid_us) };

  total_us[INF_UNPAID_TRANSFERRING] = MIN (waited_us - taken_us[INF_UNPAID_WAITING],
                                           (gint64)meter->files_bytes * TRANSFER_US_PER_BYTE);
  total_us[INF_UNPAID_WAITING] = waited_us - total_us[INF_UNPAID_TRANSFERRING];
  /* The first voucher pays for the time before it. If the owner has chosen a long grace period,
   * outages count proportionally less. */
  if (meter->is_started || meter->is_finished)
    total_us[INF_UNPAID_RUNNING]
        = (ran_us - paid_us) * (INF_PAY_GRACE_US / G_USEC_PER_SEC) / grace_s;
  /* The outputs of a long job can take longer to download than the quota lasts. */
  total_us[INF_UNPAID_STORING] = now_us - end_us - paid_us;
  for (guint kind = 0; kind < INF_UNPAID_N_KINDS; kind++)
    used.unpaid_us[kind] = take (&taken_us[kind], total_us[kind]);
  return used;
}

/**
 * inf_meter_host_get_bill:
 * @ret_bill: (out): the final bill, which is the same on every call; not set before
 *   inf_meter_host_finish()
 *
 * Returns: whether inf_meter_host_finish() has been called, so that there is a bill
 */
gboolean
inf_meter_host_get_bill (const InfMeterHost *meter, InfBill *ret_bill)
{
  if (!meter->is_finished)
    return FALSE;
  g_assert (meter->final_ms <= meter->covers_ms); /* only what a voucher covers is billed */
  memcpy (ret_bill->lease_id, terms_of (meter)->lease_id, sizeof ret_bill->lease_id);
  ret_bill->served_ms = meter->final_ms;
  ret_bill->amount_ucredits = inf_price_cost (terms_of (meter)->price_ucredits, meter->final_ms);
  return TRUE;
}

/* Returns whether running time is being charged. */
gboolean
inf_meter_host_is_running (const InfMeterHost *meter)
{
  return meter->is_started && !meter->is_clock_stopped && !meter->is_suspended
         && !meter->is_finished;
}

gboolean
inf_meter_host_is_started (const InfMeterHost *meter)
{
  return meter->is_started;
}

/* Returns: the remaining funded time, or 0. It also passes during outages, so that it ends at the
 * same moment on all hosts of a job */
gint64
inf_meter_host_get_funded_for_us (const InfMeterHost *meter, gint64 now_us)
{
  if (!meter->is_started || meter->is_finished)
    return 0;
  if (meter->is_suspended)
    now_us = meter->stopped_us;
  return MAX (meter->start_us - meter->outage_us + (gint64)meter->funded_ms * 1000 - now_us, 0);
}

/**
 * inf_meter_host_get_served_ms:
 *
 * Returns: the running time that would be billed at @now_us, but no more than the submitter has
 *   paid for so far
 */
guint64
inf_meter_host_get_served_ms (const InfMeterHost *meter, gint64 now_us)
{
  if (meter->is_finished)
    return meter->final_ms;
  if (!meter->is_started)
    return 0;
  return MIN (inf_price_served_ms (read_clock_us (meter, now_us) - meter->start_us),
              meter->covers_ms);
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

/* Raises the running time after which the program is ended. The submitter still has to pay for
 * it. */
void
inf_meter_host_fund (InfMeterHost *meter, guint64 funded_ms)
{
  meter->funded_ms = MAX (meter->funded_ms, funded_ms);
}

guint64
inf_meter_host_get_funded_ms (const InfMeterHost *meter)
{
  return meter->funded_ms;
}
