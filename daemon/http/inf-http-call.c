#include "daemon/http/inf-http-private.h"
#include "daemon/http/inf-http-problem.h"

#include "common/inf-error.h"

#include <string.h>
#include <unistd.h>

/* A call in the main context: what was asked, and the answer. */

void
inf_http_call_free (InfHttpCall *call)
{
  g_clear_object (&call->message);
  g_free (call->name);
  g_clear_pointer (&call->query, g_hash_table_unref);
  g_free (call->accept);
  g_free (call->if_match);
  g_free (call->if_none_match);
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
 * Returns: (nullable): UTF-8: what the path names where its route has `{…}`
 */
const char *
inf_http_call_get_name (InfHttpCall *call)
{
  return call->name;
}

/* Returns: (nullable): that header, as it was sent */
const char *
inf_http_call_get_if_match (InfHttpCall *call)
{
  return call->if_match;
}

/* Returns: (nullable): that header, as it was sent */
const char *
inf_http_call_get_if_none_match (InfHttpCall *call)
{
  return call->if_none_match;
}

/**
 * inf_http_call_get_query:
 * @key: of `?KEY=VALUE`
 *
 * Returns: (nullable): UTF-8: the value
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
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "“%s” is a whole number, not “%s”", key, text);
  return FALSE;
}

/**
 * inf_http_call_get_number:
 * @key: of `?KEY=VALUE`
 * @value: (inout): left alone where there is none
 * @error: #INF_ERROR_INVALID for what is no number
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

/* The same for larger ones */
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

/* Returns: (nullable): what the body of a POST is, unless it is of the other type that its route
 * takes */
JsonObject *
inf_http_call_get_object (InfHttpCall *call)
{
  return call->object;
}

/**
 * inf_http_call_accepts:
 * @type: a media type
 *
 * Returns: whether the caller names it among those that it takes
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

/* Returns: (nullable): the name that the caller's token is for; the owner's is for none */
const char *
inf_http_call_get_node (InfHttpCall *call)
{
  return call->node;
}

/* Returns: the IP address that the call came from */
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
 * inf_http_call_answer:
 * @call: (transfer full): a call
 * @status: of the response
 * @value: (transfer floating): what JSON is made of
 */
void
inf_http_call_answer (InfHttpCall *call, guint status, GVariant *value)
{
  call->status = status;
  call->value = g_variant_ref_sink (value);
  inf_http_server_return (call->server, call);
}

/**
 * inf_http_call_answer_text:
 * @call: (transfer full): a call
 * @status: of the response
 * @type: (transfer none): its media type, a constant
 * @text: (transfer full): its body
 */
void
inf_http_call_answer_text (InfHttpCall *call, guint status, const char *type, GBytes *text)
{
  call->status = status;
  call->type = type;
  call->text = text;
  inf_http_server_return (call->server, call);
}

/**
 * inf_http_call_answer_file:
 * @call: (transfer full): a call
 * @type: (transfer none): its media type, a constant
 * @fd: (transfer full): a file that only grows, if it changes, open for reading
 *
 * Sends the part of it that was asked for, or all.
 */
void
inf_http_call_answer_file (InfHttpCall *call, const char *type, int fd, guint64 size_bytes)
{
  call->type = type;
  call->status = SOUP_STATUS_OK;
  call->fd = fd;
  call->size_bytes = size_bytes;
  inf_http_server_return (call->server, call);
}

/**
 * inf_http_call_answer_error:
 * @call: (transfer full): a call
 * @error: (transfer full): why it can't be done
 */
void
inf_http_call_answer_error (InfHttpCall *call, GError *error)
{
  g_autoptr (GError) owned = error;
  guint status = inf_http_problem_get_status (error);
  InfError code = error->domain == INF_ERROR ? (InfError)error->code : INF_ERROR_FAILED;
  char *json = inf_http_problem_to_json (status, inf_error_code_name (code), error->message);

  inf_http_call_answer_text (call, status, INF_HTTP_PROBLEM_TYPE,
                             g_bytes_new_take (json, strlen (json)));
}
