#pragma once

#include "results/inf-result-manifest.h"

/* In place of a checkpoint's number of tasks, this stands for the final outputs of a batch. */
#define INF_MERGE_FINAL_OUTPUTS 0

/**
 * InfMergeRecord:
 * @batch: the number of the batch that was merged, or 0 after an export
 * @outputs: (element-type InfResultManifestOutput): the new state of those that have changed
 * @inputs: (element-type InfTreeEntry): the submitted versions of new outputs
 * @missing: (element-type InfResultManifestMissing): the new entries
 * @removed: the inputs that the batch removed. Earlier outputs at these paths are gone. An entry
 *   that starts with "/" is a path in the result, and not a job path
 * @n_tasks: the number of tasks in the merged checkpoint, or %INF_MERGE_FINAL_OUTPUTS
 *
 * An atomic change to the unfinished result of an array. The other fields are the manifest's.
 */
typedef struct
{
  guint batch;
  GPtrArray *outputs;
  GPtrArray *inputs;
  GPtrArray *missing;
  char **removed;
  guint64 n_missing;
  guint64 n_temporary;
  guint64 n_harmless;
  guint creating_attempt;
  gboolean has_match;
  guint n_tasks;
} InfMergeRecord;

int inf_merge_journal_open (int dir_fd, GError **error);
gboolean inf_merge_journal_read (int fd, guint64 *offset, InfMergeRecord **ret_record,
                                 GError **error);
gboolean inf_merge_journal_write (int fd, guint64 *offset, const InfMergeRecord *record,
                                  GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfMergeRecord, inf_record_unref)
