#pragma once

#include "grid/runtime/folder/inf-folder-inputs.h"
#include "grid/runtime/folder/inf-folder-message.h"

/* Serves a folder to one untrusted client. The process must block or ignore SIGIO, which signals
 * that inf_folder_server_recall() should be called. */
typedef struct _InfFolderServer InfFolderServer;

InfFolderServer *inf_folder_server_new (int root_fd, InfFolderInputs *inputs, int event_fd,
                                        InfFolderSendFunc send, gpointer user_data);
void inf_folder_server_free (InfFolderServer *server);

gboolean inf_folder_server_handle_request (InfFolderServer *server, const guint8 *data,
                                           gsize size_bytes);
void inf_folder_server_resume (InfFolderServer *server);
void inf_folder_server_recall (InfFolderServer *server);
int inf_folder_server_expire (InfFolderServer *server);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFolderServer, inf_folder_server_free)
