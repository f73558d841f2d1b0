#pragma once

#include "results/inf-result-manifest.h"

/* Tracks which byte ranges of an array's outputs come from failed tasks, so that a retry can remove
 * them. An empty part stands for a change that a retry cannot undo. */
typedef struct _InfFailedParts InfFailedParts;

#define INF_NO_LINES G_MAXUINT64

/**
 * InfMergedFile:
 * @entry: the output, as the batch wrote it
 * @sandbox_path: its absolute path in the job, by which the batch's report knows it
 * @result_path: the output in the result that it is merged into
 * @n_tasks: how many of the batch's tasks are being merged, or %INF_MERGE_FINAL_OUTPUTS
 * @lines_start: where the batch's lines begin in its own file, or %INF_NO_LINES if it added none
 * @result_start: where those lines begin in the result's file
 * @updated_fd: the batch's file, or -1 if tasks have only appended to it
 */
typedef struct
{
  const InfTreeEntry *entry;
  const char *sandbox_path;
  const char *result_path;
  guint n_tasks;
  guint64 lines_start;
  guint64 result_start;
  int updated_fd;
} InfMergedFile;

InfFailedParts *inf_failed_parts_new (void);
void inf_failed_parts_free (InfFailedParts *self);

void inf_failed_parts_set_report (InfFailedParts *self, const GPtrArray *parts);
void inf_failed_parts_add_reported (InfFailedParts *self, const InfMergedFile *file,
                                    InfResultMergeState *merge);
void inf_failed_parts_add_permanent (InfFailedParts *self, const char *path,
                                     InfResultMergeState *merge);

const char *inf_failed_parts_find_task (InfFailedParts *self, const char *sandbox_path,
                                        guint n_tasks);
GPtrArray *inf_failed_parts_get_uncommitted (InfFailedParts *self);
void inf_failed_parts_commit (InfFailedParts *self, const GPtrArray *parts);

guint inf_failed_parts_count_permanent (InfFailedParts *self, const char *path);
gboolean inf_failed_parts_has_lines (InfFailedParts *self, const char *path);
gboolean inf_failed_parts_copy_rest (InfFailedParts *self, const InfTreeEntry *output, int from_fd,
                                     int to_fd);
