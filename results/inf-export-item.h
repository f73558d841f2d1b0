#pragma once

#include "results/inf-append-journal.h"
#include "results/inf-export-rules.h"

#include <sys/stat.h>

/**
 * InfExportItem:
 * @output: a copy of the manifest's. Its path is relative to the destination directory, whereas
 *   @facts has the job path. It comes first, so that a list of items can serve as an #InfTree
 * @merge: the output's state in the manifest itself, which the export updates
 * @result_path: the path in the result's folder
 * @linked_path: (nullable): the job path that a link leads to
 * @input: (nullable): the job's input with the same path
 * @input_bytes: the size of @input, or 0
 * @existing: the file at the destination when @decision was made; `st_mode` is 0 if there was none
 * @append: how the job's lines are delivered. It is complete once the journal has it
 *
 * One output on its way to a destination. The paths, except @linked_path, belong to the manifest.
 */
typedef struct
{
  InfResultManifestOutput output;
  InfResultMergeState *merge;
  const char *result_path;
  char *linked_path;
  const InfTreeEntry *input;
  guint64 input_bytes;
  struct stat existing;
  InfExportFacts facts;
  InfExportDecision decision;
  InfAppend append;
} InfExportItem;

GPtrArray *inf_export_items_new (const InfResultManifest *manifest);
gboolean inf_export_items_select (GPtrArray *items, const char *result_name, char **names,
                                  GError **error);

gboolean inf_export_item_is_to_be_written (const InfExportItem *item);
void inf_export_item_fail (InfExportItem *item, InfExportSummary *report, GError *error);
