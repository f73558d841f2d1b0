#include "discovery/dht/inf-dht-messages.h"

#include "common/inf-wire.h"
#include "discovery/dht/inf-dht-item.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"

/* A peer that misses this timeout is skipped until it responds again. */
#define REQUEST_TIMEOUT_MS 4000
#define PAGE_TIMEOUT_MS 8000

#define MAX_PAGE_BYTES (2 * INF_DHT_BATCH_BYTES)
#define MAX_POSITIONS_BYTES (INF_DHT_EXCHANGE_MAX_POSITIONS * sizeof (guint64))
#define HASHES_BYTES (INF_DHT_N_SHARDS * sizeof (guint64))

#define HEADER_FIELD(S)                                                                            \
  "header", INF_BYTES (S, header), .flags = INF_FIELD_NULLABLE, .max = INF_DHT_HEADER_MAX_BYTES
#define VALUE_FIELD(S)                                                                             \
  "value", INF_BYTES (S, value), .flags = INF_FIELD_NULLABLE, .max = INF_DHT_VALUE_MAX_BYTES

gboolean
inf_dht_request_is_write (const InfDhtRequest *request)
{
  return request->type >= INF_DHT_REQUEST_WRITE;
}

static gboolean
check_request (gpointer record, GError **error)
{
  const InfDhtRequest *request = record;

  if (!inf_dht_request_is_write (request))
    return inf_dht_key_check (request->key ? request->key : "", error);
  if (!request->header)
    return inf_error_set (error, INF_ERROR_INVALID, "a DHT write has no item");
  return TRUE;
}

static const char *const request_type_names[]
    = { "read", "watch", "notify", "write", "write-if", "copy", NULL };
static const InfField request_fields[] = {
  { "type", INF_ENUM (InfDhtRequest, type, request_type_names) },
  { "key", INF_STRING (InfDhtRequest, key), .flags = INF_FIELD_NULLABLE },
  { HEADER_FIELD (InfDhtRequest) },
  { VALUE_FIELD (InfDhtRequest) },
  { "if-version", INF_INT64 (InfDhtRequest, if_version) },
};
const InfRecordType inf_dht_request_type
    = { "DHT request", INF_FIELDS (InfDhtRequest, request_fields), .check = check_request };

static const char *const status_names[]
    = { "ok",         "superseded", "conflict", "invalid", "too-far-ahead",
        "over-quota", "disk-error", "leaving",  NULL };
static const InfField response_fields[] = {
  { "status", INF_ENUM (InfDhtResponse, status, status_names) },
  { HEADER_FIELD (InfDhtResponse) },
  { VALUE_FIELD (InfDhtResponse) },
  { "current", INF_BOOLEAN (InfDhtResponse, is_current) },
  { "stale", INF_BOOLEAN (InfDhtResponse, is_stale) },
  { "established", INF_BOOLEAN (InfDhtResponse, is_established) },
  { "replicas-offline", INF_BOOLEAN (InfDhtResponse, are_replicas_offline) },
};
const InfRecordType inf_dht_response_type
    = { "DHT response", INF_FIELDS (InfDhtResponse, response_fields) };

static const InfField usage_fields[] = {
  { "bytes", INF_UINT64 (InfDhtUsage, bytes) },
  { "job-bytes", INF_UINT64 (InfDhtUsage, job_bytes) },
};
static const InfRecordType usage_type = { "DHT usage", INF_FIELDS (InfDhtUsage, usage_fields) };

static gboolean
check_batch (gpointer record, GError **error)
{
  const GPtrArray *requests = ((InfDhtBatch *)record)->requests;
  guint n_reads = 0;

  for (guint i = 0; i < requests->len; i++)
    n_reads += !inf_dht_request_is_write (requests->pdata[i]);
  if (n_reads > INF_DHT_BATCH_MAX_READS)
    return inf_error_set (error, INF_ERROR_TOO_LARGE, "a DHT batch has too many reads");
  return TRUE;
}

static const InfField batch_fields[] = {
  { "requests", INF_LIST (InfDhtBatch, requests, inf_dht_request_type),
    .max = INF_DHT_BATCH_MAX_REQUESTS },
};
static const InfRecordType batch_type = { "DHT batch", INF_FIELDS (InfDhtBatch, batch_fields),
                                          .max_size_bytes = MAX_PAGE_BYTES, .check = check_batch };

static const InfField batch_reply_fields[] = {
  { "responses", INF_LIST (InfDhtBatchReply, responses, inf_dht_response_type),
    .max = INF_DHT_BATCH_MAX_REQUESTS },
  { "leaving", INF_BOOLEAN (InfDhtBatchReply, is_leaving) },
  { "usage", INF_RECORD (InfDhtBatchReply, usage, usage_type) },
};
static const InfRecordType batch_reply_type
    = { "DHT batch reply", INF_FIELDS (InfDhtBatchReply, batch_reply_fields),
        .max_size_bytes = MAX_PAGE_BYTES };

