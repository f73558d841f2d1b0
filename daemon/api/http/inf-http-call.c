#include "daemon/api/http/inf-http-private.h"

#include "common/inf-error.h"
#include "common/record/inf-field-text.h"
#include "daemon/api/http/inf-http-problem.h"

#include <microhttpd.h>
#include <string.h>
#include <unistd.h>

/* The request accessors and response functions that route handlers use in the main context. */

InfHttpCall *
inf_http_call_new (void)
{
  InfHttpCall *call = g_new0 (InfHttpCall, 1);

  call->query
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_ptr_array_unref);
  call->headers = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  call->response_headers = g_ptr_array_new_with_free_func (g_free);
  call->fd = -1;
  return call;
}

void
inf_http_call_free (InfHttpCall *call)
{
  g_free (call->name);
  g_hash_table_unref (call->query);
  g_hash_table_unref (call->headers);
  g_free (call->remote_address);
  g_free (call->node);
  g_clear_pointer (&call->object, json_object_unref);
  g_clear_pointer (&call->body, g_bytes_unref);
  g_clear_pointer (&call->form_parts, g_ptr_array_unref);
  g_ptr_array_unref (call->response_headers);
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

/**
 * inf_http_call_get_header:
 * @name: in lowercase
 *
 * Returns: (nullable): the raw value, which need not be UTF-8
 */
const char *
inf_http_call_get_header (InfHttpCall *call, const char *name)
{
  return g_hash_table_lookup (call->headers, name);
}

/**
 * inf_http_call_get_query:
 *
 * Returns: (nullable): the value of the query parameter @key, as valid UTF-8
 */
const char *
inf_http_call_get_query (InfHttpCall *call, const char *key)
{
  return inf_http_call_get_query_list (call, key)[0];
}

/* Returns all values of the query parameter @key, which must be in InfHttpRoute.repeatable. The
 * list is empty if the parameter is missing. */
const char *const *
inf_http_call_get_query_list (InfHttpCall *call, const char *key)
{
  static const char *const none[] = { NULL };
  const GPtrArray *values = g_hash_table_lookup (call->query, key);

  return values ? (const char *const *)values->pdata : none;
}

static gboolean
read_number (InfHttpCall *call, const char *key, guint64 max, guint64 *value, GError **error)
{
  const char *text = inf_http_call_get_query (call, key);

  if (!text || g_ascii_string_to_unsigned (text, 10, 0, max, value, NULL))
    return TRUE;
  return inf_error_set (error, INF_ERROR_INVALID, "'%s' must be a non-negative integer, not '%s'",
                        key, text);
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

/**
 * inf_http_call_read_query:
 * @type: a record whose fields are integers
 * @error: #INF_ERROR_INVALID, also for a parameter that is no field
 *
 * Returns: (transfer full) (nullable): the query parameters as a record
 */
gpointer
inf_http_call_read_query (InfHttpCall *call, const InfRecordType *type, GError **error)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  g_autoptr (GList) names = g_hash_table_get_keys (call->query);

  for (const GList *link = names; link; link = link->next)
    {
      const InfField *field = inf_record_find_field (type, link->data);
      const char *text = inf_http_call_get_query (call, link->data);
      GVariant *value = field ? inf_field_parse_integer (field, text, error) : NULL;

      if (!field)
        inf_error_set (error, INF_ERROR_INVALID, "unknown query parameter '%s'",
                       (const char *)link->data);
      else if (!value)
        g_prefix_error (error, "invalid query parameter '%s': ", field->name);
      if (!value)
        return NULL;
      g_variant_dict_insert_value (&dict, field->name, value);
    }
  return inf_record_from_variant (type, g_variant_dict_end (&dict), error);
}

GBytes *
inf_http_call_get_body (InfHttpCall *call)
{
  return call->body;
}

/* Returns: (element-type InfHttpFormPart) (nullable): the parts of the body, if it is a valid form
 */
const GPtrArray *
inf_http_call_get_form_parts (InfHttpCall *call)
{
  return call->form_parts;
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
  const char *accept = inf_http_call_get_header (call, "accept");

  return accept && strstr (accept, type);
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
  g_ptr_array_add (call->response_headers, g_strdup (name));
  g_ptr_array_add (call->response_headers, g_strdup (value));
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
  call->on_response (call);
}

/* Like inf_http_call_respond(), for a record of @type or a list of them. */
void
inf_http_call_respond_record (InfHttpCall *call, guint status, const InfRecordType *type,
                              GVariant *value)
{
  call->record_type = type;
  inf_http_call_respond (call, status, value);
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
  call->on_response (call);
}

/* Sets the response to a problem document, but doesn't send it. */
void
inf_http_call_set_problem (InfHttpCall *call, guint status, InfError code, const char *detail)
{
  char *json = inf_http_problem_to_json (status, inf_error_code_name (code), detail);

  call->status = status;
  call->type = INF_HTTP_PROBLEM_TYPE;
  call->text = g_bytes_new_take (json, strlen (json));
}

/* Parses a Range header with one range (RFC 9110, section 14.1.2). Returns %FALSE for any other
 * header, which a server may ignore. */
static gboolean
parse_range (const char *header, guint64 size_bytes, guint64 *ret_first, guint64 *ret_end)
{
  g_auto (GStrv) ends = header && g_str_has_prefix (header, "bytes=")
                            ? g_strsplit (header + strlen ("bytes="), "-", 2)
                            : NULL;
  guint64 first = 0, last = G_MAXINT64;

  if (!ends || g_strv_length (ends) != 2 || (!*ends[0] && !*ends[1])
      || (*ends[0] && !g_ascii_string_to_unsigned (ends[0], 10, 0, G_MAXINT64, &first, NULL))
      || (*ends[1] && !g_ascii_string_to_unsigned (ends[1], 10, first, G_MAXINT64, &last, NULL)))
    return FALSE;
  /* "-N" means the last N bytes. */
  *ret_first = *ends[0] ? first : size_bytes - MIN (last, size_bytes);
  *ret_end = *ends[0] ? MIN (last + 1, size_bytes) : size_bytes;
  return TRUE;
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
  guint64 first = 0, end = size_bytes;
  gboolean has_range
      = parse_range (inf_http_call_get_header (call, "range"), size_bytes, &first, &end);
  g_autofree char *range = first < end
                               ? g_strdup_printf ("bytes %" G_GUINT64_FORMAT "-%" G_GUINT64_FORMAT
                                                  "/%" G_GUINT64_FORMAT,
                                                  first, end - 1, size_bytes)
                               : g_strdup_printf ("bytes */%" G_GUINT64_FORMAT, size_bytes);

  inf_http_call_set_header (call, "Accept-Ranges", "bytes");
  if (has_range)
    inf_http_call_set_header (call, "Content-Range", range);
  call->fd = fd;
  if (has_range && first >= end)
    inf_http_call_set_problem (call, MHD_HTTP_RANGE_NOT_SATISFIABLE, INF_ERROR_INVALID,
                               "the range starts beyond the end of the file");
  else
    {
      call->status = has_range ? MHD_HTTP_PARTIAL_CONTENT : MHD_HTTP_OK;
      call->type = type;
      call->offset = first;
      call->size_bytes = end - first;
    }
  call->on_response (call);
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
  InfError code = error->domain == INF_ERROR ? (InfError)error->code : INF_ERROR_FAILED;

  inf_http_call_set_problem (call, inf_http_problem_get_status (error), code, error->message);
  call->on_response (call);
}

/* Sends the file as an attachment, so that a browser never renders a job's output as one of our
 * pages. */
void
inf_http_call_respond_attachment (InfHttpCall *call, const char *name, int fd, guint64 size_bytes)
{
  g_autofree char *base = g_path_get_basename (name);
  g_autofree char *escaped = g_uri_escape_string (base, NULL, FALSE);
  g_autofree char *disposition = g_strconcat ("attachment; filename*=UTF-8''", escaped, NULL);

  inf_http_call_set_header (call, "Content-Disposition", disposition);
  inf_http_call_respond_file (call, INF_WEB_BYTES_TYPE, fd, size_bytes);
}

static void
send_no_content (InfOp *op, GVariant *value)
{
  inf_http_call_respond_text (op->call, MHD_HTTP_NO_CONTENT, "text/plain", g_bytes_new (NULL, 0));
}

static void
send_error (InfOp *op, GError *error)
{
  inf_http_call_respond_error (op->call, error);
}

/**
 * inf_http_call_begin_op:
 * @send: (nullable): responds to `op->call` if the operation succeeds; %NULL for status 204
 *
 * Returns: (transfer none): the call's only #InfOp, which any response frees
 */
InfOp *
inf_http_call_begin_op (InfHttpCall *call, InfNode *node, InfOpValueFunc send)
{
  call->op = inf_op_new (node, call, send ? send : send_no_content, send_error);
  return call->op;
}
