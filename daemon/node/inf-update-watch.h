#pragma once

#include <gio/gio.h>

/**
 * InfUpdateWatch:
 *
 * Detects that the executable of a running program was replaced or removed.
 */
typedef struct _InfUpdateWatch InfUpdateWatch;

typedef void (*InfUpdateWatchFunc) (gboolean is_removed, gpointer user_data);

InfUpdateWatch *inf_update_watch_new (const char *path, InfUpdateWatchFunc updated,
                                      gpointer user_data);
void inf_update_watch_free (InfUpdateWatch *watch);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfUpdateWatch, inf_update_watch_free)
