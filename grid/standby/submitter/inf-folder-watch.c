#include "grid/standby/submitter/inf-folder-watch.h"

/* The user's other programs need inotify watches too. */
#define MAX_MONITORS 500
#define QUIET_US (3 * G_TIME_SPAN_SECOND)
#define MAX_BURST_US (15 * G_TIME_SPAN_SECOND)
#define POLL_S 300

G_DEFINE_FINAL_TYPE (InfFolderWatch, inf_folder_watch, G_TYPE_OBJECT)

static void
inf_folder_watch_finalize (GObject *object)
{
  InfFolderWatch *self = INF_FOLDER_WATCH (object);

  inf_folder_watch_clear (self);
  g_hash_table_unref (self->monitors);
  G_OBJECT_CLASS (inf_folder_watch_parent_class)->finalize (object);
}

static void
inf_folder_watch_class_init (InfFolderWatchClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_folder_watch_finalize;
  g_signal_new ("changed", INF_TYPE_FOLDER_WATCH, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
}

static void
inf_folder_watch_init (InfFolderWatch *self)
{
  self->monitors = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_object_unref);
}

static void
on_changed (GFileMonitor *monitor, GFile *file, GFile *other, GFileMonitorEvent event,
            InfFolderWatch *self)
{
  gint64 now_us = g_get_monotonic_time ();

  /* Reading a job's files can change their attributes. */
  if (event == G_FILE_MONITOR_EVENT_ATTRIBUTE_CHANGED)
    return;
  if (now_us - self->changed_us > QUIET_US)
    self->burst_us = now_us;
  if (now_us - self->burst_us < MAX_BURST_US)
    self->n_edits++;
  self->changed_us = now_us;
  self->n_changes++;
  g_signal_emit_by_name (self, "changed");
}

static gboolean
on_timer (gpointer user_data)
{
  InfFolderWatch *self = user_data;

  self->n_changes++;
  g_signal_emit_by_name (self, "changed");
  return G_SOURCE_CONTINUE;
}

void
inf_folder_watch_add (InfFolderWatch *self, const char *const *paths)
{
  if (self->timer == 0)
    self->timer = g_timeout_add_seconds (POLL_S, on_timer, self);
  for (; *paths && g_hash_table_size (self->monitors) < MAX_MONITORS; paths++)
    {
      if (g_hash_table_contains (self->monitors, *paths))
        continue;
      g_autoptr (GFile) folder = g_file_new_for_path (*paths);
      GFileMonitor *monitor = g_file_monitor_directory (folder, G_FILE_MONITOR_NONE, NULL, NULL);
      if (!monitor)
        continue;
      g_signal_connect_object (monitor, "changed", G_CALLBACK (on_changed), self, 0);
      g_hash_table_insert (self->monitors, g_strdup (*paths), monitor);
    }
}

void
inf_folder_watch_clear (InfFolderWatch *self)
{
  g_clear_handle_id (&self->timer, g_source_remove);
  g_hash_table_remove_all (self->monitors);
}
