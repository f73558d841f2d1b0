#pragma once

#include "common/record/inf-record.h"
#include "libinfinity/views/inf-dht-stats.h"

#define INF_DHT_VIEW_MAX_KEY_BYTES 1024
#define INF_DHT_VIEW_MAX_VALUE_BYTES (64 * 1024)

/* A value in JSON. A valid one has either member. */
typedef struct
{
  char *text;
  gboolean has_text;
  char *base64;
  gboolean has_base64;
} InfDhtJsonValue;

/* The state of a key. D-Bus carries the value separately. */
typedef struct
{
  guint64 version;
  const char *writer;
  const char *writer_name;
  gint64 expires_unix;
  gboolean is_stale;
  InfDhtJsonValue value;
} InfDhtEntryView;

typedef struct
{
  const char *key;
  guint64 version;
} InfDhtKeyView;

typedef struct
{
  GPtrArray *keys; /* of InfDhtKeyView */
  const char *next;
  gboolean is_incomplete;
} InfDhtPageView;

typedef struct
{
  const char *name;
  const char *id;
  gboolean is_alive;
} InfDhtReplicaView;

/* The options of a put or a delete. */
typedef struct
{
  guint64 if_version;
  gboolean is_conditional;
  guint ttl_s;
  gint64 expires_unix;
} InfDhtWriteOptions;

/* The result of a put or a delete in JSON. */
typedef struct
{
  guint64 version;
} InfDhtVersionView;

/* One line of `infinity dht export`. */
typedef struct
{
  const char *key;
  InfDhtJsonValue value;
  gint64 expires_unix;
} InfDhtExportedKey;

extern const InfRecordType inf_dht_entry_view_type, inf_dht_key_view_type, inf_dht_page_view_type,
    inf_dht_replica_view_type, inf_dht_put_options_type, inf_dht_delete_options_type,
    inf_dht_version_view_type, inf_dht_exported_key_type, inf_dht_stats_view_type;

/* The namespaces that only infinityd itself writes. */
extern const char *const inf_dht_reserved_prefixes[];

gboolean inf_dht_key_is_reserved (const char *key);

void inf_dht_json_value_set (InfDhtJsonValue *json, GVariant *value);
GVariant *inf_dht_json_value_get (const InfDhtJsonValue *json);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtEntryView, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtPageView, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtWriteOptions, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtExportedKey, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtStats, inf_record_unref)
