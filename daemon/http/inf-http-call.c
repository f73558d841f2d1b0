#include "daemon/http/inf-http-private.h"
#include "daemon/http/inf-http-problem.h"

#include "common/inf-error.h"

#include <string.h>
#include <unistd.h>

/* The request accessors and response functions that route handlers use in the main context. */

void
inf_http_call_free (InfHttpCall *call)
{
  g_clear_object (&call->message);
  g_free (call->name);
  g_clear_pointer (&call->query, g_hash_table_unref);
  g_free (call->accept);
  g_free (call->if_match);
  g_free (call->if_none_match);
  g_free (call->content_type);
  g_free (call->remote_address);
  g_free (call->node);
  g_clear_pointer (&call->object, json_object_unref);
  g_clear_pointer (&call->body, g_bytes_unref);
  g_clear_pointer (&call->headers, g_ptr_array_unref);
  g_clear_pointer (&call->value, g_variant_unref);
  g_clear_pointer (&call->text, g_bytes_unref);
  if (call->fd >= 0)
    close (call->fd);
  g_free (call);
}

/**
 * inf_http_call_get_name:
 *
 * Returns: (nullable): the path parameter that matches the route's `{…}`, as valid UTF-8
 */
const char *
inf_http_call_get_name (InfHttpCall *call)
{
  return call->name;
}

/* Returns the raw header value, or %NULL. */
const char *
inf_http_call_get_if_match (InfHttpCall *call)
{
  return call->if_match;
}

/* Returns the raw header value, or %NULL. */
const char *
inf_http_call_get_if_none_match (InfHttpCall *call)
{
  return call->if_none_match;
}

/* Returns the Content-Type header with its parameters, or %NULL. */
const char *
inf_http_call_get_content_type (InfHttpCall *call)
{
  return call->content_type;
}

/**
 * inf_http_call_get_query:
 *
 * Returns: (nullable): the value of the query parameter @key, as valid UTF-8
 */
const char *
inf_http_call_get_query (InfHttpCall *call, const char *key)
{
  return call->query ? g_hash_table_lookup (call->query, key) : NULL;
}

static gboolean
read_number (InfHttpCall *call, const char *key, guint64 max, guint64 *value, GError **error)
{
  const char *text = inf_http_call_get_query (call, key);

  if (!text || g_ascii_string_to_unsigned (text, 10, 0, max, value, NULL))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "'%s' must be a non-negative integer, not '%s'",
               key, text);
  return FALSE;
}

/**
 * inf_http_call_get_number:
 * @key: the name of a query parameter
 * @value: (inout): unchanged if the parameter is missing
 * @error: #INF_ERROR_INVALID if it is not a number
 */
gboolean
inf_http_call_get_number (InfHttpCall *call, const char *key, guint *value, GError **error)
{
  guint64 number = *value;

  if (!read_number (call, key, G_MAXUINT, &number, error))
    return FALSE;
  *value = (guint)number;
  return TRUE;
}

/* Like inf_http_call_get_number(), for 64-bit values. */
gboolean
inf_http_call_get_number64 (InfHttpCall *call, const char *key, guint64 *value, GError **error)
{
  return read_number (call, key, G_MAXUINT64, value, error);
}

GBytes *
inf_http_call_get_body (InfHttpCall *call)
{
  return call->body;
}

/* Returns the JSON body of a POST request, or %NULL if the body is not JSON (see
 * InfHttpRoute.body_type). */
JsonObject *
inf_http_call_get_object (InfHttpCall *call)
{
  return call->object;
}

/**
 * inf_http_call_accepts:
 *
 * Returns: whether the Accept header contains the media type @type
 */
gboolean
inf_http_call_accepts (InfHttpCall *call, const char *type)
{
  return call->accept && strstr (call->accept, type);
}

InfWebCaller
inf_http_call_get_caller (InfHttpCall *call)
{
  return call->caller;
}

/* Returns the name of the guest node that the caller's token was issued to, or %NULL if the
 * caller is the owner. */
const char *
inf_http_call_get_node (InfHttpCall *call)
{
  return call->node;
}

/* Returns the client's IP address. */
const char *
inf_http_call_get_remote_address (InfHttpCall *call)
{
  return call->remote_address;
}

void
inf_http_call_set_header (InfHttpCall *call, const char *name, const char *value)
{
  if (!call->headers)
    call->headers = g_ptr_array_new_with_free_func (g_free);
  g_ptr_array_add (call->headers, g_strdup (name));
  g_ptr_array_add (call->headers, g_strdup (value));
}

/**
 * inf_http_call_respond:
 * @call: (transfer full)
 * @value: (transfer floating): the body, sent as JSON
 */
void
inf_http_call_respond (InfHttpCall *call, guint status, GVariant *value)
{
  call->status = status;
  call->value = g_variant_ref_sink (value);
  inf_http_server_return (call->server, call);
}

/**
 * inf_http_call_respond_text:
 * @call: (transfer full)
 * @type: (transfer none): the media type, a static string
 * @text: (transfer full): the body
 */
void
inf_http_call_respond_text (InfHttpCall *call, guint status, const char *type, GBytes *text)
{
  call->status = status;
  call->type = type;
  call->text = text;
  inf_http_server_return (call->server, call);
}

/**
 * inf_http_call_respond_file:
 * @call: (transfer full)
 * @type: (transfer none): the media type, a static string
 * @fd: (transfer full): a readable file, which may grow but must not change otherwise
 *
 * Sends the requested range of the file, or all of it.
 */
void
inf_http_call_respond_file (InfHttpCall *call, const char *type, int fd, guint64 size_bytes)
{
  call->type = type;
  call->status = SOUP_STATUS_OK;
  call->fd = fd;
  call->size_bytes = size_bytes;
  inf_http_server_return (call->server, call);
}

/**
 * inf_http_call_respond_error:
 * @call: (transfer full)
 * @error: (transfer full): the error to send, as a JSON problem document (RFC 9457)
 */
void
inf_http_call_respond_error (InfHttpCall *call, GError *error)
{
  g_autoptr (GError) owned = error;
  guint status = inf_http_problem_get_status (error);
  InfError code = error->domain == INF_ERROR ? (InfError)error->code : INF_ERROR_FAILED;
  char *json = inf_http_problem_to_json (status, inf_error_code_name (code), error->message);

  inf_http_call_respond_text (call, status, INF_HTTP_PROBLEM_TYPE,
                              g_bytes_new_take (json, strlen (json)));
}
