#include "discovery/files/inf-pack-codec.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-sparse.h"
#include "discovery/files/inf-store-batch.h"

#include <errno.h>
#include <unistd.h>
#include <zstd.h>

#define BUFFER_BYTES (128 * 1024)
#define COMPRESSION_LEVEL 1
/* Limits the memory that a hostile pack can make the reader allocate to 4 MiB. */
#define MAX_WINDOW_LOG 22

/* Returns: the size of a pack whose content cannot be compressed at all */
guint64
inf_pack_get_max_size (guint64 content_bytes)
{
  return content_bytes + content_bytes / 128 + 1024;
}

struct _InfPackWriter
{
  ZSTD_CCtx *context;
  InfPackSink sink;
  gpointer user_data;
  guint8 buffer[BUFFER_BYTES];
};

InfPackWriter *
inf_pack_writer_new (InfPackSink sink, gpointer user_data)
{
  InfPackWriter *writer = g_new (InfPackWriter, 1);

  writer->context = ZSTD_createCCtx ();
  if (!writer->context)
    g_error ("cannot allocate a compression context");
  ZSTD_CCtx_setParameter (writer->context, ZSTD_c_compressionLevel, COMPRESSION_LEVEL);
  writer->sink = sink;
  writer->user_data = user_data;
  return writer;
}

void
inf_pack_writer_free (InfPackWriter *writer)
{
  ZSTD_freeCCtx (writer->context);
  g_free (writer);
}

/* @data: (nullable): the next content; %NULL ends the pack */
gboolean
inf_pack_writer_write (InfPackWriter *writer, const void *data, gsize size_bytes, GError **error)
{
  ZSTD_inBuffer in = { data, size_bytes, 0 };
  gsize result;

  do
    {
      ZSTD_outBuffer out = { writer->buffer, sizeof writer->buffer, 0 };

      result
          = ZSTD_compressStream2 (writer->context, &out, &in, data ? ZSTD_e_continue : ZSTD_e_end);
      if (ZSTD_isError (result))
        return inf_error_set (error, INF_ERROR_FAILED, "cannot pack the files: %s",
                              ZSTD_getErrorName (result));
      if (out.pos > 0 && !writer->sink (writer->user_data, writer->buffer, out.pos, error))
        return FALSE;
    }
  while (data ? in.pos < in.size : result > 0);
  return TRUE;
}

struct _InfPackReader
{
  ZSTD_DCtx *context;
  InfPackSource source;
  gpointer user_data;
  int fd; /* -1 unless the source is a file */
  gboolean has_ended;
  InfCopy *copy;
  ZSTD_inBuffer in;
  guint8 buffer[BUFFER_BYTES];
};

/**
 * inf_pack_reader_new_for_source:
 * @source: provides an untrusted pack
 * @copy: (nullable): advances by the bytes of content, and can cancel reading
 *
 * Returns: (transfer full): a reader, which decompresses only as much as is read from it
 */
InfPackReader *
inf_pack_reader_new_for_source (InfPackSource source, gpointer user_data, InfCopy *copy)
{
  InfPackReader *reader = g_new0 (InfPackReader, 1);

  reader->context = ZSTD_createDCtx ();
  if (!reader->context)
    g_error ("cannot allocate a decompression context");
  ZSTD_DCtx_setParameter (reader->context, ZSTD_d_windowLogMax, MAX_WINDOW_LOG);
  reader->source = source;
  reader->user_data = user_data;
  reader->fd = -1;
  reader->copy = copy ? inf_copy_ref (copy) : NULL;
  reader->in.src = reader->buffer;
  return reader;
}

static gssize
read_file (gpointer fd, void *buffer, gsize size_bytes, GError **error)
{
  gssize n = TEMP_FAILURE_RETRY (read (GPOINTER_TO_INT (fd), buffer, size_bytes));

  if (n > 0)
    return n;
  inf_error_set (error, n < 0 ? INF_ERROR_FAILED : INF_ERROR_CORRUPT, "cannot unpack the files: %s",
                 n < 0 ? g_strerror (errno) : "the data is incomplete");
  return -1;
}

/* Like inf_pack_reader_new_for_source(), for a file. Takes ownership of @fd. */
InfPackReader *
inf_pack_reader_new (int fd, InfCopy *copy)
{
  InfPackReader *reader = inf_pack_reader_new_for_source (read_file, GINT_TO_POINTER (fd), copy);

  reader->fd = fd;
  return reader;
}

void
inf_pack_reader_free (InfPackReader *reader)
{
  ZSTD_freeDCtx (reader->context);
  if (reader->fd >= 0)
    close (reader->fd);
  inf_copy_unref (reader->copy);
  g_free (reader);
}

/**
 * inf_pack_reader_read:
 * @error: #INF_ERROR_CORRUPT, #INF_ERROR_CANCELLED or the error of the source
 *
 * Reads exactly @size_bytes of content, which the caller must verify. Blocks.
 */
