#pragma once

#include "common/inf-copy.h"

#include <gio/gio.h>

#define INF_TYPE_COPY_TRACKER (inf_copy_tracker_get_type ())
G_DECLARE_FINAL_TYPE (InfCopyTracker, inf_copy_tracker, INF, COPY_TRACKER, GObject)

/**
 * InfCopyTracker:
 *
 * Tracks the file copies that worker threads are making for clients. A copy is identified by its
 * client and by an id that the client chose.
 *
 * Signals:
 * `progress` (gpointer client, const char *id, guint64 done_bytes, guint64 total_bytes)
 */

InfCopy *inf_copy_tracker_begin (InfCopyTracker *copies, gpointer client, const char *id,
                                 GError **error);
void inf_copy_tracker_end (InfCopyTracker *copies, InfCopy *copy);
gboolean inf_copy_tracker_cancel (InfCopyTracker *copies, gpointer client, const char *id,
                                  GError **error);

void inf_copy_tracker_stop_async (InfCopyTracker *copies, GAsyncReadyCallback callback,
                                  gpointer user_data);
