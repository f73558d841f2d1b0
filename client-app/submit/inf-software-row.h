#pragma once

#include "libinfinity/client/inf-service.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-plan-view.h"

#include <adwaita.h>

#define INF_TYPE_SOFTWARE_ROW (inf_software_row_get_type ())
G_DECLARE_FINAL_TYPE (InfSoftwareRow, inf_software_row, INF, SOFTWARE_ROW, AdwExpanderRow)

void inf_software_row_set_request (InfSoftwareRow *self, InfService *service,
                                   const InfJobSpec *spec);
gboolean inf_software_row_is_pending (InfSoftwareRow *self);
const InfPreviewView *inf_software_row_get_preview (InfSoftwareRow *self);
const char *inf_software_row_get_problem (InfSoftwareRow *self);
