#include "libinfinity/views/inf-dht-view.h"

#include <string.h>

const char *const inf_dht_reserved_prefixes[] = { "account/", "service/", NULL };

gboolean
inf_dht_key_is_reserved (const char *key)
{
  for (const char *const *prefix = inf_dht_reserved_prefixes; *prefix; prefix++)
    if (g_str_has_prefix (key, *prefix))
      return TRUE;
  return FALSE;
}

/**
 * inf_dht_json_value_set:
 * @json: a member of a record from inf_record_new()
 * @value: an `ay`
 */
void
inf_dht_json_value_set (InfDhtJsonValue *json, GVariant *value)
{
  gsize size_bytes;
  const char *data = g_variant_get_fixed_array (value, &size_bytes, 1) ?: "";

  json->has_text = g_utf8_validate_len (data, size_bytes, NULL);
  json->has_base64 = !json->has_text;
  if (json->has_text)
    inf_set_string (&json->text, g_strndup (data, size_bytes));
  else
    inf_set_string (&json->base64, g_base64_encode ((const guchar *)data, size_bytes));
}

/* Returns: (transfer floating): the value as an `ay` */
GVariant *
inf_dht_json_value_get (const InfDhtJsonValue *json)
{
  gsize size_bytes;

  if (json->has_text)
    return g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, json->text, strlen (json->text), 1);
  g_autofree guchar *data = g_base64_decode (json->base64, &size_bytes);
  return g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, data, size_bytes, 1);
}

/* g_base64_decode() skips invalid characters instead of failing. */
static gboolean
is_base64_value (const char *text)
{
  gsize size_bytes;
  g_autofree guchar *data = g_base64_decode (text, &size_bytes);
  g_autofree char *encoded = g_base64_encode (data, size_bytes);

  return size_bytes <= INF_DHT_VIEW_MAX_VALUE_BYTES && g_str_equal (encoded, text);
}

#define TEXT_FIELD(S)                                                                              \
  {                                                                                                \
    "value", INF_STRING (S, value.text), INF_PRESENCE (S, value.has_text),                         \
        .max = INF_DHT_VIEW_MAX_VALUE_BYTES, .help = "In JSON: the value, if it is UTF-8 text"     \
  }
#define BASE64_FIELD(S)                                                                            \
  {                                                                                                \
    "value-base64", INF_STRING (S, value.base64), INF_PRESENCE (S, value.has_base64),              \
        .is_valid = is_base64_value, .expected = "at most 64 KiB in Base64",                       \
        .help = "In JSON: any other value, in Base64"                                              \
  }

