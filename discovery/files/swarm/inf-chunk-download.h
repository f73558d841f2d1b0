#pragma once

#include "common/inf-traffic.h"
#include "discovery/files/swarm/inf-chunk-message.h"
#include "discovery/files/swarm/inf-partial.h"
#include "discovery/link/inf-links.h"

/**
 * InfChunkDownload:
 *
 * A channel on which this node downloads an object's chunks from one peer. One thread reads the
 * chunks, and others verify and write them in parallel. Events keep the order of the requests.
 */
typedef struct _InfChunkDownload InfChunkDownload;

/**
 * InfChunkEventType:
 * @INF_CHUNK_EVENT_LIST: a seeder (a peer with the whole object) sent the chunk hashes in @list;
 *   the object has @number MiB of data, excluding holes
 * @INF_CHUNK_EVENT_ASSIGN: a seeder sent @assignment, which names other peers to download from
 * @INF_CHUNK_EVENT_HAVE: a leecher (a peer that is still downloading) has chunk @number
 * @INF_CHUNK_EVENT_PROGRESS: @number bytes of the outstanding chunks have been received
 * @INF_CHUNK_EVENT_ARRIVED: chunk @number is verified and written
 * @INF_CHUNK_EVENT_ENDED: the final event; @error is #INF_ERROR_CORRUPT if the peer sent invalid
 *   data
 * @INF_CHUNK_EVENT_WRITE_FAILED: the final event after a local disk error
 */
typedef enum
{
  INF_CHUNK_EVENT_LIST,
  INF_CHUNK_EVENT_ASSIGN,
  INF_CHUNK_EVENT_HAVE,
  INF_CHUNK_EVENT_PROGRESS,
  INF_CHUNK_EVENT_ARRIVED,
  INF_CHUNK_EVENT_ENDED,
  INF_CHUNK_EVENT_WRITE_FAILED,
} InfChunkEventType;

typedef struct
{
  InfChunkEventType type;
  guint number;
  GBytes *list;
  InfSwarmAssignment assignment;
  GError *error;
} InfChunkEvent;

/* Called in the main context until the download is closed. The callback may close it. */
typedef void (*InfChunkEventFunc) (const InfChunkEvent *event, gpointer user_data);

InfChunkDownload *inf_chunk_download_open (InfLinks *links, InfTraffic *traffic,
                                           const InfPeerId *source, const InfChunkRequest *request,
                                           GBytes *list, InfChunkEventFunc func,
                                           gpointer user_data);
void inf_chunk_download_close (InfChunkDownload *download);

void inf_chunk_download_join (InfChunkDownload *download);
void inf_chunk_download_request (InfChunkDownload *download, guint index, InfPartial *partial);
