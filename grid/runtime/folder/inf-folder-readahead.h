#pragma once

#include "grid/runtime/folder/inf-folder-message.h"

/* The most data to read ahead for one reader (twice the flow control window of a connection
 * between hosts), and for all readers of a client together. */
#define INF_FOLDER_AHEAD_BYTES (2 << 20)
#define INF_FOLDER_ALL_AHEAD_BYTES (16 << 20)

/* Reads files for a shared folder's client and prefetches the data that follows. It is used only
 * for files that a file lease (F_SETLEASE) protects from changes. */
typedef struct _InfFolderReadahead InfFolderReadahead;

/* Receives the reply to a kernel request. The parameters are those of inf_folder_send_reply(). */
typedef void (*InfFolderReplyFunc) (guint64 unique, int result, const void *body,
                                    gpointer user_data);

InfFolderReadahead *inf_folder_readahead_new (InfFolderSendFunc to_server, InfFolderReplyFunc reply,
                                              gpointer user_data);
void inf_folder_readahead_free (InfFolderReadahead *readahead);

void inf_folder_readahead_read (InfFolderReadahead *readahead, const InfFolderRequest *request,
                                gint64 now_us);
gboolean inf_folder_readahead_handle_reply (InfFolderReadahead *readahead, guint64 unique,
                                            int result, const void *body);
void inf_folder_readahead_forget (InfFolderReadahead *readahead, guint64 handle_id);
