#pragma once

#include "discovery/files/inf-traffic.h"
#include "discovery/files/swarm/inf-chunk-message.h"
#include "discovery/files/swarm/inf-partial.h"
#include "discovery/link/inf-links.h"

/**
 * InfChunkDownload:
 *
 * A channel to one source of an object's chunks. A thread reads, checks and writes them.
 */
typedef struct _InfChunkDownload InfChunkDownload;

/**
 * InfChunkNewsType:
 * @INF_CHUNK_NEWS_LIST: a holder goes by @list; @number MiB of the object are no holes
 * @INF_CHUNK_NEWS_SEAT: a holder gives this node @seat
 * @INF_CHUNK_NEWS_HAVE: a fellow has chunk @number
 * @INF_CHUNK_NEWS_MOVED: @number bytes have come of the chunk that is under way
 * @INF_CHUNK_NEWS_ARRIVED: chunk @number has passed, and is written
 * @INF_CHUNK_NEWS_ENDED: the last news, with @error: #INF_ERROR_CORRUPT when the source sent
 * something wrong
 * @INF_CHUNK_NEWS_UNWRITTEN: the same, where this node's disk is to blame
 */
typedef enum
{
  INF_CHUNK_NEWS_LIST,
  INF_CHUNK_NEWS_SEAT,
  INF_CHUNK_NEWS_HAVE,
  INF_CHUNK_NEWS_MOVED,
  INF_CHUNK_NEWS_ARRIVED,
  INF_CHUNK_NEWS_ENDED,
  INF_CHUNK_NEWS_UNWRITTEN,
} InfChunkNewsType;

typedef struct
{
  InfChunkNewsType type;
  guint number;
  GBytes *list;
  InfSeat seat;
  GError *error;
} InfChunkNews;

/* In the main context, until the download is closed; it may close it. */
typedef void (*InfChunkNewsFunc) (const InfChunkNews *news, gpointer user_data);

InfChunkDownload *inf_chunk_download_open (InfLinks *links, InfTraffic *traffic,
                                           InfEndpoint *source, const InfChunkRequest *request,
                                           GBytes *list, InfChunkNewsFunc func, gpointer user_data);
void inf_chunk_download_close (InfChunkDownload *download);

void inf_chunk_download_join (InfChunkDownload *download);
void inf_chunk_download_ask (InfChunkDownload *download, guint index, InfPartial *partial);
