#pragma once

#include "grid/folder/inf-folder-message.h"

/* How long a process that is killed, or closes a file, still waits for the server. */
#define INF_FOLDER_PATIENCE_US G_USEC_PER_SEC

/**
 * InfFolderClientFuncs:
 * @to_kernel: takes messages for /dev/fuse
 * @to_server: takes those for the server; none before a process needs it
 * @is_killed: whether the thread that a request names has a signal that ends it
 */
typedef struct
{
  InfFolderSendFunc to_kernel;
  InfFolderSendFunc to_server;
  gboolean (*is_killed) (guint32 pid, gpointer user_data);
} InfFolderClientFuncs;

/* Stands between this machine's kernel and a server, which it does not trust. */
typedef struct _InfFolderClient InfFolderClient;

InfFolderClient *inf_folder_client_new (int inputs_fd, gboolean has_one_rank,
                                        const InfFolderClientFuncs *funcs, gpointer user_data);
void inf_folder_client_free (InfFolderClient *client);

void inf_folder_client_take_request (InfFolderClient *client, const guint8 *data, gsize size_bytes,
                                     gint64 now_us);
gboolean inf_folder_client_take_answer (InfFolderClient *client, const guint8 *data,
                                        gsize size_bytes);
int inf_folder_client_expire (InfFolderClient *client, gint64 now_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFolderClient, inf_folder_client_free)
