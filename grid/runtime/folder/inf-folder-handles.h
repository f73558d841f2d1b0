#pragma once

#include "grid/runtime/folder/inf-folder-fd.h"
#include "grid/runtime/folder/inf-folder-message.h"

#include <dirent.h>

typedef enum
{
  INF_FOLDER_UNLEASED,
  INF_FOLDER_LEASED,   /* F_SETLEASE is held, so writers must wait */
  INF_FOLDER_RECALLED, /* a writer waits until the client confirms the lease's end */
} InfFolderLeaseState;

/**
 * InfFolderHandle:
 * @mapping_lock_fd: from inf_mapping_lock_take(), or negative
 * @is_cached: whether the client reads through its page cache
 * @listing: (nullable): the directory stream, if the file is a directory; owns @fd
 * @unsent: (nullable): the directory entry that did not fit in the last READDIRPLUS reply
 * @listing_offset: the directory offset at which that reply ended
 *
 * A file that a client has open.
 */
typedef struct
{
  guint64 id;
  guint64 node_id;
  int fd;
  int mapping_lock_fd;
  InfFolderLeaseState lease;
  gboolean is_cached;
  DIR *listing;
  const struct dirent *unsent;
  guint64 listing_offset;
} InfFolderHandle;

/* One client's open files, with their locks and file leases (F_SETLEASE). RLIMIT_NOFILE limits
 * the number of open files. */
typedef struct _InfFolderHandles InfFolderHandles;

InfFolderHandles *inf_folder_handles_new (void);
void inf_folder_handles_free (InfFolderHandles *handles);

InfFolderHandle *inf_folder_handles_add (InfFolderHandles *handles, guint64 node_id, int fd);
InfFolderHandle *inf_folder_handles_find (InfFolderHandles *handles, guint64 node_id, guint64 id);
InfFolderHandle *inf_folder_handles_find_any (InfFolderHandles *handles, guint64 node_id);
void inf_folder_handles_remove (InfFolderHandles *handles, InfFolderHandle *handle);

gboolean inf_folder_handles_are_leased (InfFolderHandles *handles, guint64 node_id);
GArray *inf_folder_handles_recall (InfFolderHandles *handles);

int inf_folder_handles_get_lock_fd (InfFolderHandles *handles, InfFolderHandle *handle,
                                    guint64 owner_id);
void inf_folder_handles_unlock (InfFolderHandles *handles, InfFolderHandle *handle,
                                guint64 owner_id);
