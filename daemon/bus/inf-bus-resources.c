#include "daemon/bus/inf-bus-views.h"

#include "common/inf-error.h"
#include "daemon/bus/inf-bus-subscribers.h"
#include "daemon/usage/inf-earnings.h"
#include "inf-dbus.h"

#include <sys/statvfs.h>

#define MAX_DAYS 366
#define INTERFACE "org.infinitygrid.Resources1"

typedef struct
{
  InfNode *node;
  InfBusSubscribers *subscribers;
} View;

/* Sends a resource usage sample to the D-Bus clients that subscribed to samples. */
static void
on_sample (const InfSample *sample, gpointer user_data)
{
  View *view = user_data;
  InfSample shown = *sample;

  shown.earned_today_ucredits
      = inf_usage_monitor_get_earned_today (inf_node_get_resources (view->node));
  inf_bus_subscribers_emit (
      view->subscribers, INTERFACE, "Sample",
      g_variant_new ("(@a{sv})", inf_record_to_variant (&inf_sample_type, &shown)));
  g_signal_emit_by_name (view->node, "leases-used");
}

static void
update_live (gpointer subscribers, gpointer user_data)
{
  View *view = user_data;
  gboolean is_live = inf_bus_subscribers_get_length (subscribers) > 0;

  inf_usage_monitor_set_live (inf_node_get_resources (view->node), is_live ? on_sample : NULL,
                              view);
}

static gboolean
handle_subscribe (InfDBusResources1 *skeleton, GDBusMethodInvocation *invocation, View *view)
{
  inf_bus_subscribers_add (view->subscribers, g_dbus_method_invocation_get_connection (invocation));
  inf_dbus_resources1_complete_subscribe (skeleton, invocation);
  return TRUE;
}

static gboolean
handle_unsubscribe (InfDBusResources1 *skeleton, GDBusMethodInvocation *invocation, View *view)
{
  inf_bus_subscribers_remove (view->subscribers,
                              g_dbus_method_invocation_get_connection (invocation));
  inf_dbus_resources1_complete_unsubscribe (skeleton, invocation);
  return TRUE;
}

static GArray *
list_samples (View *view, const char *kind, gint64 since_unix_us, guint step_s,
              InfSampleKind *ret_kind, GError **error)
{
  if (inf_sample_kind_from_text (kind, ret_kind))
    return inf_usage_monitor_list_samples (inf_node_get_resources (view->node), since_unix_us,
                                           step_s, error);
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "unknown history kind '%s'", kind);
  return NULL;
}

static gboolean
handle_get_history (InfDBusResources1 *skeleton, GDBusMethodInvocation *invocation,
                    const char *kind_text, gint64 since_unix_us, guint step_s, View *view)
{
  GError *error = NULL;
  InfSampleKind kind = 0;
  g_autoptr (GArray) samples = list_samples (view, kind_text, since_unix_us, step_s, &kind, &error);
  GVariantBuilder builder;

  if (!samples)
    {
      g_dbus_method_invocation_take_error (invocation, error);
      return TRUE;
    }
  g_variant_builder_init (&builder, G_VARIANT_TYPE ("a(xd)"));
  for (guint i = 0; i < samples->len; i++)
    {
      const InfSample *sample = &g_array_index (samples, InfSample, i);
      g_variant_builder_add (&builder, "(xd)", sample->time_unix_us, sample->values[kind]);
    }
  inf_dbus_resources1_complete_get_history (skeleton, invocation, g_variant_builder_end (&builder));
  return TRUE;
}

static GArray *
list_earnings (View *view, guint n_days, GError **error)
{
  if (n_days >= 1 && n_days <= MAX_DAYS)
    return inf_usage_monitor_list_earnings (inf_node_get_resources (view->node), n_days, error);
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "the number of days must be 1 to %u, not %u",
               MAX_DAYS, n_days);
  return NULL;
}

static gboolean
handle_get_earnings (InfDBusResources1 *skeleton, GDBusMethodInvocation *invocation, guint n_days,
                     View *view)
{
  GError *error = NULL;
  g_autoptr (GArray) days = list_earnings (view, n_days, &error);
  GVariantBuilder builder;

  if (!days)
    {
      g_dbus_method_invocation_take_error (invocation, error);
      return TRUE;
    }
  g_variant_builder_init (&builder, G_VARIANT_TYPE ("a(xtu)"));
  for (guint i = 0; i < days->len; i++)
    g_variant_builder_add_value (
        &builder,
        inf_record_to_variant (&inf_earning_day_type, &g_array_index (days, InfEarningDay, i)));
  inf_dbus_resources1_complete_get_earnings (skeleton, invocation,
                                             g_variant_builder_end (&builder));
  return TRUE;
}

static void
view_free (gpointer data)
{
  View *view = data;

  inf_bus_subscribers_free (view->subscribers);
  g_free (view);
}

GDBusInterfaceSkeleton *
inf_bus_resources_new (InfNode *node)
{
  InfDBusResources1 *skeleton = inf_dbus_resources1_skeleton_new ();
  View *view = g_new0 (View, 1);
  struct statvfs disk;

  view->node = node;
  view->subscribers = inf_bus_subscribers_new (update_live, view);
  g_object_set_data_full (G_OBJECT (skeleton), "view", view, view_free);
  inf_dbus_resources1_set_cores (skeleton, inf_node_get_machine (node)->cores);
  inf_dbus_resources1_set_memory_total (skeleton, inf_node_get_machine (node)->memory_bytes);
  if (statvfs (inf_node_get_storage (node)->state_dir, &disk) == 0)
    inf_dbus_resources1_set_disk_total (skeleton, (guint64)disk.f_blocks * disk.f_frsize);
  g_signal_connect (skeleton, "handle-get-history", G_CALLBACK (handle_get_history), view);
  g_signal_connect (skeleton, "handle-get-earnings", G_CALLBACK (handle_get_earnings), view);
  g_signal_connect (skeleton, "handle-subscribe", G_CALLBACK (handle_subscribe), view);
  g_signal_connect (skeleton, "handle-unsubscribe", G_CALLBACK (handle_unsubscribe), view);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
