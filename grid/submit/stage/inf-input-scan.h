#pragma once

#include "common/inf-copy.h"
#include "grid/software/inf-manifest.h"
#include "grid/submit/stage/inf-input-check.h"
#include "libinfinity/spec/inf-file-list.h"
#include "results/inf-provenance.h"

/**
 * InfInputScan:
 * @files: everything that belongs in the job folder, except the first program. Regular files have a
 *   size, but no hash yet
 * @sources: (element-type utf8 filename): the job path of a regular file → its local path
 * @versions: the entry of a regular file → its #InfFileVersion
 * @program_paths: (element-type utf8): the job path of the first program, then those of the spec's
 *   commands; "" for a program that is not in the job folder
 * @shared_paths: (array zero-terminated=1): the absolute paths at which the job folder is mounted
 * @skipped: (element-type utf8): the job paths of filtered entries and dangling links, those
 *   nearest to the top first. A directory ends with "/"
 * @n_skipped_visible: how many are %INF_INPUT_SKIPPED_VISIBLE; these precede the others
 * @skipped_folders: (element-type utf8): the exact job paths of the skipped directories, and of
 *   those that are sent as software
 * @task_values: (nullable) (element-type utf8): the files or lines of an array
 * @task_paths: (nullable) (array zero-terminated=1): as in #InfJobSnapshot
 *
 * The result of walking a job's inputs.
 */
typedef struct
{
  InfFileList *files;
  GHashTable *sources;
  GHashTable *versions;
  GPtrArray *program_paths;
  char **shared_paths;
  GPtrArray *skipped;
  guint n_skipped_visible;
  GPtrArray *skipped_folders;
  GPtrArray *task_values;
  char **task_paths;
  guint64 divided_bytes; /* the size of the files in those paths */

  /*< private >*/
  guint n_own_files; /* those that no job delivered */
  guint64 own_bytes;
} InfInputScan;

InfInputScan *inf_input_scan_run (const InfJobSpec *spec, const InfManifest *manifest,
                                  InfProvenance *provenance, InfCopy *copy, GError **error);
gboolean inf_input_scan_count (const InfJobSpec *spec, InfProvenance *provenance,
                               InfInputCheck *check, GError **error);
char **inf_input_scan_dup_skipped (const InfInputScan *scan, guint max_paths);
void inf_input_scan_free (InfInputScan *scan);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfInputScan, inf_input_scan_free)
