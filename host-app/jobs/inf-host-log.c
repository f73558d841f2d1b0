#include "host-app/jobs/inf-host-log.h"

#include "widgets/log/inf-log-view.h"

#include <glib/gi18n.h>

#define INTERVAL_S 1
#define HEIGHT_PX 260

/**
 * InfHostLog:
 *
 * The output of a job on this node. While mapped, it polls for new output every second, until the
 * job has ended or a read fails.
 */
struct _InfHostLog
{
  AdwBin parent_instance;

  InfService *service;
  InfLeaseItem *item;
  GCancellable *cancellable; /* set while mapped */
  guint timeout_id;
  guint64 offset;
  gboolean is_done;
  InfLogView *view;
};

G_DEFINE_FINAL_TYPE (InfHostLog, inf_host_log, ADW_TYPE_BIN)

static void read_more (InfHostLog *self);

static gboolean
on_interval (gpointer user_data)
{
  InfHostLog *self = user_data;

  self->timeout_id = 0;
  read_more (self);
  return G_SOURCE_REMOVE;
}

static void
stop_with (InfHostLog *self, GError *error)
{
  self->is_done = TRUE;
  g_dbus_error_strip_remote_error (error);
  /* The log is deleted when the lease closes. Keep showing what was read. */
  if (self->item->is_active)
    inf_log_view_set_error (self->view, error->message);
}

static void
on_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) data = NULL;
  InfHostLog *self;
  guint64 start = 0;
  gsize size_bytes = 0;
  const guint8 *bytes;

  inf_dbus_host1_call_read_lease_log_finish (INF_DBUS_HOST1 (source), &start, &data, result,
                                             &error);
  /* The widget may have been destroyed. */
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  self = user_data;
  inf_log_view_set_loading (self->view, FALSE);
  if (error)
    {
      stop_with (self, error);
      return;
    }
  if (start > self->offset)
    inf_log_view_mark_truncated (self->view);
  bytes = g_variant_get_fixed_array (data, &size_bytes, 1);
  self->offset = MAX (self->offset, start) + size_bytes;
  if (size_bytes)
    {
      inf_log_view_append (self->view, bytes, size_bytes);
      read_more (self);
      return;
    }
  self->is_done = !self->item->is_active;
  if (!self->is_done)
    self->timeout_id = g_timeout_add_seconds (INTERVAL_S, on_interval, self);
}

static void
read_more (InfHostLog *self)
{
  InfDBusHost1 *host = inf_service_get_host (self->service);

  if (host && !self->is_done)
    inf_dbus_host1_call_read_lease_log (host, self->item->view.id, self->offset, self->cancellable,
                                        on_read, self);
}

static void
stop_following (InfHostLog *self)
{
  g_clear_handle_id (&self->timeout_id, g_source_remove);
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
}

static void
inf_host_log_map (GtkWidget *widget)
{
  InfHostLog *self = INF_HOST_LOG (widget);

  GTK_WIDGET_CLASS (inf_host_log_parent_class)->map (widget);
  stop_following (self);
  self->cancellable = g_cancellable_new ();
  read_more (self);
}

static void
inf_host_log_unmap (GtkWidget *widget)
{
  stop_following (INF_HOST_LOG (widget));
  GTK_WIDGET_CLASS (inf_host_log_parent_class)->unmap (widget);
}

static void
inf_host_log_dispose (GObject *object)
{
  InfHostLog *self = INF_HOST_LOG (object);

  stop_following (self);
  g_clear_object (&self->service);
  g_clear_object (&self->item);
  G_OBJECT_CLASS (inf_host_log_parent_class)->dispose (object);
}

static void
inf_host_log_class_init (InfHostLogClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_host_log_dispose;
  widget_class->map = inf_host_log_map;
  widget_class->unmap = inf_host_log_unmap;
}

static void
inf_host_log_init (InfHostLog *self)
{
  GtkWidget *view = g_object_new (INF_TYPE_LOG_VIEW, NULL);

  self->view = INF_LOG_VIEW (view);
  inf_log_view_set_empty (self->view, _ ("No Output Yet"), NULL);
  inf_log_view_set_loading (self->view, TRUE);
  gtk_widget_set_size_request (view, -1, HEIGHT_PX);
  gtk_widget_set_overflow (view, GTK_OVERFLOW_HIDDEN);
  gtk_widget_add_css_class (view, "card");
  adw_bin_set_child (ADW_BIN (self), view);
}

GtkWidget *
inf_host_log_new (InfService *service, InfLeaseItem *item)
{
  InfHostLog *self = g_object_new (INF_TYPE_HOST_LOG, NULL);

  self->service = g_object_ref (service);
  self->item = g_object_ref (item);
  return GTK_WIDGET (self);
}
