#pragma once

#include "grid/folder/inf-folder-message.h"

/* For one reader, twice what the job network has under way; and for all of a client together. */
#define INF_FOLDER_AHEAD_BYTES (2 << 20)
#define INF_FOLDER_ALL_AHEAD_BYTES (16 << 20)

/* Reads leased files for a client, and asks the server early for what comes next. */
typedef struct _InfFolderReadahead InfFolderReadahead;

/* Takes the answer to a request of the kernel's, in the form of inf_folder_send_answer(). */
typedef void (*InfFolderAnswerFunc) (guint64 unique, int result, const void *body,
                                     gpointer user_data);

InfFolderReadahead *inf_folder_readahead_new (InfFolderSendFunc to_server,
                                              InfFolderAnswerFunc answer, gpointer user_data);
void inf_folder_readahead_free (InfFolderReadahead *readahead);

void inf_folder_readahead_read (InfFolderReadahead *readahead, const InfFolderRequest *request,
                                gint64 now_us);
gboolean inf_folder_readahead_take_answer (InfFolderReadahead *readahead, guint64 unique,
                                           int result, const void *body);
void inf_folder_readahead_forget (InfFolderReadahead *readahead, guint64 handle_id);
