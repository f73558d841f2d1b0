#pragma once

#include <glib.h>

/* The connection between a client and its server, cut into messages. Each begins with its length.
 */
typedef struct _InfFolderStream InfFolderStream;

/* Returns: whether the message made sense */
typedef gboolean (*InfFolderTakeFunc) (const guint8 *data, gsize size_bytes, gpointer user_data);

InfFolderStream *inf_folder_stream_new (int fd);
void inf_folder_stream_free (InfFolderStream *stream);

gsize inf_folder_stream_get_unsent_bytes (InfFolderStream *stream);
void inf_folder_stream_send (InfFolderStream *stream, const void *head, gsize head_bytes,
                             const void *body, gsize body_bytes);
void inf_folder_stream_flush (InfFolderStream *stream);
int inf_folder_stream_receive (InfFolderStream *stream, InfFolderTakeFunc take, gpointer user_data);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFolderStream, inf_folder_stream_free)
