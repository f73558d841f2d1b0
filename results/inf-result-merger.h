#pragma once

#include "results/inf-change.h"
#include "results/inf-results.h"

/* Builds a job's result, one change at a time. All functions block. After an error, free the
 * object and start again with a new one. */
typedef struct _InfResultMerger InfResultMerger;

/**
 * InfContentFunc:
 * @ret_is_verified: (out): whether the file is known to match @object, so that it need not be
 *   hashed
 *
 * May run in several threads at once.
 *
 * Returns: (transfer full): a descriptor for reading the content of an output, or -1
 */
typedef int (*InfContentFunc) (const InfObject *object, gboolean *ret_is_verified,
                               gpointer user_data, GError **error);

/**
 * InfMergeJob:
 * @manifest: describes the job, and receives its files and totals
 * @exports_early: whether outputs may be exported before the job ends
 *
 * What a merger knows about its job while it is open.
 */
typedef struct
{
  InfResultManifest *manifest;
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  gboolean exports_early;
  InfContentFunc open_content;
  gpointer user_data;
} InfMergeJob;

InfResultMerger *inf_result_merger_new (InfResults *results);
void inf_result_merger_free (InfResultMerger *self);

gboolean inf_result_merger_open (InfResultMerger *self, const InfMergeJob *job, GError **error);
void inf_result_merger_close (InfResultMerger *self);

gboolean inf_result_merger_merge (InfResultMerger *self, const InfChange *change, GError **error);
gboolean inf_result_merger_export (InfResultMerger *self, InfExportSummary **report,
                                   GError **error);
gboolean inf_result_merger_complete (InfResultMerger *self, const InfTree *project,
                                     const InfTree *inputs, InfExportSummary **report,
                                     GError **error);

const InfTree *inf_result_merger_read (InfResultMerger *self, const char *name, GError **error);
InfResultManifest *inf_result_merger_load (InfResults *results, const char *name, GError **error);
char **inf_result_merger_list_final_removals (InfResults *results, const char *name);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfResultMerger, inf_result_merger_free)
