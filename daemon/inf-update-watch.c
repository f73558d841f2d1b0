#include "daemon/inf-update-watch.h"

#include <glib/gstdio.h>

/* Wait after the last change, because the package manager may still be installing related files. */
#define SETTLE_MS 5000

struct _InfUpdateWatch
{
  char *path;
  GFileMonitor *monitor; /* NULL if the file cannot be monitored */
  GStatBuf first;
  guint timer;
  InfUpdateWatchFunc updated;
  gpointer user_data;
};

static gboolean
on_settled (gpointer user_data)
{
  InfUpdateWatch *watch = user_data;
  GStatBuf now;

  watch->timer = 0;
  gboolean is_removed = g_stat (watch->path, &now) != 0;
  if (is_removed || now.st_ino != watch->first.st_ino || now.st_mtime != watch->first.st_mtime)
    {
      g_clear_object (&watch->monitor);
      watch->updated (is_removed, watch->user_data);
    }
  return G_SOURCE_REMOVE;
}

static void
on_changed (GFileMonitor *monitor, GFile *file, GFile *other, GFileMonitorEvent event,
            gpointer user_data)
{
  InfUpdateWatch *watch = user_data;

  g_clear_handle_id (&watch->timer, g_source_remove);
  watch->timer = g_timeout_add (SETTLE_MS, on_settled, watch);
}

/**
 * inf_update_watch_new:
 * @updated: called once, a few seconds after @path was removed or replaced; may free the watch
 *
 * Returns: (transfer full): a new watch
 */
InfUpdateWatch *
inf_update_watch_new (const char *path, InfUpdateWatchFunc updated, gpointer user_data)
{
  InfUpdateWatch *watch = g_new0 (InfUpdateWatch, 1);
  g_autoptr (GFile) file = g_file_new_for_path (path);

  watch->path = g_strdup (path);
  watch->updated = updated;
  watch->user_data = user_data;
  if (g_stat (path, &watch->first) == 0)
    watch->monitor = g_file_monitor_file (file, G_FILE_MONITOR_WATCH_MOVES, NULL, NULL);
  if (watch->monitor)
    g_signal_connect (watch->monitor, "changed", G_CALLBACK (on_changed), watch);
  return watch;
}

void
inf_update_watch_free (InfUpdateWatch *watch)
{
  if (!watch)
    return;
  g_clear_handle_id (&watch->timer, g_source_remove);
  g_clear_object (&watch->monitor);
  g_free (watch->path);
  g_free (watch);
}
