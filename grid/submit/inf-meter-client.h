#pragma once

#include "grid/lease/inf-voucher.h"

#include <glib.h>

typedef struct _InfMeterClient InfMeterClient;

/**
 * InfMeterClientAction:
 * @INF_METER_CLIENT_WAIT: nothing to do before inf_meter_client_get_deadline_us()
 * @INF_METER_CLIENT_PAY: sign and send the returned voucher
 * @INF_METER_CLIENT_STOP_CREDITS: stop the job; the reserved credits run out within half a step
 * @INF_METER_CLIENT_STOP_TIME_LIMIT: stop the job; the time limit or the lease's expiry is reached
 * @INF_METER_CLIENT_STOP_UNSERVED: stop the job; a voucher has been unacknowledged for so long that
 *   the host must have stopped it already
 */
typedef enum
{
  INF_METER_CLIENT_WAIT,
  INF_METER_CLIENT_PAY,
  INF_METER_CLIENT_STOP_CREDITS,
  INF_METER_CLIENT_STOP_TIME_LIMIT,
  INF_METER_CLIENT_STOP_UNSERVED,
} InfMeterClientAction;

InfMeterClient *inf_meter_client_new (InfLease *lease, guint64 escrowed_ucredits,
                                      gint64 time_limit_us);
InfMeterClient *inf_meter_client_restore (InfLease *lease, guint64 signed_ucredits);
void inf_meter_client_extend (InfMeterClient *meter, guint64 escrowed_ucredits,
                              gint64 time_limit_us);
void inf_meter_client_free (InfMeterClient *meter);

gboolean inf_meter_client_start (InfMeterClient *meter, gint64 now_us, GError **error);
InfMeterClientAction inf_meter_client_poll (InfMeterClient *meter, gint64 now_us,
                                            InfVoucher *ret_voucher);
void inf_meter_client_acknowledged (InfMeterClient *meter, guint64 cumulative_ucredits,
                                    gint64 now_us);
void inf_meter_client_finish (InfMeterClient *meter, gint64 now_us);

gboolean inf_meter_client_settle_bill (InfMeterClient *meter, const InfBill *bill,
                                       InfSettlement *ret_settlement, GError **error);
void inf_meter_client_settle_without_bill (InfMeterClient *meter, InfSettlement *ret_settlement);

gint64 inf_meter_client_get_deadline_us (const InfMeterClient *meter);
gint64 inf_meter_client_get_credits_low_us (const InfMeterClient *meter);
guint64 inf_meter_client_get_spent_ucredits (const InfMeterClient *meter, gint64 now_us);
guint64 inf_meter_client_get_signed_ucredits (const InfMeterClient *meter);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfMeterClient, inf_meter_client_free)
