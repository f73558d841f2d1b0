#pragma once

#include "results/inf-export-summary.h"

void inf_export_notices_add (GPtrArray *notices, const InfExportSummary *report);
void inf_export_notices_add_links (GPtrArray *notices, const InfCause *notice, GPtrArray *links);
GVariant *inf_export_summary_to_variant (const InfExportSummary *report);
