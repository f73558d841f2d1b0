#pragma once

#include <gtk/gtk.h>

#define INF_LOG_MAX_LINES 10000
/* Longer lines are split, because GTK lays out a whole line at once. */
#define INF_LOG_MAX_LINE_BYTES 2048

#define INF_TYPE_LOG_BUFFER (inf_log_buffer_get_type ())

G_DECLARE_FINAL_TYPE (InfLogBuffer, inf_log_buffer, INF, LOG_BUFFER, GtkTextBuffer)

void inf_log_buffer_append (InfLogBuffer *self, const guint8 *data, gsize size_bytes);
void inf_log_buffer_clear (InfLogBuffer *self);
gboolean inf_log_buffer_is_empty (InfLogBuffer *self);
gboolean inf_log_buffer_is_truncated (InfLogBuffer *self);
