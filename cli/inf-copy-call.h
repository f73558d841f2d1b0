#pragma once

#include "cli/inf-progress.h"
#include "libinfinity/client/inf-client.h"

/* The id of this process's copy operation. The CLI never runs more than one at a time. */
#define INF_COPY_ID "copy"

void inf_copy_call_show_progress (InfProgress *progress, const char *verb, guint64 done_bytes,
                                  guint64 total_bytes);
GVariant *inf_copy_call (gpointer proxy, const char *method, GVariant *arguments,
                         gboolean shows_progress, GError **error);
