#pragma once

#include "libinfinity/views/inf-notices.h"
#include "results/inf-result-manifest.h"

/* Each function adds the notices about one aspect of a result to @notices, if there are any. */

void inf_result_notice_add_missing (GPtrArray *notices, const InfResultManifest *manifest);
void inf_result_notice_add_renamed (GPtrArray *notices, const InfResultManifest *manifest);
void inf_result_notice_add_unexported (GPtrArray *notices, const InfResultManifest *manifest,
                                       const char *folder, GHashTable *offered);
void inf_result_notice_add_limit (GPtrArray *notices, const InfResultManifest *manifest);
gboolean inf_result_notice_add_merged (GPtrArray *notices, const InfResultManifest *manifest,
                                       const char *folder);
void inf_result_notice_add_patterns (GPtrArray *notices, const InfResultManifest *manifest);

GPtrArray *inf_result_notice_list_failed (const InfResultManifest *manifest);
