#pragma once

#include "common/inf-copy.h"
#include "grid/software/inf-software.h"

/* A pack is one Zstandard frame with the contents of some of a manifest's files, back to back. It
 * has no headers, because both sides know the files and their sizes. The same files always give
 * the same pack, so hosts that need the same files can download it from each other.
 *
 * Each `indexes` argument is an array of guint32: positions of files in the manifest's entries. */

#define INF_PACK_MAX_FILES 16384
/* inf_pack_split() puts at least this much content into a pack, unless it is the only one or
 * %INF_PACK_MAX_FILES forbids it. Compressed, that is normally enough for the swarm. */
#define INF_PACK_MIN_CONTENT_BYTES (24 * 1024 * 1024)
#define INF_PROOF_NONCE_BYTES 32

GPtrArray *inf_pack_split (const InfManifest *manifest, const GArray *indexes);
guint64 inf_pack_count_content (const InfManifest *manifest, const GArray *indexes);
guint64 inf_pack_get_max_size (guint64 content_bytes);

gboolean inf_pack_write (const InfSoftware *software, const GArray *indexes, int fd, InfCopy *copy,
                         GError **error);

typedef struct _InfPackReader InfPackReader;

InfPackReader *inf_pack_reader_new (int fd, InfCopy *copy);
void inf_pack_reader_free (InfPackReader *reader);
gboolean inf_pack_reader_read (InfPackReader *reader, void *buffer, gsize size_bytes,
                               GError **error);

gboolean inf_proof_compute (const InfSoftware *software, const GArray *indexes,
                            const guint8 nonce[INF_PROOF_NONCE_BYTES], InfCopy *copy,
                            guint8 ret_proof[INF_SHA256_SIZE_BYTES], GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPackReader, inf_pack_reader_free)
