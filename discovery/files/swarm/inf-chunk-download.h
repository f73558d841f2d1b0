#pragma once

#include "discovery/files/inf-traffic.h"
#include "discovery/files/swarm/inf-chunk-message.h"
#include "discovery/files/swarm/inf-partial.h"
#include "discovery/link/inf-links.h"

/**
 * InfChunkDownload:
 *
 * A channel to one source of an object's chunks. A thread reads, verifies and writes them.
 */
typedef struct _InfChunkDownload InfChunkDownload;

/**
 * InfChunkEventType:
 * @INF_CHUNK_EVENT_LIST: a seeder sent @list; the object has @number MiB of data, excluding holes
 * @INF_CHUNK_EVENT_ASSIGN: a seeder sent @assignment
 * @INF_CHUNK_EVENT_HAVE: a leecher has chunk @number
 * @INF_CHUNK_EVENT_PROGRESS: @number bytes of the current chunk have arrived
 * @INF_CHUNK_EVENT_ARRIVED: chunk @number is verified and written
 * @INF_CHUNK_EVENT_ENDED: the final event; @error is #INF_ERROR_CORRUPT if the source sent invalid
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
                                           InfEndpoint *source, const InfChunkRequest *request,
                                           GBytes *list, InfChunkEventFunc func,
                                           gpointer user_data);
void inf_chunk_download_close (InfChunkDownload *download);

void inf_chunk_download_join (InfChunkDownload *download);
void inf_chunk_download_request (InfChunkDownload *download, guint index, InfPartial *partial);
