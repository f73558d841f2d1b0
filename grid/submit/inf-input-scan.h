#pragma once

#include "common/inf-copy.h"
#include "grid/job/inf-file-list.h"

/**
 * InfInputScan:
 * @files: everything that belongs in /job, except the first program. Regular files have a size, but
 *   no hash yet
 * @sources: (element-type utf8 filename): the path of a regular file in /job → its local path
 * @skipped: (element-type utf8): the paths in /job of filtered entries and dangling links, those
 *   nearest to the top first. A directory ends with "/"
 *
 * The result of walking a job's inputs.
 */
typedef struct
{
  InfFileList *files;
  GHashTable *sources;
  GPtrArray *skipped;
} InfInputScan;

InfInputScan *inf_input_scan_run (const InfJobSpec *spec, InfCopy *copy, GError **error);
void inf_input_scan_free (InfInputScan *scan);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfInputScan, inf_input_scan_free)
