#pragma once

#include "client-app/credits/inf-entry-item.h"
#include "libinfinity/inf-service.h"
#include "widgets/plot/inf-series.h"

#define INF_TYPE_CREDIT_HISTORY (inf_credit_history_get_type ())

G_DECLARE_FINAL_TYPE (InfCreditHistory, inf_credit_history, INF, CREDIT_HISTORY, GObject)

InfCreditHistory *inf_credit_history_new (InfService *service);

gboolean inf_credit_history_is_loaded (InfCreditHistory *self);
gboolean inf_credit_history_has_more (InfCreditHistory *self);
const char *inf_credit_history_get_problem (InfCreditHistory *self);
GListModel *inf_credit_history_get_entries (InfCreditHistory *self);
InfSeries *inf_credit_history_get_series (InfCreditHistory *self);
gint64 inf_credit_history_get_span_us (InfCreditHistory *self);
gint64 inf_credit_history_get_left (InfCreditHistory *self, gint64 now_us);
double inf_credit_history_get_rate (InfCreditHistory *self, gint64 now_us);

void inf_credit_history_reload (InfCreditHistory *self);
void inf_credit_history_load_more (InfCreditHistory *self);
