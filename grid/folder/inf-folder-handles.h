#pragma once

#include "grid/folder/inf-folder-message.h"
#include "grid/folder/inf-folder-fd.h"

#include <dirent.h>

typedef enum
{
  INF_FOLDER_UNLEASED,
  INF_FOLDER_LEASED,   /* by F_SETLEASE: whoever wants to write to the file has to wait */
  INF_FOLDER_RECALLED, /* somebody does, and the client has yet to confirm that it knows */
} InfFolderLeaseState;

/**
 * InfFolderHandle:
 * @is_cached: whether the client reads it through its page cache
 * @listing: (nullable): of a directory; owns @fd
 * @unsent: (nullable): the entry of it that had no room in the last answer
 * @listing_offset: where that answer ended
 *
 * A file that a client has open.
 */
typedef struct
{
  guint64 id;
  guint64 node_id;
  int fd;
  InfFolderLeaseState lease;
  gboolean is_cached;
  DIR *listing;
  const struct dirent *unsent;
  guint64 listing_offset;
} InfFolderHandle;

/* All of one client, with their leases and locks. RLIMIT_NOFILE bounds their number. */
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
