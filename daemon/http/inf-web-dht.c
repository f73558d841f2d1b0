#include "daemon/http/inf-http-problem.h"
#include "daemon/http/inf-web-private.h"

#include "common/inf-error.h"
#include "common/inf-json.h"

/* This file implements the routes under /api/dht, which access the distributed hash table. A
 * long poll ends after WATCH_MS and the client must repeat it, so that requests of departed
 * clients do not pile up. */
#define WATCH_MS 30000

static char *
make_tag (guint64 version)
{
  return g_strdup_printf ("\"%" G_GUINT64_FORMAT "\"", version);
}

static void
send_entry (InfOp *op, GVariant *result)
{
  InfHttpCall *call = op->call;
  const InfDhtEntry *entry = op->data;
  GBytes *value = entry->value;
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
      g_autoptr (GVariant) info = g_variant_get_child_value (result, 1);
      gsize size_bytes;
      const char *data = g_bytes_get_data (value, &size_bytes);
      inf_http_call_respond (call, 200, inf_json_add_value (info, data ? data : "", size_bytes));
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
  return inf_error_set (
      error, INF_ERROR_INVALID,
      "use at most one condition: If-Match with one ETag, If-None-Match with *, or ?if-version=");
}

/* Prepares a write, and sets @ret_version as read_condition() does.
 *
 * Returns: (transfer none) (nullable): the operation */
static InfOp *
begin_write (InfHttpCall *call, InfWeb *web, InfOpValueFunc send, guint64 *version,
             const guint64 **ret_version, GError **error)
{
  InfOp *op = inf_http_call_begin_op (call, web->node, send);

  op->on_error = send_write_error;
  if (!web->key_prefix || g_str_has_prefix (inf_http_call_get_name (call), web->key_prefix))
    return read_condition (call, version, ret_version, error) ? op : NULL;
  inf_error_set (error, INF_ERROR_DENIED, "this job can only write keys that start with %s",
                 web->key_prefix);
  return NULL;
}

static void
send_version (InfOp *op, GVariant *version)
{
  g_autofree char *tag = make_tag (g_variant_get_uint64 (version));

  inf_http_call_set_header (op->call, "ETag", tag);
  inf_http_call_respond (op->call, 200, g_variant_new_parsed ("{'version': %v}", version));
}

/* PUT /api/dht/{+key}: the body is the value */
void
inf_web_handle_put (InfHttpCall *call, InfWeb *web, GError **error)
{
  const guint64 *if_version = NULL;
  guint64 version;
  guint ttl_s = 0;
  InfOp *op = begin_write (call, web, send_version, &version, &if_version, error);

  if (op && inf_http_call_get_number (call, "ttl-s", &ttl_s, error))
    inf_ops_put_key (op, inf_http_call_get_name (call), inf_http_call_get_body (call), ttl_s,
                     if_version, error);
}

/* DELETE /api/dht/{+key} */
void
inf_web_handle_delete (InfHttpCall *call, InfWeb *web, GError **error)
{
  const guint64 *if_version = NULL;
  guint64 version;
  InfOp *op = begin_write (call, web, NULL, &version, &if_version, error);

  if (op)
    inf_ops_delete_key (op, inf_http_call_get_name (call), if_version, error);
}

static void
send_keys (InfOp *op, GVariant *page)
{
  g_autoptr (GVariant) keys = g_variant_get_child_value (page, 0);
  g_autoptr (GVariant) next = g_variant_get_child_value (page, 1);

  inf_http_call_respond (op->call, 200,
                         g_variant_new_parsed ("{'keys': %v, 'next': %v}", keys, next));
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
