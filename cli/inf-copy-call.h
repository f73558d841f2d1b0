#pragma once

#include "cli/inf-progress.h"
#include "libinfinity/inf-client.h"

/* What this program calls the copy that it has under way: it never has two. */
#define INF_COPY_ID "copy"

void inf_copy_call_show_progress (InfProgress *progress, const char *verb, guint64 done_bytes,
                                  guint64 total_bytes);
GVariant *inf_copy_call (InfClient *client, gpointer proxy, const char *method, GVariant *arguments,
                         gboolean shows_progress, GError **error);
