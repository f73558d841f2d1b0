#pragma once

#include "discovery/files/inf-owner-files.h"

/**
 * InfSharedFolders:
 *
 * Folders, or single files, that the owner shares where they lie. It watches them, hashes what is
 * new or has changed in a thread, and keeps the owner's files in step. Belongs to the main context.
 */
typedef struct _InfSharedFolders InfSharedFolders;

/**
 * InfSharingState:
 * @roots: (transfer none): what is shared
 * @n_files: that others can find in them
 * @n_left_out: that can't be read, or whose names can't be shown
 * @is_busy: whether the folders are being looked through
 * @left_bytes: still to be hashed, as far as known
 */
typedef struct
{
  const char *const *roots;
  guint n_files;
  guint n_left_out;
  gboolean is_busy;
  guint64 left_bytes;
} InfSharingState;

InfSharedFolders *inf_shared_folders_new (const char *state_dir, InfStore *store);
void inf_shared_folders_start (InfSharedFolders *folders, InfOwnerFiles *owner_files);
void inf_shared_folders_rescan (InfSharedFolders *folders);
void inf_shared_folders_free (InfSharedFolders *folders);

void inf_shared_folders_look (InfSharedFolders *folders, InfSharingState *ret_state);
void inf_shared_folders_set_async (InfSharedFolders *folders, const char *path, gboolean is_shared,
                                   GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_shared_folders_set_finish (GAsyncResult *result, GError **error);
