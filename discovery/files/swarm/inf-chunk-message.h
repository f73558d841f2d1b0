#pragma once

#include "common/record/inf-message.h"
#include "discovery/files/inf-chunk-list.h"
#include "discovery/files/swarm/inf-tracker.h"

#define INF_SERVICE_CHUNKS "infinity-chunks"

/**
 * InfChunkRequest:
 * @object: the object to download in chunks
 * @is_to_leecher: whether the remote peer is still downloading the object (a leecher), rather than
 *   having all of it (a seeder)
 * @ticket: in a request to a leecher, the SHA-256 of the chunk list. It proves that a seeder
 *   admitted the requester, and that both sides use the same list.
 * @seeder: in a request to a leecher, the peer that supplied the chunk list, or all zeros
 *
 * The header of an `infinity-chunks` channel.
 */
typedef struct
{
  InfObject object;
  gboolean is_to_leecher;
  InfObjectId ticket;
  InfPeerId seeder;
} InfChunkRequest;

extern const InfRecordType inf_chunk_request_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChunkRequest, inf_record_unref)

/**
 * InfChunkFrameType:
 * @INF_CHUNK_LIST: a seeder's first frame; the number is the data size in MiB excluding holes, and
 *   the body is the list of chunk hashes
 * @INF_CHUNK_ASSIGN: from a seeder; the number is the receiver's position in the upload queue, and
 *   the body has the ids of other peers to download from, or is empty if they are unchanged
 * @INF_CHUNK_HAVE: from a leecher that has the chunk with this number
 * @INF_CHUNK_DATA: the body is the next part of the oldest requested chunk
 * @INF_CHUNK_HOLE: the next part of that chunk is this number of zeros
 * @INF_CHUNK_JOIN: to a seeder; the sender accepts the chunk list and asks for other peers to
 *   download from
 * @INF_CHUNK_REQUEST: requests the chunk with this number
 *
 * A frame has a type, a number and a body. A seeder has the whole object, and a leecher is still
 * downloading it.
 */
typedef enum
{
  INF_CHUNK_LIST = 1,
  INF_CHUNK_ASSIGN,
  INF_CHUNK_HAVE,
  INF_CHUNK_DATA,
  INF_CHUNK_HOLE,
  INF_CHUNK_JOIN,
  INF_CHUNK_REQUEST,
} InfChunkFrameType;

/* A frame header, encoded as three 32-bit little-endian integers. */
typedef struct
{
  InfChunkFrameType type;
  guint32 number;
  guint32 body_bytes;
} InfChunkFrame;

#define INF_CHUNK_FRAME_BYTES 12

void inf_chunk_frame_encode (const InfChunkFrame *frame, guint8 ret_head[INF_CHUNK_FRAME_BYTES]);
gboolean inf_chunk_frame_decode (InfChunkFrame *ret_frame, const guint8 head[INF_CHUNK_FRAME_BYTES],
                                 guint64 size_bytes);
