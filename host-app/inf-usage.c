#include "host-app/inf-usage.h"

#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/host/inf-host-views.h"

#define LIVE_WINDOW_US (2 * G_TIME_SPAN_MINUTE)
#define MAX_SAMPLE_INTERVAL_US (3 * G_TIME_SPAN_SECOND)
#define MAX_POINTS 360
#define WEEK_DAYS 7
#define MONTH_DAYS 30

/**
 * InfUsage:
 *
 * This node's resource use and earnings: the newest sample as fields, and the history as series. A
 * page starts it only while it is needed, because infinityd measures only for subscribers.
 */
struct _InfUsage
{
  InfItem parent_instance;

  InfSample sample;
  guint64 rest_of_week_ucredits; /* the earnings of the 6 days before today */
  guint64 rest_of_month_ucredits;

  InfService *service;       /* set while started */
  GCancellable *cancellable; /* for the pending history requests */
  GHashTable *series;        /* kind → InfSeries */
  gint64 window_us;
  gint64 loaded_us;
};

typedef struct
{
  InfSeries *series;
  gint64 window_us;
} Request;

G_DEFINE_FINAL_TYPE (InfUsage, inf_usage, INF_TYPE_ITEM)

static const InfField derived[] = {
  { "rest-of-week", INF_UINT64 (InfUsage, rest_of_week_ucredits) },
  { "rest-of-month", INF_UINT64 (InfUsage, rest_of_month_ucredits) },
};

/* Fills @series with averages of @samples, because a plot has fewer pixels than a week has minutes.
 * Intervals without samples become gaps. */
static void
fill_series (InfSeries *series, GVariant *samples, gint64 window_us)
{
  gint64 width_us = window_us / MAX_POINTS;
  gint64 bucket = 0;
  gint64 time_us;
  double value;
  double sum = 0;
  guint n_summed = 0;
  GVariantIter iter;

  inf_series_clear (series);
  inf_series_set_max_interval (series, MAX (width_us * 3 / 2, MAX_SAMPLE_INTERVAL_US));
  g_variant_iter_init (&iter, samples);
  while (g_variant_iter_next (&iter, "(xd)", &time_us, &value))
    {
      if (n_summed && time_us / width_us != bucket)
        {
          inf_series_push (series, bucket * width_us, sum / n_summed);
          sum = 0;
          n_summed = 0;
        }
      bucket = time_us / width_us;
      sum += value;
      n_summed++;
    }
  if (n_summed)
    inf_series_push (series, bucket * width_us, sum / n_summed);
}

static void
on_history (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Request *request = user_data;
  g_autoptr (InfSeries) series = request->series;
  g_autoptr (GVariant) samples = NULL;

  /* Without a history, the plot starts now. */
  if (inf_dbus_resources1_call_get_history_finish (INF_DBUS_RESOURCES1 (source), &samples, result,
                                                   NULL))
    fill_series (series, samples, request->window_us);
}

static void
on_earnings (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfUsage) self = user_data;
  g_autoptr (GVariant) reply = NULL;
  guint64 today = 0;

  if (!inf_dbus_resources1_call_get_earnings_finish (INF_DBUS_RESOURCES1 (source), &reply, result,
                                                     NULL))
    return;
  g_autoptr (GPtrArray) days = inf_reply_decode_list (&inf_earning_day_type, reply);
  if (!days)
    return;
  self->rest_of_week_ucredits = 0;
  self->rest_of_month_ucredits = 0;
  for (guint age = 0; age < days->len; age++)
    {
      const InfEarningDay *day = days->pdata[days->len - 1 - age];

      if (age == 0)
        today = day->amount_ucredits;
      else
        self->rest_of_month_ucredits += day->amount_ucredits;
      if (age < WEEK_DAYS)
        self->rest_of_week_ucredits = self->rest_of_month_ucredits;
    }
  inf_item_update (self, g_variant_new_parsed ("{'earned-today': <%t>}", today));
}

static void
cancel_requests (InfUsage *self)
{
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
}

