#pragma once

#include "results/inf-results.h"

int inf_results_open_folder (InfResults *results, const char *name, GError **error);
InfResultManifest *inf_results_parse_manifest (InfResults *results, const char *name,
                                               GError **error);
InfResultManifestOutput *inf_results_write (int dir_fd, InfResultManifest *manifest,
                                            const InfResultManifestHost *host,
                                            const InfTreeEntry *file, const char *result_path,
                                            int fd, gboolean is_verified, GError **error);
InfExportSummary *inf_results_export_merged (InfResults *results, const InfResultManifest *manifest,
                                             InfTree *outputs, const char *to_dir, gboolean force);
