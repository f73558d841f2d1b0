#pragma once

#include "common/inf-copy.h"
#include "grid/detect/inf-input-names.h"
#include "grid/detect/inf-place-filter.h"
#include "grid/software/inf-manifest.h"
#include "grid/submit/inputs/inf-input-check.h"
#include "libinfinity/spec/inf-file-list.h"

/**
 * InfInputScan:
 * @files: everything that belongs in the job folder, except the first program. Regular files have a
 *   size, but no hash yet
 * @sources: (element-type utf8 filename): the job path of a regular file → its local path
 * @versions: the entry of a regular file → its #InfFileVersion
 * @program_paths: (element-type utf8): the job path of the first program, then those of the spec's
 *   commands; "" for a program that is not in the job folder
 * @shared_paths: (array zero-terminated=1): the absolute paths at which the job folder is mounted
 * @skipped: (element-type utf8): filtered entries, dangling links and unsent arguments, those
 *   nearest to the top first. A directory ends with "/"
 * @n_skipped_named: how many of those something names; these precede the others
 * @skipped_folders: (element-type utf8): the exact job paths of the skipped directories, and of
 *   those that are sent as software
 * @private_files: (element-type filename): the real paths of the entries that were skipped as
 * private
 * @task_values: (nullable) (element-type utf8): the files, lines or decimals of an array
 * @refused_match: (nullable): an array's list, or a match of its pattern, that is a link to a path
 *   that the job may not have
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
  guint n_skipped_named;
  GPtrArray *skipped_folders;
  GPtrArray *private_files;
  GPtrArray *task_values;
  char **task_paths;
  guint64 divided_bytes; /* the size of the files in those paths */
  char *refused_match;
} InfInputScan;

typedef enum
{
  INF_LINK_KEPT,   /* the job gets a link, so the target must be or become an input */
  INF_LINK_COPIED, /* the job gets the target's content in its place */
} InfLinkUse;

/* Returns: whether the job may have @real, which the local path @link leads to. The function may
 *   append to the spec's `chosen_inputs` */
typedef gboolean (*InfLinkFunc) (const char *link, const char *real, InfLinkUse use,
                                 gpointer user_data);

/**
 * InfScanRequest:
 * @spec: a valid job description
 * @manifest: (nullable): the job's software, whose files are left out
 * @task_values: (nullable): from inf_array_list_values()
 * @aliases: (element-type filename): other paths by which the job must reach its inputs
 * @unsent: (nullable) (element-type filename): as in #InfFileChoice
 */
typedef struct
{
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  const InfManifest *manifest;
  const InfInputNames *names;
  InfPlaceFilter *filter;
  GPtrArray *task_values;
  GPtrArray *aliases;
  InfLinkFunc decide_link;
  gpointer user_data;
  const GPtrArray *unsent;
  gboolean has_old_matches; /* a retry keeps its tasks, although their files may be gone */
} InfScanRequest;

InfInputScan *inf_input_scan_run (const InfScanRequest *request, InfCopy *copy, GError **error);
gboolean inf_input_scan_count (const InfScanRequest *request, InfInputCheck *check, GError **error);

typedef struct
{
  const char *path;
  guint n_files;
  guint64 size_bytes;
} InfInputAmount;

void inf_input_scan_measure (const InfJobSpec *spec, const InfJobFindings *findings,
                             InfInputAmount *amounts, guint n_amounts);
char **inf_input_scan_dup_skipped (const InfInputScan *scan, guint max_paths);
void inf_input_scan_free (InfInputScan *scan);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfInputScan, inf_input_scan_free)