const InfRpcMethod inf_dht_batch_method
    = { "dht.batch", &batch_type, &batch_reply_type, REQUEST_TIMEOUT_MS, INF_RPC_BULK };

static const char *const departure_names[] = { "staying", "stopping", "leaving-grid", NULL };
static const InfField hello_fields[] = {
  { "clock", INF_INT64 (InfDhtHello, clock_unix_us), .max = INF_DHT_MAX_VERSION },
  { "history", INF_INT64 (InfDhtHello, history_us), .max = INF_DHT_MAX_VERSION },
  { "witness", INF_BOOLEAN (InfDhtHello, is_witness) },
  { "departure", INF_ENUM (InfDhtHello, departure, departure_names) },
};
static const InfRecordType hello_type = { "DHT hello", INF_FIELDS (InfDhtHello, hello_fields) };

static const InfField hashes_fields[] = {
  { "hello", INF_RECORD (InfDhtHashes, hello, hello_type) },
  { "usage", INF_RECORD (InfDhtHashes, usage, usage_type) },
  { "caller-usable", INF_BOOLEAN (InfDhtHashes, is_caller_usable) },
  { "hashes", INF_BYTES (InfDhtHashes, hashes), .min = HASHES_BYTES, .max = HASHES_BYTES },
};
static const InfRecordType hashes_type = { "DHT hashes", INF_FIELDS (InfDhtHashes, hashes_fields) };

const InfRpcMethod inf_dht_hello_method
    = { "dht.hello", &hello_type, &hashes_type, REQUEST_TIMEOUT_MS, INF_RPC_BULK };

static const InfField datagram_fields[] = {
  { "id", INF_UINT64 (InfDhtDatagram, id) },
  { "reply", INF_BOOLEAN (InfDhtDatagram, is_reply) },
  { "hello", INF_RECORD (InfDhtDatagram, content.hello, hello_type) },
  { "usage", INF_RECORD (InfDhtDatagram, content.usage, usage_type) },
  { "caller-usable", INF_BOOLEAN (InfDhtDatagram, content.is_caller_usable) },
  { "shards", INF_FIXED_BYTES (InfDhtDatagram, shards) },
  { "hashes", INF_BYTES (InfDhtDatagram, content.hashes), .max = HASHES_BYTES },
};
static const InfRecordType datagram_type
    = { "DHT datagram", INF_FIELDS (InfDhtDatagram, datagram_fields) };

static const InfField copy_fields[] = {
  { "header", INF_BYTES (InfDhtCopy, header), .max = INF_DHT_HEADER_MAX_BYTES },
  { VALUE_FIELD (InfDhtCopy) },
};
const InfRecordType inf_dht_copy_type = { "DHT copy", INF_FIELDS (InfDhtCopy, copy_fields) };

static const InfField exchange_fields[] = {
  { "shards", INF_FIXED_BYTES (InfDhtExchange, shards) },
  { "pull", INF_FIXED_BYTES (InfDhtExchange, pull) },
  { "first", INF_UINT64 (InfDhtExchange, first), .max = INF_DHT_MAX_POSITION },
  { "last", INF_UINT64 (InfDhtExchange, last), .max = INF_DHT_MAX_POSITION },
  { "positions", INF_BYTES (InfDhtExchange, positions), .max = MAX_POSITIONS_BYTES },
};
static const InfRecordType exchange_type
    = { "DHT exchange", INF_FIELDS (InfDhtExchange, exchange_fields),
        .max_size_bytes = 2 * MAX_POSITIONS_BYTES };

static const InfField exchange_reply_fields[] = {
  { "last", INF_UINT64 (InfDhtExchangeReply, last), .max = INF_DHT_MAX_POSITION },
  { "items", INF_LIST (InfDhtExchangeReply, items, inf_dht_copy_type),
    .max = INF_DHT_BATCH_MAX_REQUESTS },
  { "wanted", INF_BYTES (InfDhtExchangeReply, wanted), .max = MAX_POSITIONS_BYTES },
};
static const InfRecordType exchange_reply_type
    = { "DHT exchange reply", INF_FIELDS (InfDhtExchangeReply, exchange_reply_fields),
        .max_size_bytes = MAX_PAGE_BYTES };

const InfRpcMethod inf_dht_exchange_method
    = { "dht.exchange", &exchange_type, &exchange_reply_type, PAGE_TIMEOUT_MS, INF_RPC_BULK };

static const InfField list_request_fields[] = {
  { "shards", INF_FIXED_BYTES (InfDhtListRequest, shards) },
  { "prefix", INF_STRING (InfDhtListRequest, prefix), .max = INF_DHT_KEY_MAX_BYTES },
  { "after", INF_STRING (InfDhtListRequest, after), .max = INF_DHT_KEY_MAX_BYTES },
};
static const InfRecordType list_request_type
    = { "DHT list request", INF_FIELDS (InfDhtListRequest, list_request_fields) };