gboolean
inf_pack_reader_read (InfPackReader *reader, void *buffer, gsize size_bytes, GError **error)
{
  ZSTD_outBuffer out = { buffer, size_bytes, 0 };

  while (out.pos < out.size)
    {
      gsize before = out.pos;
      gsize result = ZSTD_decompressStream (reader->context, &out, &reader->in);

      if (ZSTD_isError (result))
        return inf_error_set (error, INF_ERROR_CORRUPT, "cannot unpack the files: %s",
                              ZSTD_getErrorName (result));
      reader->has_ended |= result == 0;
      if (!inf_copy_advance (reader->copy, out.pos - before, error))
        return FALSE;
      if (out.pos > before || reader->in.pos < reader->in.size)
        continue;
      gssize n = reader->source (reader->user_data, reader->buffer, sizeof reader->buffer, error);
      if (n < 0)
        return FALSE;
      reader->in = (ZSTD_inBuffer){ reader->buffer, (gsize)n, 0 };
    }
  return TRUE;
}

static gboolean
check_hash (const InfObjectId *found, const InfObject *object, GError **error)
{
  if (!inf_object_id_equal (found, &object->id))
    return inf_error_set (error, INF_ERROR_CORRUPT, "checksum mismatch in a downloaded file");
  return TRUE;
}

static gboolean
copy_content (InfPackReader *reader, const InfObject *object, int fd, GError **error)
{
  const guint64 max_piece_bytes = 4 << 20;
  g_autofree guint8 *piece = g_malloc (MIN (object->size_bytes, max_piece_bytes) + 1);
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  InfObjectId id;

  for (guint64 offset = 0; offset < object->size_bytes; offset += max_piece_bytes)
    {
      gsize size_bytes = MIN (object->size_bytes - offset, max_piece_bytes);

      if (!inf_pack_reader_read (reader, piece, size_bytes, error)
          || !inf_sparse_write (fd, piece, size_bytes, offset, error))
        return FALSE;
      inf_sha256_update (hash, piece, size_bytes);
    }
  inf_sha256_finish (hash, id.bytes);
  return check_hash (&id, object, error);
}

static gboolean
extract_to_file (InfPackReader *reader, InfStore *store, const InfObject *object, GError **error)
{
  char *path;
  inf_autofd int fd = inf_store_create_temporary (store, &path, error);
  if (fd < 0)
    return FALSE;
  if (ftruncate (fd, (off_t)object->size_bytes) != 0)
    inf_error_set_errno (error, inf_error_code_for_write (errno), "cannot unpack the files");
  else if (inf_store_has_space (store, 0, object->size_bytes, error)
           && copy_content (reader, object, fd, error))
    return inf_store_adopt (store, path, &object->id, NULL, error);
  inf_store_discard (store, path);
  return FALSE;
}

static gboolean
extract_to_batch (InfPackReader *reader, InfStoreBatch *batch, const InfObject *object,
                  GError **error)
{
  guint8 content[INF_BUNDLE_MAX_OBJECT_BYTES];
  InfObjectId id;

  if (!inf_pack_reader_read (reader, content, object->size_bytes, error))
    return FALSE;
  inf_sha256_of_data (content, object->size_bytes, id.bytes);
  return check_hash (&id, object, error) && inf_store_batch_add (batch, object, content, error);
}

/**
 * inf_pack_reader_extract:
 * @objects: each smaller than %INF_CHUNKED_MIN_BYTES
 * @ret_n_extracted: (out) (optional): how many were verified, even after an error
 * @error: as for inf_pack_reader_read(); #INF_ERROR_TOO_LARGE if the disk is full
 *
 * Verifies that the next contents are @objects, and stores them.
 */
gboolean
inf_pack_reader_extract (InfPackReader *reader, InfStore *store, const InfObject *objects,
                         guint n_objects, guint *ret_n_extracted, GError **error)
{
  g_autoptr (InfStoreBatch) batch = inf_store_batch_new (store);
  guint n_extracted = 0;

  for (; n_extracted < n_objects; n_extracted++)
    {
      const InfObject *object = &objects[n_extracted];
      gboolean is_bundled = n_objects >= INF_STORE_BATCH_MIN_OBJECTS
                            && object->size_bytes <= INF_BUNDLE_MAX_OBJECT_BYTES;
      gboolean is_extracted = is_bundled ? extract_to_batch (reader, batch, object, error)
                                         : extract_to_file (reader, store, object, error);

      if (!is_extracted)
        break;
    }
  if (ret_n_extracted)
    *ret_n_extracted = n_extracted;
  return n_extracted == n_objects && inf_store_batch_flush (batch, error);
}

/* Returns: whether the reader has seen the proper end of the pack */
gboolean
inf_pack_reader_has_ended (const InfPackReader *reader)
{
  return reader->has_ended;
}
