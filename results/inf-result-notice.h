#pragma once

#include "results/inf-export-summary.h"
#include "results/inf-result-manifest.h"

/* A notice warns the submitter about anything unexpected in a result. It has one message per
 * line and no final newline. Each function appends nothing if there is nothing to report. */

void inf_result_notice_add (GString *notice, const char *format, ...) G_GNUC_PRINTF (2, 3);
void inf_result_notice_add_missing (GString *notice, const InfResultManifest *manifest,
                                    gboolean has_lost_data);
void inf_result_notice_add_unexported (GString *notice, const InfResultManifest *manifest);
GPtrArray *inf_result_notice_list_failed (const InfResultManifest *manifest);
void inf_result_notice_add_limit (GString *notice, const InfResultManifest *manifest);
gboolean inf_result_notice_add_merged (GString *notice, const InfResultManifest *manifest,
                                       const char *folder);
void inf_result_notice_add_patterns (GString *notice, const InfResultManifest *manifest);
char *inf_result_notice_format_export (const InfExportSummary *report, InfExportNote first,
                                       InfExportNote last);
