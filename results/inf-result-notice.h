#pragma once

#include "results/inf-export-summary.h"
#include "results/inf-result-manifest.h"

/**
 * InfResultNotice:
 * @text: one message per line, each of which a hint may follow. It has no final newline
 * @lists: (element-type InfNoticeListView): the files of each message, which names only a few
 *
 * Warns the submitter about anything unexpected in a result. Each function adds nothing if there is
 * nothing to report.
 */
typedef struct
{
  GString *text;
  GPtrArray *lists;
} InfResultNotice;

InfResultNotice *inf_result_notice_new (const char *text);
void inf_result_notice_free (InfResultNotice *notice);

void inf_result_notice_add (InfResultNotice *notice, const char *format, ...) G_GNUC_PRINTF (2, 3);
void inf_result_notice_add_missing (InfResultNotice *notice, const InfResultManifest *manifest,
                                    gboolean has_lost_data);
void inf_result_notice_add_unexported (InfResultNotice *notice, const InfResultManifest *manifest,
                                       const char *folder, GHashTable *offered);
GPtrArray *inf_result_notice_list_failed (const InfResultManifest *manifest);
void inf_result_notice_add_limit (InfResultNotice *notice, const InfResultManifest *manifest);
gboolean inf_result_notice_add_merged (InfResultNotice *notice, const InfResultManifest *manifest,
                                       const char *folder);
void inf_result_notice_add_patterns (InfResultNotice *notice, const InfResultManifest *manifest);
void inf_result_notice_add_export (InfResultNotice *notice, const InfExportSummary *report,
                                   InfExportNote first, InfExportNote last);
char *inf_result_notice_format_export (const InfExportSummary *report, InfExportNote first,
                                       InfExportNote last);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfResultNotice, inf_result_notice_free)