static void
load (InfUsage *self)
{
  InfDBusResources1 *resources = self->service ? inf_service_get_resources (self->service) : NULL;
  GHashTableIter iter;
  gpointer kind, series;

  if (!resources)
    return;
  cancel_requests (self);
  self->cancellable = g_cancellable_new ();
  self->loaded_us = g_get_monotonic_time ();
  inf_dbus_resources1_call_get_earnings (resources, MONTH_DAYS, self->cancellable, on_earnings,
                                         g_object_ref (self));
  g_hash_table_iter_init (&iter, self->series);
  while (g_hash_table_iter_next (&iter, &kind, &series))
    if (!g_str_equal (kind, "earned-today")) /* infinityd has no history of it */
      {
        Request *request = g_new (Request, 1);

        *request = (Request){ g_object_ref (series), self->window_us };
        inf_dbus_resources1_call_get_history (resources, kind, g_get_real_time () - self->window_us,
                                              self->window_us == LIVE_WINDOW_US ? 1 : 60,
                                              self->cancellable, on_history, request);
      }
}

static void
on_sample (InfUsage *self, GVariant *sample)
{
  guint64 earned_before = self->sample.earned_today_ucredits;
  gboolean is_live = self->window_us == LIVE_WINDOW_US;
  GHashTableIter iter;
  gpointer name, series;

  inf_item_update (self, sample);
  /* Today's earnings fall at midnight, and long histories grow once a minute. */
  if (self->sample.earned_today_ucredits < earned_before
      || (!is_live && g_get_monotonic_time () - self->loaded_us > G_TIME_SPAN_MINUTE))
    load (self);
  if (!is_live)
    return;
  g_hash_table_iter_init (&iter, self->series);
  while (g_hash_table_iter_next (&iter, &name, &series))
    {
      InfSampleKind kind;

      inf_series_drop_before (series, self->sample.time_unix_us - LIVE_WINDOW_US);
      inf_series_push (series, self->sample.time_unix_us,
                       inf_sample_kind_from_text (name, &kind)
                           ? self->sample.values[kind]
                           : self->sample.earned_today_ucredits);
    }
}

static void
on_service_state (InfUsage *self)
{
  if (inf_service_get_state (self->service) != INF_SERVICE_UP)
    return;
  g_signal_connect_object (inf_service_get_resources (self->service), "sample",
                           G_CALLBACK (on_sample), self, G_CONNECT_SWAPPED);
  load (self);
}

static void
inf_usage_finalize (GObject *object)
{
  inf_usage_stop (INF_USAGE (object));
  g_hash_table_unref (INF_USAGE (object)->series);
  G_OBJECT_CLASS (inf_usage_parent_class)->finalize (object);
}

static void
inf_usage_class_init (InfUsageClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_usage_finalize;
  inf_item_class_set_record (klass, &inf_sample_type, offsetof (InfUsage, sample));
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), NULL);
}

static void
inf_usage_init (InfUsage *self)
{
  self->series = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_object_unref);
  self->window_us = LIVE_WINDOW_US;
}

/* Returns (transfer none) the history of @kind, a key of Resources1.Sample. Only the series that
 * were requested before inf_usage_start() are loaded. */
InfSeries *
inf_usage_get_series (InfUsage *self, const char *kind)
{
  InfSeries *series = g_hash_table_lookup (self->series, kind);

  if (!series)
    {
      series = inf_series_new (MAX_POINTS + 1);
      inf_series_set_max_interval (series, MAX_SAMPLE_INTERVAL_US);
      g_hash_table_insert (self->series, g_strdup (kind), series);
    }
  return series;
}

/* Sets how far back the series reach: two minutes (the default), or at least a day. */
void
inf_usage_set_window (InfUsage *self, gint64 window_us)
{
  self->window_us = window_us;
  load (self);
}

void
inf_usage_start (InfUsage *self, InfService *service)
{
  g_return_if_fail (!self->service);

  self->service = g_object_ref (service);
  inf_service_hold_samples (service);
  g_signal_connect_swapped (service, "notify::state", G_CALLBACK (on_service_state), self);
  on_service_state (self);
}

void
inf_usage_stop (InfUsage *self)
{
  if (!self->service)
    return;
  cancel_requests (self);
  if (inf_service_get_resources (self->service))
    g_signal_handlers_disconnect_by_data (inf_service_get_resources (self->service), self);
  g_signal_handlers_disconnect_by_data (self->service, self);
  inf_service_release_samples (self->service);
  g_clear_object (&self->service);
}
