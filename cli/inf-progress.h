#pragma once

#include <glib.h>

#define INF_PROGRESS_UNKNOWN (-1.0)
/* Without a terminal, a long transfer is reported this often. */
#define INF_PROGRESS_INTERVAL_US (30 * G_TIME_SPAN_SECOND)

typedef struct _InfProgress InfProgress;

InfProgress *inf_progress_new (void);
InfProgress *inf_progress_new_delayed (void);
void inf_progress_free (InfProgress *progress);

void inf_progress_update (InfProgress *progress, const char *label, double fraction,
                          const char *detail);
void inf_progress_count (InfProgress *progress, const char *label, guint n_done, guint n_all);
void inf_progress_hide (InfProgress *progress);

char *inf_progress_render_bar (const char *label, double fraction, const char *detail, gsize width);
char *inf_progress_render_line (const char *label, double fraction);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfProgress, inf_progress_free)
