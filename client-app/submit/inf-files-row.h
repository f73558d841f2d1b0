#pragma once

#include "libinfinity/views/inf-plan-view.h"

#include <adwaita.h>

#define INF_TYPE_FILES_ROW (inf_files_row_get_type ())
G_DECLARE_FINAL_TYPE (InfFilesRow, inf_files_row, INF, FILES_ROW, AdwExpanderRow)

void inf_files_row_set_preview (InfFilesRow *self, const InfPreviewView *preview);
