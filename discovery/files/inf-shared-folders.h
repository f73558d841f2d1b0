#pragma once

#include "discovery/files/inf-owner-files.h"
#include "libinfinity/views/inf-file-view.h"

/**
 * InfSharedFolders:
 *
 * The folders and single files that the owner shares with the grid in place, without copying them.
 * This object monitors them, hashes new and changed files in a thread, and updates #InfOwnerFiles.
 * Use it only from the main context.
 */
typedef struct _InfSharedFolders InfSharedFolders;

InfSharedFolders *inf_shared_folders_new (const char *state_dir, InfStore *store);
void inf_shared_folders_start (InfSharedFolders *folders, InfOwnerFiles *owner_files);
void inf_shared_folders_rescan (InfSharedFolders *folders);
void inf_shared_folders_free (InfSharedFolders *folders);

void inf_shared_folders_get_state (InfSharedFolders *folders, InfFoldersView *ret_state);
void inf_shared_folders_set_async (InfSharedFolders *folders, const char *path, gboolean is_shared,
                                   GAsyncReadyCallback callback, gpointer user_data);
