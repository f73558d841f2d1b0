#pragma once

#include "grid/host/lease/inf-pay-deadlines.h"
#include "grid/host/lease/inf-quotas.h"
#include "grid/lease/inf-voucher.h"

#include <glib.h>

typedef struct _InfMeterHost InfMeterHost;

InfMeterHost *inf_meter_host_new (InfLease *lease);
void inf_meter_host_free (InfMeterHost *meter);

void inf_meter_host_expect (InfMeterHost *meter, gint64 now_us, guint64 files_bytes);
void inf_meter_host_note_progress (InfMeterHost *meter, gint64 now_us);
void inf_meter_host_launched (InfMeterHost *meter, gint64 now_us);
gboolean inf_meter_host_pay (InfMeterHost *meter, const InfVoucher *voucher, gint64 now_us,
                             GError **error);
void inf_meter_host_fund (InfMeterHost *meter, guint64 funded_ms);
void inf_meter_host_set_suspended (InfMeterHost *meter, gboolean is_suspended, gint64 now_us);
void inf_meter_host_stop_clock (InfMeterHost *meter, gint64 now_us);
void inf_meter_host_finish (InfMeterHost *meter, gint64 now_us);
void inf_meter_host_restore (InfMeterHost *meter, guint64 served_ms, gint64 age_us, gint64 now_us);

gboolean inf_meter_host_get_bill (const InfMeterHost *meter, InfBill *ret_bill);

gboolean inf_meter_host_is_running (const InfMeterHost *meter);
gboolean inf_meter_host_is_started (const InfMeterHost *meter);
gint64 inf_meter_host_get_deadline_us (const InfMeterHost *meter);
gint64 inf_meter_host_get_retention_us (const InfMeterHost *meter);
InfUsedTime inf_meter_host_take_used_time (InfMeterHost *meter, gint64 now_us);
gint64 inf_meter_host_get_funded_for_us (const InfMeterHost *meter, gint64 now_us);
guint64 inf_meter_host_get_served_ms (const InfMeterHost *meter, gint64 now_us);
guint64 inf_meter_host_get_funded_ms (const InfMeterHost *meter);
guint64 inf_meter_host_get_earned_ucredits (const InfMeterHost *meter, gint64 now_us);
guint64 inf_meter_host_get_prepaid_ucredits (const InfMeterHost *meter);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfMeterHost, inf_meter_host_free)
