#pragma once

#include "discovery/files/inf-owner-files.h"

/**
 * InfSharedFolders:
 *
 * The folders and single files that the owner shares with the grid in place, without copying them.
 * This object monitors them, hashes new and changed files in a thread, and updates #InfOwnerFiles.
 * Use it only from the main context.
 */
typedef struct _InfSharedFolders InfSharedFolders;

/**
 * InfSharingState:
 * @roots: (transfer none): the shared paths
 * @n_files: the number of files that other nodes can find
 * @n_skipped: the number of files that are unreadable, have an unsafe name or exceed the limit of
 *   100,000 files
 * @is_busy: whether a scan is in progress
 * @left_bytes: how many bytes the scan still has to hash, as far as is known
 */
typedef struct
{
  const char *const *roots;
  guint n_files;
  guint n_skipped;
  gboolean is_busy;
  guint64 left_bytes;
} InfSharingState;

InfSharedFolders *inf_shared_folders_new (const char *state_dir, InfStore *store);
void inf_shared_folders_start (InfSharedFolders *folders, InfOwnerFiles *owner_files);
void inf_shared_folders_rescan (InfSharedFolders *folders);
void inf_shared_folders_free (InfSharedFolders *folders);

void inf_shared_folders_get_state (InfSharedFolders *folders, InfSharingState *ret_state);
void inf_shared_folders_set_async (InfSharedFolders *folders, const char *path, gboolean is_shared,
                                   GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_shared_folders_set_finish (GAsyncResult *result, GError **error);
