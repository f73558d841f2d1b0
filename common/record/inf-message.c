#include "common/record/inf-message.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "common/record/inf-message-body.h"

#include <string.h>

/* A message is a record as bytes, for a link, a socket, a file or a database:
 *
 *   record name, NUL, GVariant type string, NUL, the GVariant (little-endian, in normal form)
 *
 * The name identifies the message, so a signature over one kind is not valid for another. The type
 * string lets a receiver skip the fields that a newer sender has appended. */

#define DEFAULT_MAX_SIZE_BYTES 4096
/* The sender chooses the type string, and the time to check each byte grows with its length and
 * nesting. So a large message's type string may be only a little longer than the receiver's. */
#define MAX_SIGNATURE_BYTES 255
#define MAX_APPENDED_SIGNATURE_BYTES 24
#define MAX_DEPTH 8

/**
 * inf_message_encode:
 * @record: as for inf_record_to_variant(); it is not validated
 *
 * Returns: (transfer full): the message
 */
GBytes *
inf_message_encode (const InfRecordType *type, gconstpointer record)
{
  GString *message = g_string_new (type->name);

  g_string_append_c (message, '\0');
  inf_record_append_signature (type, message);
  g_string_append_c (message, '\0');
  inf_message_body_write (type, record, message);
  return g_string_free_to_bytes (message);
}

/* Returns: whether the untrusted @bytes claim to be a message of @type */
gboolean
inf_message_has_type (const InfRecordType *type, GBytes *bytes)
{
  gsize size_bytes, name_bytes = strlen (type->name) + 1;
  gconstpointer data = g_bytes_get_data (bytes, &size_bytes);

  return size_bytes > name_bytes && memcmp (data, type->name, name_bytes) == 0;
}

static gboolean
is_shallow (const GVariantType *type, guint depth)
{
  if (depth > MAX_DEPTH || g_variant_type_is_maybe (type))
    return FALSE;
  if (g_variant_type_is_array (type))
    return is_shallow (g_variant_type_element (type), depth + 1);
  if (g_variant_type_is_tuple (type) || g_variant_type_is_dict_entry (type))
    for (type = g_variant_type_first (type); type; type = g_variant_type_next (type))
      if (!is_shallow (type, depth + 1))
        return FALSE;
  return TRUE;
}

static gboolean
is_acceptable_signature (const char *own, const char *signature, gsize size_bytes)
{
  if (!g_variant_type_string_is_valid (signature)
      || !g_variant_type_is_definite (G_VARIANT_TYPE (signature))
      || !is_shallow (G_VARIANT_TYPE (signature), 0))
    return FALSE;
  gboolean is_large = size_bytes > DEFAULT_MAX_SIZE_BYTES;
  gboolean has_variant = strchr (signature, 'v') != NULL;
  if (is_large && strlen (signature) > strlen (own) + MAX_APPENDED_SIGNATURE_BYTES)
    return FALSE;
  /* A variant can hide any nesting, so only records that contain dictionaries may have one. */
  return !has_variant || strchr (own, 'v');
}

/**
 * inf_message_decode:
 * @bytes: untrusted
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE, or as for inf_record_update()
 *
 * Returns: (transfer full) (nullable): a valid record; release it with inf_record_unref()
 */
gpointer
inf_message_decode (const InfRecordType *type, GBytes *bytes, GError **error)
{
  gsize size_bytes;
  const char *data = g_bytes_get_data (bytes, &size_bytes);
  gsize max_bytes = type->max_size_bytes ? type->max_size_bytes : DEFAULT_MAX_SIZE_BYTES;
  g_autoptr (GVariant) body = NULL;

  if (size_bytes > max_bytes)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "%s is too large: %zu bytes, but the limit is %zu", type->name, size_bytes,
                   max_bytes);
      return NULL;
    }
  if (inf_message_has_type (type, bytes))
    {
      const char *signature = data + strlen (type->name) + 1, *end = data + size_bytes;
      const char *nul = memchr (signature, '\0', MIN (end - signature, MAX_SIGNATURE_BYTES + 1));
      g_autofree char *own = inf_record_dup_signature (type);
      gpointer record = nul && g_str_equal (signature, own)
                            ? inf_message_body_read (type, nul + 1, end - (nul + 1))
                            : NULL;

      if (record)
        return record;
      /* GVariant decodes messages from other releases, and finds the reason for an error. */
      if (nul && is_acceptable_signature (own, signature, size_bytes))
        body = inf_wire_read_variant (G_VARIANT_TYPE (signature), nul + 1, end - (nul + 1));
    }
  if (body)
    return inf_record_from_variant (type, body, error);
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "malformed %s", type->name);
  return NULL;
}
