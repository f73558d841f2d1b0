#pragma once

#include "common/inf-copy.h"
#include "libinfinity/views/inf-result-view.h"
#include "results/inf-export-summary.h"
#include "results/inf-provenance.h"
#include "results/inf-result-manifest.h"

#include <glib.h>

/* Reserved names in a result's folder. An output with one of these names goes to from-tasks/. */
#define INF_RESULTS_MANIFEST "manifest.json"
#define INF_RESULTS_MANIFEST_HASH "manifest.sha256"
#define INF_RESULTS_LOG "log.txt"
#define INF_RESULTS_BACKUP "replaced-inputs"

typedef struct _InfResults InfResults;

InfResults *inf_results_new (const char *dir, InfProvenance *provenance);
InfResults *inf_results_ref (InfResults *results);
void inf_results_unref (InfResults *results);

InfProvenance *inf_results_get_provenance (InfResults *results);
char *inf_results_get_path (InfResults *results, const char *name);
gboolean inf_results_add_log (InfResults *results, const char *name, const char *path,
                              GError **error);
gboolean inf_results_finish (InfResults *results, const char *name,
                             const InfResultManifest *manifest, GError **error);
gboolean inf_results_save_notices (InfResults *results, const char *name, GPtrArray *notices,
                                   GError **error);
GPtrArray *inf_results_load_notices (InfResults *results, const char *name);

GStrv inf_results_list (InfResults *results, GError **error);
InfResultManifest *inf_results_load (InfResults *results, const char *name, GError **error);
gboolean inf_results_has_originals (InfResults *results, const char *name);
gboolean inf_results_set_undelivered (InfResults *results, const char *name,
                                      gboolean is_undelivered, GError **error);
gboolean inf_results_is_undelivered (InfResults *results, const char *name);
guint64 inf_results_get_size_bytes (InfResults *results, const char *name);
guint64 inf_results_estimate_size_bytes (InfResults *results, const char *name);
guint64 inf_results_get_total_bytes (InfResults *results);
GPtrArray *inf_results_verify (InfResults *results, const char *name, GError **error);
int inf_results_open_output (InfResults *results, const char *name, const char *path,
                             guint64 *ret_size_bytes, GError **error);
InfExportSummary *inf_results_export (InfResults *results, const char *name,
                                      const char *const *outputs, const char *to_dir,
                                      gboolean force, InfCopy *copy, GError **error);
void inf_results_apply_deletions (InfResults *results, const InfResultManifest *manifest,
                                  InfExportSummary *report);
gboolean inf_results_remove (InfResults *results, const char *name, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfResults, inf_results_unref)
