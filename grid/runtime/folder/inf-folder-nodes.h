#pragma once

#include "grid/runtime/folder/inf-folder-handles.h"

/* Maps one client's FUSE node ids to files. */
typedef struct _InfFolderNodes InfFolderNodes;

InfFolderNodes *inf_folder_nodes_new (int root_fd, InfFolderHandles *handles, guint max_nodes);
void inf_folder_nodes_free (InfFolderNodes *nodes);

guint64 inf_folder_nodes_add (InfFolderNodes *nodes, guint64 parent_id, const char *name,
                              const struct statx *info);
void inf_folder_nodes_move (InfFolderNodes *nodes, guint64 parent_id, const char *name,
                            const struct statx *info);
void inf_folder_nodes_retire (InfFolderNodes *nodes, const struct statx *info);
void inf_folder_nodes_forget (InfFolderNodes *nodes, guint64 id, guint64 n_lookups);
InfFolderFd inf_folder_nodes_open (InfFolderNodes *nodes, guint64 id);
gboolean inf_folder_nodes_renew_cache (InfFolderNodes *nodes, guint64 id, int fd);
void inf_folder_nodes_note_recall (InfFolderNodes *nodes, guint64 id);
gboolean inf_folder_nodes_was_recalled (InfFolderNodes *nodes, guint64 id);

void inf_folder_nodes_pin (InfFolderNodes *nodes, guint64 id, int fd);
gboolean inf_folder_nodes_expire_pins (InfFolderNodes *nodes);
