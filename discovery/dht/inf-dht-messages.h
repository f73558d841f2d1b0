#pragma once

#include "discovery/dht/inf-dht-shard.h"
#include "discovery/rpc/inf-rpc.h"

#define INF_DHT_BATCH_MAX_REQUESTS 128
/* Bounds the work for one batch. Large values can fill its reply sooner. */
#define INF_DHT_BATCH_MAX_READS 32
/* A batch or page ends with the item that exceeds this size. */
#define INF_DHT_BATCH_BYTES (256 * 1024)
#define INF_DHT_EXCHANGE_MAX_POSITIONS 2048
#define INF_DHT_LIST_MAX_ITEMS 256

/**
 * InfDhtRequestType:
 * @INF_DHT_REQUEST_READ: returns the item of a key
 * @INF_DHT_REQUEST_WATCH: like a read; also subscribes to the key's next change, for a minute
 * @INF_DHT_REQUEST_NOTIFY: reports such a change to the subscriber
 * @INF_DHT_REQUEST_WRITE: stores a new item unless a newer one is stored
 * @INF_DHT_REQUEST_WRITE_IF: like a write, if the key has the expected version
 * @INF_DHT_REQUEST_COPY: like a write, for an item that other replicas already have
 */
typedef enum
{
  INF_DHT_REQUEST_READ,
  INF_DHT_REQUEST_WATCH,
  INF_DHT_REQUEST_NOTIFY,
  INF_DHT_REQUEST_WRITE,
  INF_DHT_REQUEST_WRITE_IF,
  INF_DHT_REQUEST_COPY,
} InfDhtRequestType;

/* The first three types have a key. The others have the header and value of an item. */
typedef struct
{
  InfDhtRequestType type;
  char *key;
  GBytes *header;
  GBytes *value;
  gint64 if_version;
} InfDhtRequest;

typedef enum
{
  INF_DHT_STATUS_OK,
  INF_DHT_STATUS_SUPERSEDED,
  INF_DHT_STATUS_CONFLICT,
  INF_DHT_STATUS_INVALID,
  INF_DHT_STATUS_TOO_FAR_AHEAD,
  INF_DHT_STATUS_OVER_QUOTA,
  INF_DHT_STATUS_DISK_ERROR,
  INF_DHT_STATUS_LEAVING,
} InfDhtStatus;

/**
 * InfDhtResponse:
 * @header: (nullable): the stored item, after a read, a conflict or a superseded write
 * @is_current: whether the replica has caught up on the key's shard
 * @is_stale: whether it has not synchronized with any peer since it started
 * @is_established: see #InfDhtHistory
 * @are_replicas_offline: see inf_dht_peers_are_replicas_offline(); only after a read
 */
typedef struct
{
  InfDhtStatus status;
  GBytes *header;
  GBytes *value;
  gboolean is_current;
  gboolean is_stale;
  gboolean is_established;
  gboolean are_replicas_offline;
} InfDhtResponse;

/* The quota that the caller uses in the whole grid, as estimated from one replica's shards. */
typedef struct
{
  guint64 bytes;
  guint64 job_bytes;
} InfDhtUsage;

typedef struct
{
  GPtrArray *requests; /* of InfDhtRequest */
} InfDhtBatch;

/* @usage is valid only if the batch had a write. */
typedef struct
{
  GPtrArray *responses; /* of InfDhtResponse, in the order of the requests */
  gboolean is_leaving;
  InfDhtUsage usage;
} InfDhtBatchReply;

typedef enum
{
  INF_DHT_STAYING,
  INF_DHT_STOPPING,
  INF_DHT_LEAVING_GRID,
} InfDhtDeparture;

/* The sender's state, which starts each synchronization in both directions. */
typedef struct
{
  gint64 clock_unix_us;
  gint64 history_us; /* see #InfDhtHistory */
  gboolean is_witness;
  InfDhtDeparture departure;
} InfDhtHello;

typedef struct
{
  InfDhtHello hello;
  InfDhtUsage usage;
  gboolean is_caller_usable; /* whether the peer sends its writes to the caller */
  GBytes *hashes;            /* of all shards; see inf_dht_numbers_encode() */
} InfDhtHashes;

/**
 * InfDhtDatagram:
 * @id: chosen by the sender of the hello, and repeated in the reply
 * @content: only its hello counts unless @is_reply
 * @shards: the shards that have items. The datagram omits the hashes of the others.
 *
 * A hello or its reply, in a datagram instead of a call.
 */
typedef struct
{
  guint64 id;
  gboolean is_reply;
  InfDhtHashes content;
  InfDhtShardSet shards;
} InfDhtDatagram;

/**
 * InfDhtExchange:
 * @pull: the subset of @shards whose items the caller wants
 * @positions: the caller's items in @shards from @first to @last, in ascending order
 */
typedef struct
{
  InfDhtShardSet shards;
  InfDhtShardSet pull;
  guint64 first;
  guint64 last;
  GBytes *positions;
} InfDhtExchange;

/* An item as it is sent. A list of keys has no values. */
typedef struct
{
  GBytes *header;
  GBytes *value;
} InfDhtCopy;

/**
 * InfDhtExchangeReply:
 * @last: the last position that the reply covers
 * @items: (element-type InfDhtCopy): the items that the caller lacks
 * @wanted: the caller's positions that the peer lacks
 */
typedef struct
{
  guint64 last;
  GPtrArray *items;
  GBytes *wanted;
} InfDhtExchangeReply;

typedef struct
{
  InfDhtShardSet shards;
  char *prefix;
  char *after;
} InfDhtListRequest;

/* More keys may follow if there are %INF_DHT_LIST_MAX_ITEMS items. */
typedef struct
{
  GPtrArray *items; /* of InfDhtCopy */
  gboolean is_current;
  gboolean is_stale;
} InfDhtListReply;

extern const InfRecordType inf_dht_request_type, inf_dht_response_type, inf_dht_copy_type;

extern const InfRpcMethod inf_dht_batch_method, inf_dht_hello_method, inf_dht_exchange_method,
    inf_dht_list_method;

gboolean inf_dht_request_is_write (const InfDhtRequest *request);

GBytes *inf_dht_numbers_encode (const guint64 *numbers, guint n_numbers);
GArray *inf_dht_numbers_decode (GBytes *bytes);

GBytes *inf_dht_datagram_encode_hello (guint64 id, const InfDhtHello *hello);
GBytes *inf_dht_datagram_encode_reply (guint64 id, const InfDhtHashes *reply);
InfDhtDatagram *inf_dht_datagram_decode (GBytes *bytes);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtDatagram, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtRequest, inf_record_unref)