static const InfField list_reply_fields[] = {
  { "items", INF_LIST (InfDhtListReply, items, inf_dht_copy_type), .max = INF_DHT_LIST_MAX_ITEMS },
  { "current", INF_BOOLEAN (InfDhtListReply, is_current) },
  { "stale", INF_BOOLEAN (InfDhtListReply, is_stale) },
};
static const InfRecordType list_reply_type
    = { "DHT list reply", INF_FIELDS (InfDhtListReply, list_reply_fields),
        .max_size_bytes = INF_DHT_LIST_MAX_ITEMS * (INF_DHT_HEADER_MAX_BYTES + 64) };

const InfRpcMethod inf_dht_list_method
    = { "dht.list", &list_request_type, &list_reply_type, PAGE_TIMEOUT_MS, INF_RPC_BULK };

/* Returns: (transfer full): the numbers in little-endian order */
GBytes *
inf_dht_numbers_encode (const guint64 *numbers, guint n_numbers)
{
  guint64 *encoded = g_new (guint64, n_numbers);

  for (guint i = 0; i < n_numbers; i++)
    encoded[i] = GUINT64_TO_LE (numbers[i]);
  return g_bytes_new_take (encoded, n_numbers * sizeof *encoded);
}

/* Returns: (transfer full) (element-type guint64): the whole numbers in the untrusted @bytes */
GArray *
inf_dht_numbers_decode (GBytes *bytes)
{
  GArray *numbers = g_array_new (FALSE, FALSE, sizeof (guint64));

  g_array_append_vals (numbers, g_bytes_get_data (bytes, NULL),
                       g_bytes_get_size (bytes) / sizeof (guint64));
  for (guint i = 0; i < numbers->len; i++)
    g_array_index (numbers, guint64, i) = GUINT64_FROM_LE (g_array_index (numbers, guint64, i));
  return numbers;
}

/* @hashes: (array length=n_hashes): those of the datagram's shards */
static GBytes *
encode_datagram (InfDhtDatagram datagram, const guint64 *hashes, guint n_hashes)
{
  g_autoptr (GBytes) encoded_hashes = inf_dht_numbers_encode (hashes, n_hashes);

  datagram.content.hashes = encoded_hashes;
  g_autoptr (GBytes) body = inf_message_encode (&datagram_type, &datagram);
  return inf_wire_encode (INF_KIND_DHT, inf_wire_variant_from_bytes (body));
}

/* Returns: (transfer full): a message for inf_gossip_send() */
GBytes *
inf_dht_datagram_encode_hello (guint64 id, const InfDhtHello *hello)
{
  return encode_datagram ((InfDhtDatagram){ id, .content.hello = *hello }, NULL, 0);
}

/* Returns: (transfer full): a message for inf_gossip_send(). With more than about 110 shards that
 *   have items, it is too long for UDP, and gossip uses a link. */
GBytes *
inf_dht_datagram_encode_reply (guint64 id, const InfDhtHashes *reply)
{
  InfDhtDatagram datagram = { id, .is_reply = TRUE, .content = *reply };
  g_autoptr (GArray) all = inf_dht_numbers_decode (reply->hashes);
  guint64 hashes[INF_DHT_N_SHARDS];
  guint n_hashes = 0;

  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    {
      guint64 hash = g_array_index (all, guint64, shard);

      if (hash == 0)
        continue;
      inf_dht_shard_set_add (&datagram.shards, shard);
      hashes[n_hashes++] = hash;
    }
  return encode_datagram (datagram, hashes, n_hashes);
}

/* Returns: (transfer full) (nullable): the datagram with the hashes of all shards, or %NULL if the
 *   untrusted @bytes are invalid or another kind of message */
InfDhtDatagram *
inf_dht_datagram_decode (GBytes *bytes)
{
  g_autoptr (GVariant) wrapper
      = inf_wire_decode (bytes, INF_KIND_DHT, G_VARIANT_TYPE_BYTESTRING, 2 * HASHES_BYTES, NULL);
  g_autoptr (GBytes) body = wrapper ? inf_wire_bytes_from_variant (wrapper) : NULL;
  g_autoptr (InfDhtDatagram) datagram
      = body ? inf_message_decode (&datagram_type, body, NULL) : NULL;
  guint64 all[INF_DHT_N_SHARDS] = { 0 };
  guint n_hashes = 0;

  if (!datagram)
    return NULL;
  g_autoptr (GArray) hashes = inf_dht_numbers_decode (datagram->content.hashes);
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    {
      if (!inf_dht_shard_set_contains (&datagram->shards, shard))
        continue;
      if (n_hashes == hashes->len)
        return NULL;
      all[shard] = g_array_index (hashes, guint64, n_hashes++);
    }
  g_bytes_unref (datagram->content.hashes);
  datagram->content.hashes = inf_dht_numbers_encode (all, INF_DHT_N_SHARDS);
  return g_steal_pointer (&datagram);
}
