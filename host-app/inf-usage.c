#include "host-app/inf-usage.h"

#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/host/inf-host-views.h"

#define LIVE_WINDOW_US (2 * G_TIME_SPAN_MINUTE)
#define MAX_SAMPLE_INTERVAL_US (3 * G_TIME_SPAN_SECOND)
#define MAX_POINTS 128

/**
 * InfUsage:
 *
 * This node's resource use and earnings: the newest sample as fields, and the last two minutes as
 * series. A page starts it only while it is needed, because infinityd measures only for
 * subscribers.
 */
struct _InfUsage
{
  InfItem parent_instance;

  InfSample sample;
  guint64 earlier_ucredits[INF_USAGE_DAYS - 1]; /* the earnings by day, yesterday first */

  InfService *service;       /* set while started */
  GCancellable *cancellable; /* for the pending history requests */
  GHashTable *series;        /* kind → InfSeries */
  int loaded_day;
};

G_DEFINE_FINAL_TYPE (InfUsage, inf_usage, INF_TYPE_ITEM)

static void
on_history (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfSeries) series = user_data;
  g_autoptr (GVariant) samples = NULL;
  GVariantIter iter;
  gint64 time_us;
  double value;

  /* Without a history, the plot starts now. */
  if (!inf_dbus_resources1_call_get_history_finish (INF_DBUS_RESOURCES1 (source), &samples, result,
                                                    NULL))
    return;
  inf_series_clear (series);
  g_variant_iter_init (&iter, samples);
  while (g_variant_iter_next (&iter, "(xd)", &time_us, &value))
    inf_series_push (series, time_us, value);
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
  for (guint age = 0; age < MIN (days->len, INF_USAGE_DAYS); age++)
    {
      const InfEarningDay *day = days->pdata[days->len - 1 - age];

      if (age == 0)
        today = day->amount_ucredits;
      else
        self->earlier_ucredits[age - 1] = day->amount_ucredits;
    }
  inf_item_update (self, g_variant_new_parsed ("{'earned-today': <%t>}", today));
  /* The earlier days are not fields. */
  g_signal_emit_by_name (self, "changed");
}

static void
cancel_requests (InfUsage *self)
{
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
}

static int
get_day_of_year (void)
{
  g_autoptr (GDateTime) now = g_date_time_new_now_local ();

  return g_date_time_get_day_of_year (now);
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
  self->loaded_day = get_day_of_year ();
  inf_dbus_resources1_call_get_earnings (resources, INF_USAGE_DAYS, self->cancellable, on_earnings,
                                         g_object_ref (self));
  g_hash_table_iter_init (&iter, self->series);
  while (g_hash_table_iter_next (&iter, &kind, &series))
    if (!g_str_equal (kind, "earned-today")) /* infinityd has no history of it */
      inf_dbus_resources1_call_get_history (resources, kind, g_get_real_time () - LIVE_WINDOW_US, 1,
                                            self->cancellable, on_history, g_object_ref (series));
}

static void
on_sample (InfUsage *self, GVariant *sample)
{
  GHashTableIter iter;
  gpointer name, series;

  inf_item_update (self, sample);
  if (get_day_of_year () != self->loaded_day)
    load (self);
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
}

static void
inf_usage_init (InfUsage *self)
{
  self->series = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_object_unref);
}

/* Returns (transfer none) the history of @kind, a key of Resources1.Sample. Only the series that
 * were requested before inf_usage_start() are loaded. */
InfSeries *
inf_usage_get_series (InfUsage *self, const char *kind)
{
  InfSeries *series = g_hash_table_lookup (self->series, kind);

  if (!series)
    {
      series = inf_series_new (MAX_POINTS);
      inf_series_set_max_interval (series, MAX_SAMPLE_INTERVAL_US);
      g_hash_table_insert (self->series, g_strdup (kind), series);
    }
  return series;
}

/* Returns the micro-credits that were earned @age_days before today. */
guint64
inf_usage_get_earned (InfUsage *self, guint age_days)
{
  g_assert (age_days < INF_USAGE_DAYS);
  return age_days == 0 ? self->sample.earned_today_ucredits : self->earlier_ucredits[age_days - 1];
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
