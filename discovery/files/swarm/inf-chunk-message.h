#pragma once

#include "discovery/files/inf-chunk-list.h"
#include "discovery/files/swarm/inf-seating.h"

#define INF_SERVICE_CHUNKS "infinity-chunks"
#define INF_KIND_CHUNK_REQUEST 200
/* Tells a holder that what it sent of an object did not pass; see inf_file_id_encode(). */
#define INF_METHOD_FILES_DAMAGED "files.damaged"
#define INF_KIND_FILE_DAMAGED 201

/**
 * InfChunkRequest:
 * @object: a chunked object
 * @is_to_fellow: whether the other side is fetching it too, and is no holder
 * @ticket: for a fellow, the SHA-256 of the chunk list. Only those whom a holder has let in know
 * it, and it shows that both go by the same list.
 * @holder: for a fellow, who gave that list; zeros where it is not said
 *
 * The header of an `infinity-chunks` channel.
 */
typedef struct
{
  InfObject object;
  gboolean is_to_fellow;
  InfObjectId ticket;
  InfPeerId holder;
} InfChunkRequest;

GBytes *inf_chunk_request_encode (const InfChunkRequest *request);
gboolean inf_chunk_request_decode (InfChunkRequest *ret_request, GBytes *bytes, GError **error);

/**
 * InfChunkFrameType:
 * @INF_CHUNK_LIST: a holder's first frame: the number is how many MiB are no holes, the body the
 * list
 * @INF_CHUNK_SEAT: from a holder: the seat's number, and as the body the ids of the fellows; none:
 * as before
 * @INF_CHUNK_HAVE: from a fellow: it has the chunk of that number
 * @INF_CHUNK_DATA: the body is the next part of the chunk that was asked for first
 * @INF_CHUNK_HOLE: its next part is that number of zeros
 * @INF_CHUNK_JOIN: to a holder: the fetcher goes by its list, and is ready for fellows
 * @INF_CHUNK_ASK: the fetcher wants the chunk of that number
 */
typedef enum
{
  INF_CHUNK_LIST = 1,
  INF_CHUNK_SEAT,
  INF_CHUNK_HAVE,
  INF_CHUNK_DATA,
  INF_CHUNK_HOLE,
  INF_CHUNK_JOIN,
  INF_CHUNK_ASK,
} InfChunkFrameType;

/* A frame's head; on the wire three numbers of 32 bits, little-endian. */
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
