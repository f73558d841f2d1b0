#pragma once

#include "libinfinity/client/inf-item.h"
#include "libinfinity/client/inf-service.h"
#include "widgets/plot/inf-series.h"

#define INF_TYPE_USAGE (inf_usage_get_type ())

G_DECLARE_FINAL_TYPE (InfUsage, inf_usage, INF, USAGE, InfItem)

InfSeries *inf_usage_get_series (InfUsage *self, const char *kind);

void inf_usage_set_window (InfUsage *self, gint64 window_us);
void inf_usage_start (InfUsage *self, InfService *service);
void inf_usage_stop (InfUsage *self);
