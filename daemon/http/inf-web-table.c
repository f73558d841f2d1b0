#include "daemon/http/inf-http-problem.h"
#include "daemon/http/inf-web-private.h"

#include "common/inf-error.h"
#include "common/inf-json.h"
#include "daemon/views/inf-views.h"

/* This file implements the routes under /api/table, which access the distributed hash table. A
 * long poll ends after WATCH_S seconds and the client must repeat it, so that requests of
 * departed clients do not pile up. */
#define WATCH_S 30

static InfDht *
require_table (gpointer web, GError **error)
{
  InfNode *node = ((InfWeb *)web)->node;

  return inf_view_require_grid (node, error) ? inf_node_get_table (node) : NULL;
}

typedef struct
{
  InfHttpCall *call;
  InfNode *node;
  GCancellable *cancellable; /* ends a long poll; NULL for other requests */
  guint timer;
} Query;

static Query *
query_new (InfHttpCall *call, gpointer web)
{
  Query *query = g_new0 (Query, 1);

  query->call = call;
  query->node = g_object_ref (((InfWeb *)web)->node);
  return query;
}

static void
query_free (Query *query)
{
  g_clear_handle_id (&query->timer, g_source_remove);
  g_clear_object (&query->cancellable);
  g_object_unref (query->node);
  g_free (query);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Query, query_free)

static char *
make_tag (guint64 version)
{
  return g_strdup_printf ("\"%" G_GUINT64_FORMAT "\"", version);
}

static void
send_entry (Query *query, const InfDhtEntry *entry)
{
  InfHttpCall *call = query->call;
  GBytes *value = entry->item.value;
  g_autofree char *tag = make_tag (entry->version);

  inf_http_call_set_header (call, "ETag", tag);
  if (!value)
    inf_http_call_respond_error (call,
                                 g_error_new (INF_ERROR, INF_ERROR_NOT_FOUND, "key '%s' not found",
                                              inf_http_call_get_name (call)));
  else if (g_strcmp0 (inf_http_call_get_header (call, "if-none-match"), tag) == 0)
    inf_http_call_respond_text (call, 304, INF_WEB_BYTES_TYPE, g_bytes_new (NULL, 0));
  else if (inf_http_call_accepts (call, INF_WEB_BYTES_TYPE))
    inf_http_call_respond_text (call, 200, INF_WEB_BYTES_TYPE, g_bytes_ref (value));
  else
    {
      g_autoptr (GVariant) info = g_variant_ref_sink (inf_view_describe_entry (query->node, entry));
      gsize size_bytes;
      const char *data = g_bytes_get_data (value, &size_bytes);
      inf_http_call_respond (call, 200, inf_json_add_value (info, data ? data : "", size_bytes));
    }
}

static void
on_entry (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Query) query = user_data;
  g_auto (InfDhtEntry) entry = { 0 };
  GError *error = NULL;

  if (inf_dht_finish (result, &entry, &error))
    send_entry (query, &entry);
  else if (query->cancellable && g_cancellable_is_cancelled (query->cancellable))
    {
      g_error_free (error);
      inf_http_call_respond_text (query->call, 304, INF_WEB_BYTES_TYPE, g_bytes_new (NULL, 0));
    }
  else
    inf_http_call_respond_error (query->call, error);
}

static gboolean
on_time_out (gpointer user_data)
{
  Query *query = user_data;

  query->timer = 0;
  g_cancellable_cancel (query->cancellable);
  return G_SOURCE_REMOVE;
}

/* GET /api/table/{+key}. With ?after=VERSION, waits until the entry's version differs from
 * VERSION. */
void
inf_web_handle_entry (InfHttpCall *call, gpointer web)
{
  const char *key = inf_http_call_get_name (call);
  GError *error = NULL;
  guint64 version = 0;
  InfDht *table = inf_http_call_get_number64 (call, "after", &version, &error)
                      ? require_table (web, &error)
                      : NULL;

  if (!table)
    {
      inf_http_call_respond_error (call, error);
      return;
    }
  Query *query = query_new (call, web);
  if (!inf_http_call_get_query (call, "after"))
    {
      inf_dht_get_async (table, key, FALSE, NULL, on_entry, query);
      return;
    }
  query->cancellable = g_cancellable_new ();
  query->timer = g_timeout_add_seconds (WATCH_S, on_time_out, query);
  inf_dht_watch_async (table, key, version, query->cancellable, on_entry, query);
}

/* A failed If-Match or If-None-Match returns status 412 (RFC 9110, section 13.1.1). Takes
 * ownership of @error. */
static void
refuse_change (InfHttpCall *call, GError *error)
{
  if (!g_error_matches (error, INF_ERROR, INF_ERROR_EXISTS)
      || inf_http_call_get_query (call, "if-version"))
    {
      inf_http_call_respond_error (call, error);
      return;
    }
  char *json = inf_http_problem_to_json (412, "Exists", error->message);
  inf_http_call_respond_text (call, 412, INF_HTTP_PROBLEM_TYPE,
                              g_bytes_new_take (json, strlen (json)));
  g_error_free (error);
}

