#pragma once

#include "widgets/preview/inf-preview-load.h"

#include <adwaita.h>

#define INF_TYPE_PREVIEW (inf_preview_get_type ())

G_DECLARE_FINAL_TYPE (InfPreview, inf_preview, INF, PREVIEW, AdwBin)

GtkWidget *inf_preview_new (gpointer source, InfPreviewOpenFunc open_file, const char *directory,
                            const char *name);
