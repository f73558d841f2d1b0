#include "daemon/api/http/inf-http-problem.h"
#include "daemon/api/http/inf-web-private.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"

/* This file implements the routes under /api/dht, which access the distributed hash table. A
 * long poll ends after WATCH_MS and the client must repeat it, so that requests of departed
 * clients do not pile up. */
#define WATCH_MS 30000

static char *
make_tag (guint64 version)
{
  return g_strdup_printf ("\"%" G_GUINT64_FORMAT "\"", version);
}

/* @result: the value and an #InfDhtEntryView */
static void
send_entry (InfOp *op, GVariant *result)
{
  InfHttpCall *call = op->call;
  g_autoptr (GVariant) value = g_variant_get_child_value (result, 0);
  g_autoptr (GVariant) info = g_variant_get_child_value (result, 1);
  g_autoptr (InfDhtEntryView) entry
      = inf_record_from_variant (&inf_dht_entry_view_type, info, NULL);
  g_autofree char *tag = make_tag (entry->version);

  inf_http_call_set_header (call, "ETag", tag);
  if (entry->is_stale)
    inf_http_call_set_header (call, "Infinity-Stale", "true");
  if (entry->version == 0)
    inf_http_call_respond_error (
        call, g_error_new (INF_ERROR, INF_ERROR_NOT_FOUND, "key '%s' not found%s",
                           inf_http_call_get_name (call),
                           entry->is_stale ? "; this node may have missed writes" : ""));
  else if (g_strcmp0 (inf_http_call_get_header (call, "if-none-match"), tag) == 0)
    inf_http_call_respond_text (call, 304, INF_WEB_BYTES_TYPE, g_bytes_new (NULL, 0));
  else if (inf_http_call_accepts (call, INF_WEB_BYTES_TYPE))
    inf_http_call_respond_text (call, 200, INF_WEB_BYTES_TYPE, inf_wire_bytes_from_variant (value));
  else
    {
      inf_dht_json_value_set (&entry->value, value);
      inf_http_call_respond (call, 200, inf_record_to_variant (&inf_dht_entry_view_type, entry));
    }
}

static gboolean
on_poll_timeout (gpointer op)
{
  g_cancellable_cancel (((InfOp *)op)->cancellable);
  return G_SOURCE_REMOVE;
}

static void
end_poll (InfOp *op, GError *error)
{
  g_autoptr (GError) owned = error;

  if (g_cancellable_is_cancelled (op->cancellable))
    inf_http_call_respond_text (op->call, 304, INF_WEB_BYTES_TYPE, g_bytes_new (NULL, 0));
  else
    inf_http_call_respond_error (op->call, g_steal_pointer (&owned));
}

/* GET /api/dht/{+key}. With ?after=VERSION, waits until the entry's version differs from
 * VERSION. */
void
inf_web_handle_entry (InfHttpCall *call, InfWeb *web, GError **error)
{
  InfOp *op = inf_http_call_begin_op (call, web->node, send_entry);
  const char *key = inf_http_call_get_name (call);
  guint64 version = 0;

  if (!inf_http_call_get_query (call, "after"))
    inf_ops_get_key (op, key, error);
  else if (inf_http_call_get_number64 (call, "after", &version, error))
    {
      op->on_error = end_poll;
      inf_op_add_timeout (op, WATCH_MS, on_poll_timeout);
      inf_ops_watch_key (op, key, version, error);
    }
}

/* A failed If-Match or If-None-Match returns status 412 (RFC 9110, section 13.1.1). Takes
 * ownership of @error. */
static void
send_write_error (InfOp *op, GError *error)
{
  InfHttpCall *call = op->call;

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

/* Adds If-Match or If-None-Match to @options. Rejects unsupported conditions, because ignoring a
 * condition would make the write unconditional. */
static gboolean
read_condition (InfHttpCall *call, InfDhtWriteOptions *options, GError **error)
{
  const char *match = inf_http_call_get_header (call, "if-match"),
             *none_match = inf_http_call_get_header (call, "if-none-match");
  guint64 version = match && *match ? g_ascii_strtoull (match + 1, NULL, 10) : 0;
  g_autofree char *tag = make_tag (version);

  if (!match && !none_match)
    return TRUE;
  if (options->is_conditional || (match && none_match)
      || !g_str_equal (match ?: none_match, match ? tag : "*"))
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "use at most one condition: If-Match with one ETag, If-None-Match with *, or ?if-version=");
  options->is_conditional = TRUE;
  options->if_version = version;
  return TRUE;
}

/* Returns: (transfer full) (nullable): the options, as a record of @type, if the caller may write
 *   the key */
static InfDhtWriteOptions *
read_write_options (InfHttpCall *call, InfWeb *web, const InfRecordType *type, GError **error)
{
  if (web->key_prefix && !g_str_has_prefix (inf_http_call_get_name (call), web->key_prefix))
    {
      inf_error_set (error, INF_ERROR_DENIED, "this job can only write keys that start with %s",
                     web->key_prefix);
      return NULL;
    }
  g_autoptr (InfDhtWriteOptions) options = inf_http_call_read_query (call, type, error);
  return options && read_condition (call, options, error) ? g_steal_pointer (&options) : NULL;
}

static void
send_version (InfOp *op, GVariant *version)
{
  const InfDhtVersionView view = { g_variant_get_uint64 (version) };
  g_autofree char *tag = make_tag (view.version);

  inf_http_call_set_header (op->call, "ETag", tag);
  inf_http_call_respond (op->call, 200, inf_record_to_variant (&inf_dht_version_view_type, &view));
}

/* PUT /api/dht/{+key}: the body is the value */
void
inf_web_handle_put (InfHttpCall *call, InfWeb *web, GError **error)
{
  InfOp *op = inf_http_call_begin_op (call, web->node, send_version);
  g_autoptr (InfDhtWriteOptions) options
      = read_write_options (call, web, &inf_dht_put_options_type, error);

  op->on_error = send_write_error;
  if (options)
    inf_ops_put_key (op, inf_http_call_get_name (call), inf_http_call_get_body (call), options,
                     error);
}

/* DELETE /api/dht/{+key} */
void
inf_web_handle_delete (InfHttpCall *call, InfWeb *web, GError **error)
{
  InfOp *op = inf_http_call_begin_op (call, web->node, NULL);
  g_autoptr (InfDhtWriteOptions) options
      = read_write_options (call, web, &inf_dht_delete_options_type, error);

  op->on_error = send_write_error;
  if (options)
    inf_ops_delete_key (op, inf_http_call_get_name (call), options, error);
}

static void
send_keys (InfOp *op, GVariant *page)
{
  inf_http_call_respond (op->call, 200, page);
}

/* GET /api/dht?prefix=…&after=… */
void
inf_web_handle_keys (InfHttpCall *call, InfWeb *web, GError **error)
{
  const char *prefix = inf_http_call_get_query (call, "prefix"),
             *after = inf_http_call_get_query (call, "after");

  inf_ops_list_keys (inf_http_call_begin_op (call, web->node, send_keys), prefix ? prefix : "",
                     after ? after : "", error);
}

/* GET /api/node/dht */
void
inf_web_handle_dht_stats (InfHttpCall *call, InfWeb *web, GError **error)
{
  GVariant *stats = inf_ops_get_dht_stats (web->node, error);

  if (stats)
    inf_http_call_respond (call, 200, stats);
}
