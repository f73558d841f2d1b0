#pragma once

#include <adwaita.h>

#define INF_TYPE_LOG_VIEW (inf_log_view_get_type ())

G_DECLARE_FINAL_TYPE (InfLogView, inf_log_view, INF, LOG_VIEW, AdwBin)

void inf_log_view_append (InfLogView *self, const guint8 *data, gsize size_bytes);
void inf_log_view_clear (InfLogView *self);
void inf_log_view_set_empty (InfLogView *self, const char *title, const char *description);
void inf_log_view_set_loading (InfLogView *self, gboolean is_loading);
void inf_log_view_set_error (InfLogView *self, const char *problem);
void inf_log_view_mark_truncated (InfLogView *self);
void inf_log_view_set_path (InfLogView *self, const char *path);
void inf_log_view_search (InfLogView *self);
