#pragma once

#include <glib-object.h>

#define INF_TYPE_SERIES (inf_series_get_type ())

G_DECLARE_FINAL_TYPE (InfSeries, inf_series, INF, SERIES, GObject)

InfSeries *inf_series_new (guint capacity);

guint inf_series_get_length (InfSeries *self);
double inf_series_get_value (InfSeries *self, guint index);
gint64 inf_series_get_time (InfSeries *self, guint index);
double inf_series_get_latest (InfSeries *self);
double inf_series_get_lowest (InfSeries *self);
double inf_series_get_highest (InfSeries *self);
gboolean inf_series_has_gap_before (InfSeries *self, guint index);

void inf_series_set_max_interval (InfSeries *self, gint64 max_interval_us);
void inf_series_push (InfSeries *self, gint64 time_us, double value);
void inf_series_drop_before (InfSeries *self, gint64 time_us);
void inf_series_clear (InfSeries *self);
