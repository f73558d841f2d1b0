#pragma once

#include "libinfinity/client/inf-item.h"
#include "libinfinity/client/inf-service.h"
#include "widgets/plot/inf-series.h"

/* The number of days, including today, whose earnings are known. */
#define INF_USAGE_DAYS 7

#define INF_TYPE_USAGE (inf_usage_get_type ())

G_DECLARE_FINAL_TYPE (InfUsage, inf_usage, INF, USAGE, InfItem)

InfSeries *inf_usage_get_series (InfUsage *self, const char *kind);
guint64 inf_usage_get_earned (InfUsage *self, guint age_days);

void inf_usage_start (InfUsage *self, InfService *service);
void inf_usage_stop (InfUsage *self);
