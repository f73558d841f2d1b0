#pragma once

#include "grid/runtime/folder/inf-folder-message.h"

/* How long a process that was killed, or is closing a file, keeps waiting for a reply from the
 * shared folder's server. */
#define INF_FOLDER_INTERRUPT_TIMEOUT_US G_USEC_PER_SEC

/**
 * InfFolderClientFuncs:
 * @to_kernel: sends a message to /dev/fuse
 * @to_server: sends a message to the server; not called until a process needs the server
 * @is_killed: returns whether the thread that made a request has a fatal signal pending
 */
typedef struct
{
  InfFolderSendFunc to_kernel;
  InfFolderSendFunc to_server;
  gboolean (*is_killed) (guint32 pid, gpointer user_data);
} InfFolderClientFuncs;

/* Forwards FUSE messages between the local kernel and an untrusted server. */
typedef struct _InfFolderClient InfFolderClient;

InfFolderClient *inf_folder_client_new (int inputs_fd, gboolean has_one_rank,
                                        const InfFolderClientFuncs *funcs, gpointer user_data);
void inf_folder_client_free (InfFolderClient *client);

void inf_folder_client_handle_request (InfFolderClient *client, const guint8 *data,
                                       gsize size_bytes, gint64 now_us);
gboolean inf_folder_client_handle_reply (InfFolderClient *client, const guint8 *data,
                                         gsize size_bytes);
int inf_folder_client_expire (InfFolderClient *client, gint64 now_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFolderClient, inf_folder_client_free)