static const InfField entry_fields[] = {
  { "version", INF_UINT64 (InfDhtEntryView, version),
    .help = "Increases with each write; 0 if the key has no value" },
  { "writer", INF_STRING (InfDhtEntryView, writer),
    .help = "The id of the node that signed the value" },
  { "writer-name", INF_STRING (InfDhtEntryView, writer_name),
    .help = "That node's name, or its short id if the name is unknown" },
  { "expires-unix", INF_INT64 (InfDhtEntryView, expires_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When the value expires; 0 for never" },
  { "stale", INF_BOOLEAN (InfDhtEntryView, is_stale),
    .help = "Whether only nodes that may have missed writes have responded" },
  TEXT_FIELD (InfDhtEntryView),
  BASE64_FIELD (InfDhtEntryView),
};
const InfRecordType inf_dht_entry_view_type
    = { "DHT entry", INF_FIELDS (InfDhtEntryView, entry_fields), INF_RECORD_DICTIONARY };

static const InfField key_fields[] = {
  { "key", INF_STRING (InfDhtKeyView, key), .help = "The key" },
  { "version", INF_UINT64 (InfDhtKeyView, version), .help = "The version of its value" },
};
const InfRecordType inf_dht_key_view_type
    = { "listed DHT key", INF_FIELDS (InfDhtKeyView, key_fields), INF_RECORD_DICTIONARY };

static const InfField page_fields[] = {
  { "keys", INF_LIST (InfDhtPageView, keys, inf_dht_key_view_type),
    .help = "Up to 1000 keys in byte order; may be empty even if more follow" },
  { "next", INF_STRING (InfDhtPageView, next),
    .help = "The key after which the next page begins; empty on the last page" },
  { "incomplete", INF_BOOLEAN (InfDhtPageView, is_incomplete),
    .help = "Whether keys may be missing, because replicas are offline" },
};
const InfRecordType inf_dht_page_view_type
    = { "page of DHT keys", INF_FIELDS (InfDhtPageView, page_fields), INF_RECORD_DICTIONARY };

static const InfField replica_fields[] = {
  { "name", INF_STRING (InfDhtReplicaView, name), .help = "The node's name" },
  { "id", INF_STRING (InfDhtReplicaView, id), .help = "Its peer id" },
  { "alive", INF_BOOLEAN (InfDhtReplicaView, is_alive),
    .help = "Whether it is alive, and not suspected of having failed" },
};
const InfRecordType inf_dht_replica_view_type
    = { "DHT replica", INF_FIELDS (InfDhtReplicaView, replica_fields), INF_RECORD_DICTIONARY };

/* Expiry times must stay exact as JSON numbers. */
#define MAX_EXPIRES_UNIX ((G_GINT64_CONSTANT (1) << 53) - 1)

#define IF_VERSION_FIELD                                                                           \
  {                                                                                                \
    "if-version", INF_UINT64 (InfDhtWriteOptions, if_version),                                     \
        INF_PRESENCE (InfDhtWriteOptions, is_conditional),                                         \
        .help = "Fail with Exists unless the key has this version; 0 means that it has no value"   \
  }

static gboolean
check_put_options (gpointer record, GError **error)
{
  const InfDhtWriteOptions *options = record;

  if (options->ttl_s && options->expires_unix)
    return inf_field_reject (error, "give either 'ttl-s' or 'expires-unix'");
  return TRUE;
}

static const InfField put_fields[] = {
  IF_VERSION_FIELD,
  { "ttl-s", INF_UINT32 (InfDhtWriteOptions, ttl_s), .flags = INF_FIELD_OPTIONAL,
    .help = "Delete the key after this many seconds" },
  { "expires-unix", INF_INT64 (InfDhtWriteOptions, expires_unix), .flags = INF_FIELD_OPTIONAL,
    .max = MAX_EXPIRES_UNIX, .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "Delete the key at this time; fail with Expired if it has passed" },
};
const InfRecordType inf_dht_put_options_type
    = { "put options", INF_FIELDS (InfDhtWriteOptions, put_fields), INF_RECORD_STRICT_DICTIONARY,
        .check = check_put_options };

static const InfField delete_fields[] = { IF_VERSION_FIELD };
const InfRecordType inf_dht_delete_options_type
    = { "delete options", INF_FIELDS (InfDhtWriteOptions, delete_fields),
        INF_RECORD_STRICT_DICTIONARY };

static const InfField version_fields[] = {
  { "version", INF_UINT64 (InfDhtVersionView, version), .help = "The key's new version" },
};
const InfRecordType inf_dht_version_view_type
    = { "DHT version", INF_FIELDS (InfDhtVersionView, version_fields), INF_RECORD_DICTIONARY };

static gboolean
check_exported_key (gpointer record, GError **error)
{
  const InfDhtExportedKey *exported = record;

  if (exported->value.has_text == exported->value.has_base64)
    return inf_field_reject (error, "give either 'value' or 'value-base64'");
  return TRUE;
}

static const InfField exported_fields[] = {
  { "key", INF_STRING (InfDhtExportedKey, key), .flags = INF_FIELD_REQUIRED,
    .max = INF_DHT_VIEW_MAX_KEY_BYTES, .help = "The key" },
  TEXT_FIELD (InfDhtExportedKey),
  BASE64_FIELD (InfDhtExportedKey),
  { "expires-unix", INF_INT64 (InfDhtExportedKey, expires_unix), .flags = INF_FIELD_OPTIONAL,
    .max = MAX_EXPIRES_UNIX, .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When the value expires; missing for never" },
};
const InfRecordType inf_dht_exported_key_type
    = { "exported key", INF_FIELDS (InfDhtExportedKey, exported_fields),
        INF_RECORD_STRICT_DICTIONARY, .check = check_exported_key };

static const InfField stats_fields[] = {
  { "nodes", INF_UINT32 (InfDhtStats, n_nodes),
    .help = "The nodes that can store keys now, including this one" },
  { "copies", INF_UINT32 (InfDhtStats, n_copies),
    .help = "The copies that each key should have: five, or one for each member" },
  { "shards", INF_UINT32 (InfDhtStats, n_shards),
    .help = "The shards of which this node is a replica, out of 256" },
  { "current-shards", INF_UINT32 (InfDhtStats, n_current_shards),
    .help = "Those of them on which it has caught up" },
  { "keys", INF_UINT32 (InfDhtStats, n_keys), .help = "The keys stored on this node" },
  { "under-replicated-keys", INF_UINT32 (InfDhtStats, n_under_replicated_keys),
    .help = "Those of them that have too few copies online" },
  { "used", INF_UINT64 (InfDhtStats, used_bytes), .unit = INF_UNIT_BYTES,
    .help = "An estimate of the quota that this node uses in the whole grid" },
  { "job-used", INF_UINT64 (InfDhtStats, job_used_bytes), .unit = INF_UNIT_BYTES,
    .help = "The same for the separate quota of its jobs" },
  { "quota", INF_UINT64 (InfDhtStats, quota_bytes), .unit = INF_UNIT_BYTES,
    .help = "The size of each quota" },
};
const InfRecordType inf_dht_stats_view_type
    = { "DHT statistics", INF_FIELDS (InfDhtStats, stats_fields), INF_RECORD_DICTIONARY };
