#pragma once

#include "client-app/inf-client-model.h"

#include <gtk/gtk.h>

#define INF_TYPE_RESULT_DOWNLOAD (inf_result_download_get_type ())
G_DECLARE_FINAL_TYPE (InfResultDownload, inf_result_download, INF, RESULT_DOWNLOAD, InfItem)

void inf_result_download_export (InfResultDownload *self, GtkWindow *window, InfClientModel *model,
                                 const char *result, const char *file);
void inf_result_download_cancel (InfResultDownload *self);
