#include "widgets/plot/inf-series.h"

#include <math.h>

typedef struct
{
  gint64 time_us;
  double value;
} Sample;

/**
 * InfSeries:
 *
 * A time series in a ring buffer. Pushing a sample takes constant time, allocates nothing, and
 * emits "changed".
 */
struct _InfSeries
{
  GObject parent_instance;

  Sample *samples;
  guint capacity;
  guint length;
  guint next; /* index of the next sample to write */
  gint64 max_interval_us;
};

G_DEFINE_FINAL_TYPE (InfSeries, inf_series, G_TYPE_OBJECT)

static const Sample *
get_sample (InfSeries *self, guint index)
{
  return &self->samples[(self->next + self->capacity - self->length + index) % self->capacity];
}

static void
inf_series_finalize (GObject *object)
{
  g_free (INF_SERIES (object)->samples);
  G_OBJECT_CLASS (inf_series_parent_class)->finalize (object);
}

static void
inf_series_class_init (InfSeriesClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_series_finalize;

  g_signal_new ("changed", INF_TYPE_SERIES, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_series_init (InfSeries *self)
{
  self->max_interval_us = G_MAXINT64;
}

/**
 * inf_series_new:
 *
 * Creates an empty series that holds up to @capacity samples (at least 1).
 */
InfSeries *
inf_series_new (guint capacity)
{
  InfSeries *self = g_object_new (INF_TYPE_SERIES, NULL);

  self->capacity = MAX (capacity, 1);
  self->samples = g_new0 (Sample, self->capacity);
  return self;
}

guint
inf_series_get_length (InfSeries *self)
{
  return self->length;
}

/**
 * inf_series_get_value:
 *
 * Returns the value at @index, where 0 is the oldest sample.
 */
double
inf_series_get_value (InfSeries *self, guint index)
{
  g_return_val_if_fail (index < self->length, 0);

  return get_sample (self, index)->value;
}

/**
 * inf_series_get_time:
 *
 * Returns the time at @index in microseconds, on the clock used for inf_series_push().
 */
gint64
inf_series_get_time (InfSeries *self, guint index)
{
  g_return_val_if_fail (index < self->length, 0);

  return get_sample (self, index)->time_us;
}

/* Returns the newest value, or 0 if the series is empty. */
double
inf_series_get_latest (InfSeries *self)
{
  return self->length ? get_sample (self, self->length - 1)->value : 0;
}

/* Returns the lowest value, or 0 if the series is empty. */
double
inf_series_get_lowest (InfSeries *self)
{
  double lowest = inf_series_get_latest (self);

  for (guint i = 0; i < self->length; i++)
    lowest = fmin (lowest, get_sample (self, i)->value);
  return lowest;
}

/* Returns the highest value, or 0 if the series is empty. */
double
inf_series_get_highest (InfSeries *self)
{
  double highest = 0;

  for (guint i = 0; i < self->length; i++)
    highest = i ? fmax (highest, get_sample (self, i)->value) : get_sample (self, i)->value;
  return highest;
}

/* Returns whether data is missing between the sample at @index and the one before it. */
gboolean
inf_series_has_gap_before (InfSeries *self, guint index)
{
  g_return_val_if_fail (index > 0 && index < self->length, FALSE);

  return get_sample (self, index)->time_us - get_sample (self, index - 1)->time_us
         > self->max_interval_us;
}

/* Treats samples that are more than @max_interval_us apart as having a gap between them. By
 * default, a series has no gaps. */
void
inf_series_set_max_interval (InfSeries *self, gint64 max_interval_us)
{
  self->max_interval_us = max_interval_us;
}

/**
 * inf_series_push:
 *
 * Appends a sample and drops the oldest one if the series is full. @time_us must not precede the
 * newest sample. Values that are not finite are ignored.
 */
void
inf_series_push (InfSeries *self, gint64 time_us, double value)
{
  if (!isfinite (value))
    return;
  self->samples[self->next] = (Sample){ time_us, value };
  self->next = (self->next + 1) % self->capacity;
  self->length = MIN (self->length + 1, self->capacity);
  g_signal_emit_by_name (self, "changed");
}

/* Removes the samples that are older than @time_us. */
void
inf_series_drop_before (InfSeries *self, gint64 time_us)
{
  while (self->length && get_sample (self, 0)->time_us < time_us)
    self->length--;
  g_signal_emit_by_name (self, "changed");
}

void
inf_series_clear (InfSeries *self)
{
  self->length = 0;
  g_signal_emit_by_name (self, "changed");
}
