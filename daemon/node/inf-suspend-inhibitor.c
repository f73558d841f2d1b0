#include "daemon/node/inf-suspend-inhibitor.h"
#include "common/inf-fd.h"

#include <gio/gio.h>
#include <gio/gunixfdlist.h>
#include <unistd.h>

/* The lock is a file descriptor, so it is also released if infinityd dies. See
 * https://systemd.io/INHIBITOR_LOCKS */
struct _InfSuspendInhibitor
{
  void (*on_refused) (gpointer user_data);
  gpointer user_data;
  gboolean inhibits;
  gboolean is_refused;
  int fd;                    /* logind's inhibitor lock; -1 if not held */
  GCancellable *cancellable; /* cancels the pending lock request; NULL if none */
};

/* @on_refused: called when inf_suspend_inhibitor_is_refused() has changed */
InfSuspendInhibitor *
inf_suspend_inhibitor_new (void (*on_refused) (gpointer user_data), gpointer user_data)
{
  InfSuspendInhibitor *inhibitor = g_new0 (InfSuspendInhibitor, 1);

  inhibitor->on_refused = on_refused;
  inhibitor->user_data = user_data;
  inhibitor->fd = -1;
  return inhibitor;
}

/* Returns whether logind has denied the last request for the lock. */
gboolean
inf_suspend_inhibitor_is_refused (const InfSuspendInhibitor *inhibitor)
{
  return inhibitor->is_refused;
}

static gboolean
is_denial (const GError *error)
{
  g_autofree char *name = g_dbus_error_get_remote_error (error);

  return g_error_matches (error, G_DBUS_ERROR, G_DBUS_ERROR_ACCESS_DENIED)
         || g_strcmp0 (name, "org.freedesktop.DBus.Error.InteractiveAuthorizationRequired") == 0;
}

static void
release_lock (InfSuspendInhibitor *self)
{
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  inf_fd_clear (&self->fd);
}

void
inf_suspend_inhibitor_free (InfSuspendInhibitor *inhibitor)
{
  if (!inhibitor)
    return;
  release_lock (inhibitor);
  g_free (inhibitor);
}

static void
on_inhibited (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GUnixFDList) fds = NULL;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = g_dbus_connection_call_with_unix_fd_list_finish (
      G_DBUS_CONNECTION (source), &fds, result, &error);
  InfSuspendInhibitor *self = user_data;
  gint32 position;

  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_clear_object (&self->cancellable);
  if (reply)
    {
      g_variant_get (reply, "(h)", &position);
      self->fd = g_unix_fd_list_get (fds, position, NULL);
    }
  else
    g_message ("cannot prevent suspend while a job runs: %s", error->message);
  gboolean was_refused = self->is_refused;
  self->is_refused = !reply && is_denial (error);
  if (self->is_refused != was_refused)
    self->on_refused (self->user_data);
}

static void
on_bus (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GDBusConnection) bus = g_bus_get_finish (result, &error);
  InfSuspendInhibitor *self = user_data;

  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  if (!bus)
    {
      g_clear_object (&self->cancellable);
      g_debug ("cannot prevent suspend while a job runs: %s", error->message);
      return;
    }
  g_dbus_connection_call_with_unix_fd_list (
      bus, "org.freedesktop.login1", "/org/freedesktop/login1", "org.freedesktop.login1.Manager",
      "Inhibit",
      g_variant_new ("(ssss)", "sleep:idle", "Infinity", "Running a job for another node", "block"),
      G_VARIANT_TYPE ("(h)"), G_DBUS_CALL_FLAGS_NONE, -1, NULL, self->cancellable, on_inhibited,
      self);
}

/**
 * inf_suspend_inhibitor_set:
 * @inhibits: whether to prevent suspend from now on
 */
void
inf_suspend_inhibitor_set (InfSuspendInhibitor *inhibitor, gboolean inhibits)
{
  if (inhibitor->inhibits == inhibits)
    return;
  inhibitor->inhibits = inhibits;
  if (!inhibits)
    {
      release_lock (inhibitor);
      return;
    }
  inhibitor->cancellable = g_cancellable_new ();
  g_bus_get (G_BUS_TYPE_SYSTEM, inhibitor->cancellable, on_bus, inhibitor);
}
