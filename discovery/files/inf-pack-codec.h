#pragma once

#include "discovery/files/inf-store.h"

/* A pack is one Zstandard frame with the contents of some files, back to back. It has no headers,
 * because both sides know the files and their sizes. The same files always give the same pack.
 * Writing and reading block. */

typedef struct _InfPackWriter InfPackWriter;
typedef struct _InfPackReader InfPackReader;

/* Consumes all of @data. */
typedef gboolean (*InfPackSink) (gpointer user_data, const void *data, gsize size_bytes,
                                 GError **error);
/* Returns: how many bytes it has read into @buffer: at least one, or -1 with @error set */
typedef gssize (*InfPackSource) (gpointer user_data, void *buffer, gsize size_bytes,
                                 GError **error);

guint64 inf_pack_get_max_size (guint64 content_bytes);

InfPackWriter *inf_pack_writer_new (InfPackSink sink, gpointer user_data);
void inf_pack_writer_free (InfPackWriter *writer);
gboolean inf_pack_writer_write (InfPackWriter *writer, const void *data, gsize size_bytes,
                                GError **error);

InfPackReader *inf_pack_reader_new (int fd, InfCopy *copy);
InfPackReader *inf_pack_reader_new_for_source (InfPackSource source, gpointer user_data,
                                               InfCopy *copy);
void inf_pack_reader_free (InfPackReader *reader);
gboolean inf_pack_reader_read (InfPackReader *reader, void *buffer, gsize size_bytes,
                               GError **error);
gboolean inf_pack_reader_extract (InfPackReader *reader, InfStore *store, const InfObject *objects,
                                  guint n_objects, guint *ret_n_extracted, GError **error);
gboolean inf_pack_reader_has_ended (const InfPackReader *reader);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPackWriter, inf_pack_writer_free)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPackReader, inf_pack_reader_free)
