#pragma once

#include <glib.h>

/* A connection between a client and a server that carries length-prefixed messages. */
typedef struct _InfFolderStream InfFolderStream;

/* Returns whether the message was valid. */
typedef gboolean (*InfFolderMessageFunc) (const guint8 *data, gsize size_bytes, gpointer user_data);

InfFolderStream *inf_folder_stream_new (int fd);
void inf_folder_stream_free (InfFolderStream *stream);

gsize inf_folder_stream_get_unsent_bytes (InfFolderStream *stream);
void inf_folder_stream_send (InfFolderStream *stream, const void *head, gsize head_bytes,
                             const void *body, gsize body_bytes);
void inf_folder_stream_flush (InfFolderStream *stream);
int inf_folder_stream_receive (InfFolderStream *stream, InfFolderMessageFunc handle_message,
                               gpointer user_data);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFolderStream, inf_folder_stream_free)
