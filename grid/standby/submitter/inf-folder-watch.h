#pragma once

#include <gio/gio.h>

#define INF_TYPE_FOLDER_WATCH (inf_folder_watch_get_type ())
G_DECLARE_FINAL_TYPE (InfFolderWatch, inf_folder_watch, INF, FOLDER_WATCH, GObject)

/**
 * InfFolderWatch:
 * @n_changes: rises whenever the user's files may have changed
 * @n_edits: likewise, unless the changes have gone on for long. A program that keeps writing a file
 * must not keep its user from switching off
 *
 * Watches the folders that held jobs read. The fields are read-only.
 *
 * Signals:
 * `changed`
 */
struct _InfFolderWatch
{
  GObject parent;

  guint n_changes;
  guint n_edits;

  /*< private >*/
  GHashTable *monitors; /* path → GFileMonitor */
  gint64 changed_us;
  gint64 burst_us; /* the first change after a quiet time */
  guint timer;     /* stands in for the folders without a monitor */
};

void inf_folder_watch_add (InfFolderWatch *self, const char *const *paths);
void inf_folder_watch_clear (InfFolderWatch *self);
