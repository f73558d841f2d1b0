#include "daemon/api/bus/inf-bus-views.h"

#include "daemon/api/bus/inf-bus-subscribers.h"

#include <sys/statvfs.h>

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

static const InfBusMethod methods[] = {
  { "GetHistory", G_CALLBACK (inf_view_list_samples) },
  { "GetEarnings", G_CALLBACK (inf_view_list_earnings) },
  { "Subscribe", G_CALLBACK (inf_bus_handle_subscribe), INF_BUS_OP },
  { "Unsubscribe", G_CALLBACK (inf_bus_handle_unsubscribe), INF_BUS_OP },
  { NULL },
};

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
  if (statvfs (inf_node_get_storage (node)->local_dir, &disk) == 0)
    inf_dbus_resources1_set_disk_total (skeleton, (guint64)disk.f_blocks * disk.f_frsize);
  inf_bus_add_methods (skeleton, methods, node, view->subscribers);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
