#pragma once

#include "client-app/jobs/inf-result-panel.h"

#include <adwaita.h>

#define INF_TYPE_GALLERY (inf_gallery_get_type ())
G_DECLARE_FINAL_TYPE (InfGallery, inf_gallery, INF, GALLERY, GtkBox)

void inf_gallery_set_result (InfGallery *self, InfJobResult *result);