static void
on_put (GObject *source, GAsyncResult *result, gpointer call)
{
  g_auto (InfDhtEntry) entry = { 0 };
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  GError *error = NULL;

  if (!inf_dht_finish (result, &entry, &error))
    {
      refuse_change (call, error);
      return;
    }
  g_autofree char *tag = make_tag (entry.version);
  inf_http_call_set_header (call, "ETag", tag);
  g_variant_dict_insert (&dict, "version", "t", entry.version);
  inf_http_call_respond (call, 200, g_variant_dict_end (&dict));
}

static void
on_deleted (GObject *source, GAsyncResult *result, gpointer call)
{
  g_auto (InfDhtEntry) entry = { 0 };
  GError *error = NULL;

  if (inf_dht_finish (result, &entry, &error))
    inf_http_call_respond_text (call, 204, INF_WEB_BYTES_TYPE, g_bytes_new (NULL, 0));
  else
    refuse_change (call, error);
}

/* Parses the version that a conditional write expects. Rejects unsupported conditions, because
 * ignoring a condition would make the write unconditional. */
static gboolean
read_condition (InfHttpCall *call, guint64 *version, const guint64 **ret_version, GError **error)
{
  const char *match = inf_http_call_get_header (call, "if-match"),
             *none_match = inf_http_call_get_header (call, "if-none-match");
  guint n_conditions = !!match + !!none_match + !!inf_http_call_get_query (call, "if-version");

  *ret_version = n_conditions > 0 ? version : NULL;
  *version = match && *match ? g_ascii_strtoull (match + 1, NULL, 10) : 0;
  g_autofree char *tag = make_tag (*version);
  if (n_conditions <= 1 && (!match || g_str_equal (match, tag))
      && (!none_match || g_str_equal (none_match, "*")))
    return inf_http_call_get_number64 (call, "if-version", version, error);
  g_set_error_literal (
      error, INF_ERROR, INF_ERROR_INVALID,
      "use at most one condition: If-Match with one ETag, If-None-Match with *, or ?if-version=");
  return FALSE;
}

static gboolean
may_write (const InfWeb *web, const char *key, gboolean deletes, GError **error)
{
  if (!web->key_prefix || g_str_has_prefix (key, web->key_prefix))
    return inf_view_may_write_key (web->node, key, deletes, error);
  g_set_error (error, INF_ERROR, INF_ERROR_DENIED,
               "this job can only write keys that start with %s", web->key_prefix);
  return FALSE;
}

/* Checks that the caller may write the key, and parses the expected version and ?ttl-s=. Sets
 * @ret_version to %NULL if the write is unconditional. Returns the distributed hash table, or
 * %NULL on error. */
static InfDht *
read_change (InfHttpCall *call, gpointer web, gboolean deletes, guint64 *version,
             const guint64 **ret_version, guint *ttl_s, GError **error)
{
  InfDht *table = require_table (web, error);

  return table && may_write (web, inf_http_call_get_name (call), deletes, error)
                 && read_condition (call, version, ret_version, error)
                 && inf_http_call_get_number (call, "ttl-s", ttl_s, error)
             ? table
             : NULL;
}

/* PUT /api/table/{+key}: the body is the value */
void
inf_web_handle_put (InfHttpCall *call, gpointer web)
{
  const guint64 *if_version;
  GError *error = NULL;
  guint64 version = 0;
  guint ttl_s = 0;
  InfDht *table = read_change (call, web, FALSE, &version, &if_version, &ttl_s, &error);

  if (table)
    inf_dht_put_async (table, inf_http_call_get_name (call), inf_http_call_get_body (call), ttl_s,
                       if_version, NULL, on_put, call);
  else
    inf_http_call_respond_error (call, error);
}

/* DELETE /api/table/{+key} */
void
inf_web_handle_delete (InfHttpCall *call, gpointer web)
{
  const guint64 *if_version;
  GError *error = NULL;
  guint64 version = 0;
  guint ttl_s = 0;
  InfDht *table = read_change (call, web, TRUE, &version, &if_version, &ttl_s, &error);

  if (table)
    inf_dht_delete_async (table, inf_http_call_get_name (call), if_version, NULL, on_deleted, call);
  else
    inf_http_call_respond_error (call, error);
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer call)
{
  GError *error = NULL;
  g_autoptr (InfDhtPage) page = inf_dht_list_finish (result, &error);

  if (page)
    inf_http_call_respond (call, 200,
                           g_variant_new_parsed ("{'keys': <%@aa{sv}>, 'next': <%s>}",
                                                 inf_view_list_keys (page),
                                                 page->next ? page->next : ""));
  else
    inf_http_call_respond_error (call, error);
}

/* GET /api/table/keys?prefix=…&after=…. This path cannot conflict with a hash table key named
 * "keys", because every key contains a slash. */
void
inf_web_handle_keys (InfHttpCall *call, gpointer web)
{
  const char *prefix = inf_http_call_get_query (call, "prefix"),
             *after = inf_http_call_get_query (call, "after");
  GError *error = NULL;
  InfDht *table = require_table (web, &error);

  if (table)
    inf_dht_list_async (table, prefix ? prefix : "", after ? after : "", on_listed, call);
  else
    inf_http_call_respond_error (call, error);
}

/* GET /api/table */
void
inf_web_handle_table (InfHttpCall *call, gpointer web)
{
  GError *error = NULL;
  InfDht *table = require_table (web, &error);

  if (table)
    inf_http_call_respond (call, 200, inf_view_describe_table (table));
  else
    inf_http_call_respond_error (call, error);
}
