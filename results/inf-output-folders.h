#pragma once

#include "results/inf-export-summary.h"
#include "results/inf-result-manifest.h"

void inf_output_folders_add (InfExportSummary *report, const InfResultManifest *manifest,
                             const char *job_path, const InfTreeEntry *entry);
void inf_output_folders_add_offered (InfExportSummary *report, const char *existing,
                                     const char *job_path, guint64 size_bytes);
char **inf_output_folders_list (const InfExportSummary *report);
char **inf_output_folders_find_unsent (const InfExportSummary *report,
                                       const InfResultManifest *manifest);
void inf_output_folders_truncate (char **folders, guint max_folders);
