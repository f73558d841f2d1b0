#pragma once

#include "common/inf-copy.h"
#include "discovery/files/inf-store-pins.h"
#include "grid/inf-job-context.h"
#include "libinfinity/spec/inf-file-list.h"

#include <gio/gio.h>

/**
 * InfStagedFiles:
 * @pins: keeps all the files in the store
 * @files: the contents of the job folder, except the first program
 * @packable: the result of inf_pack_list_inputs()
 * @list: the stored form of @files if it is too large for a message, otherwise all zero
 * @program_mtime_unix_ns: the modification time of the user's program
 * @program_path: the job path of the first program, or "" if it is not in the job folder
 * @shared_paths: (array zero-terminated=1): the absolute paths at which the job folder is mounted
 * @manifest: the manifest of the job's software environment, or all zero
 * @mounts_inputs: see #InfLeasePrepare
 */
typedef struct
{
  InfStorePins *pins;
  InfFileList *files;
  InfTree *packable;
  InfObject list;
  gint64 program_mtime_unix_ns;
  InfObject manifest;
  char *program_path;
  char **shared_paths;
  gboolean mounts_inputs;
  InfObject builtin; /* the program of a built-in task; otherwise zero */
} InfStagedFiles;

void inf_staged_files_hash_async (const InfJobContext *context, const InfJobSpec *spec,
                                  GBytes *snapshot, InfCopy *copy, GCancellable *cancellable,
                                  GAsyncReadyCallback callback, gpointer user_data);
InfStagedFiles *inf_staged_files_hash_finish (GAsyncResult *result, GError **error);

void inf_staged_files_free (InfStagedFiles *staged);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfStagedFiles, inf_staged_files_free)
