#pragma once

#include "client-app/inf-client-model.h"

#include <gtk/gtk.h>

#define INF_TYPE_DOWNLOAD (inf_download_get_type ())
G_DECLARE_FINAL_TYPE (InfDownload, inf_download, INF, DOWNLOAD, InfItem)

void inf_download_export (InfDownload *self, GtkWindow *window, InfClientModel *model,
                          const char *result, const char *file);
void inf_download_archive (InfDownload *self, GtkWindow *window, InfClientModel *model,
                           const char *result, const char *suffix);
void inf_download_cancel (InfDownload *self);
