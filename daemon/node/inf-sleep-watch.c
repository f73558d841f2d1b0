#include "daemon/node/inf-sleep-watch.h"
#include "common/inf-fd.h"

#include <gio/gunixfdlist.h>
#include <unistd.h>

/* A delay lock is a file descriptor. logind emits PrepareForSleep (true), waits up to 5 s for
 * all locks to be closed, suspends, and emits PrepareForSleep (false) on resume. See
 * https://www.freedesktop.org/wiki/Software/systemd/inhibit/ */
#define LOGIND_NAME "org.freedesktop.login1"
#define LOGIND_PATH "/org/freedesktop/login1"
#define LOGIND_MANAGER "org.freedesktop.login1.Manager"
/* The time for messages to leave, after %INF_SLEEP_SOON. */
#define DELAY_MS 750

struct _InfSleepWatch
{
  InfSleepWatchFunc func;
  gpointer data;
  GCancellable *cancellable;
  GDBusConnection *connection; /* the system bus; NULL until connected */
  guint subscription;
  guint timer;
  int lock_fd; /* logind's sleep delay lock; -1 if not held */
};

static void
on_inhibited (GObject *source, GAsyncResult *result, gpointer data)
{
  InfSleepWatch *watch = data;
  g_autoptr (GUnixFDList) fds = NULL;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = g_dbus_connection_call_with_unix_fd_list_finish (
      G_DBUS_CONNECTION (source), &fds, result, &error);
  gint32 index;

  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  if (!reply || !fds)
    {
      g_debug ("cannot delay suspend: %s",
               error ? error->message : "logind returned no file descriptor");
      return;
    }
  g_variant_get (reply, "(h)", &index);
  inf_fd_clear (&watch->lock_fd);
  watch->lock_fd = g_unix_fd_list_get (fds, index, NULL);
}

static void
inhibit (InfSleepWatch *watch)
{
  g_dbus_connection_call_with_unix_fd_list (
      watch->connection, LOGIND_NAME, LOGIND_PATH, LOGIND_MANAGER, "Inhibit",
      g_variant_new ("(ssss)", "sleep", "Infinity", "Notifying the grid", "delay"),
      G_VARIANT_TYPE ("(h)"), G_DBUS_CALL_FLAGS_NO_AUTO_START, -1, NULL, watch->cancellable,
      on_inhibited, watch);
}

static void
on_delay_over (gpointer data)
{
  InfSleepWatch *watch = data;

  watch->timer = 0;
  watch->func (INF_SLEEP_NOW, watch->data);
  inf_fd_clear (&watch->lock_fd);
}

static void
on_prepare_for_sleep (GDBusConnection *connection, const char *sender, const char *path,
                      const char *interface, const char *signal, GVariant *parameters,
                      gpointer data)
{
  InfSleepWatch *watch = data;
  gboolean sleeps;

  if (!g_variant_is_of_type (parameters, G_VARIANT_TYPE ("(b)")))
    return;
  g_variant_get (parameters, "(b)", &sleeps);
  g_clear_handle_id (&watch->timer, g_source_remove);
  watch->func (sleeps ? INF_SLEEP_SOON : INF_SLEEP_OVER, watch->data);
  if (sleeps)
    watch->timer = g_timeout_add_once (DELAY_MS, on_delay_over, watch);
  else
    inhibit (watch);
}

static void
subscribe_to_logind (InfSleepWatch *watch, GDBusConnection *connection)
{
  watch->connection = g_object_ref (connection);
  watch->subscription = g_dbus_connection_signal_subscribe (
      connection, LOGIND_NAME, LOGIND_MANAGER, "PrepareForSleep", LOGIND_PATH, NULL,
      G_DBUS_SIGNAL_FLAGS_NONE, on_prepare_for_sleep, watch, NULL);
  inhibit (watch);
}

static void
on_bus (GObject *source, GAsyncResult *result, gpointer data)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GDBusConnection) connection = g_bus_get_finish (result, &error);

  /* If the call was cancelled, the watch has been freed. */
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  if (connection)
    subscribe_to_logind (data, connection);
  else
    g_debug ("cannot connect to the system bus: %s", error->message);
}

/**
 * inf_sleep_watch_new:
 * @connection: (nullable): the bus that logind is on; %NULL for the system bus
 * @func: called before and after each sleep; must not free the watch
 *
 * Returns: (transfer full): a watch, which connects to logind asynchronously
 */
InfSleepWatch *
inf_sleep_watch_new (GDBusConnection *connection, InfSleepWatchFunc func, gpointer data)
{
  InfSleepWatch *watch = g_new0 (InfSleepWatch, 1);

  watch->func = func;
  watch->data = data;
  watch->lock_fd = -1;
  watch->cancellable = g_cancellable_new ();
  if (connection)
    subscribe_to_logind (watch, connection);
  else
    g_bus_get (G_BUS_TYPE_SYSTEM, watch->cancellable, on_bus, watch);
  return watch;
}

void
inf_sleep_watch_free (InfSleepWatch *watch)
{
  if (!watch)
    return;
  g_cancellable_cancel (watch->cancellable);
  g_clear_handle_id (&watch->timer, g_source_remove);
  if (watch->subscription)
    g_dbus_connection_signal_unsubscribe (watch->connection, watch->subscription);
  inf_fd_clear (&watch->lock_fd);
  g_clear_object (&watch->connection);
  g_object_unref (watch->cancellable);
  g_free (watch);
}
