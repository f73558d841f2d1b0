#pragma once

#include "results/inf-result-draft.h"
#include "results/inf-result-merger.h"

/* Adds or removes the files of one change, and decides what happens where one meets an earlier
 * output. */
typedef struct _InfFileMerger InfFileMerger;

InfFileMerger *inf_file_merger_new (InfResultDraft *draft, const InfMergeJob *job,
                                    const InfChange *change);
void inf_file_merger_free (InfFileMerger *self);
bool inf_merge_job_wants (const InfMergeJob *job, const InfResultManifestOutput *output);
gboolean inf_file_merger_remove (InfFileMerger *self, const char *job_path, GError **error);
void inf_file_merger_copy_ahead (InfFileMerger *self, const GPtrArray *files);
gboolean inf_file_merger_add (InfFileMerger *self, const InfTreeEntry *file, GError **error);
gboolean inf_file_merger_forget_appended_lines (InfFileMerger *self, InfResults *results,
                                                GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFileMerger, inf_file_merger_free)
