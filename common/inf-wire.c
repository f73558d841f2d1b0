#include "common/inf-wire.h"

#include "common/inf-error.h"

#include <string.h>

/* An envelope is the compact encoding for gossip datagrams, the DHT and invites. Everything else
 * uses inf_message_encode(). An envelope is a three-byte header and a body:
 *
 *   'I'  version  kind  body: a GVariant, little-endian, in normal form
 *
 * The body starts at an odd offset, so decoding copies it to aligned memory. */
#define HEADER_SIZE_BYTES 3
#define MAGIC 'I'
#define VERSION 1
#define LARGE_BODY_BYTES (16 * 1024)

/* Returns: (transfer full): @value in the other byte order on a big-endian machine */
GVariant *
inf_wire_to_little_endian (GVariant *value)
{
#if G_BYTE_ORDER == G_BIG_ENDIAN
  return g_variant_byteswap (value);
#else
  return g_variant_ref (value);
#endif
}

/**
 * inf_wire_encode:
 * @kind: the message type; each decoder expects one kind
 * @body: a floating reference is consumed
 *
 * Returns: (transfer full): the encoded envelope
 */
GBytes *
inf_wire_encode (guint8 kind, GVariant *body)
{
  g_autoptr (GVariant) sunk = g_variant_ref_sink (body);
  g_autoptr (GVariant) little = inf_wire_to_little_endian (sunk);
  gsize body_size = g_variant_get_size (little);
  guint8 *data = g_malloc (HEADER_SIZE_BYTES + body_size);

  data[0] = MAGIC;
  data[1] = VERSION;
  data[2] = kind;
  if (body_size > 0)
    memcpy (data + HEADER_SIZE_BYTES, g_variant_get_data (little), body_size);
  return g_bytes_new_take (data, HEADER_SIZE_BYTES + body_size);
}

/* Returns: (transfer full): the body, still little-endian */
static GVariant *
open_body (const guint8 *data, gsize size, const GVariantType *type, gboolean is_trusted)
{
  g_autoptr (GBytes) aligned = g_bytes_new (data, size);

  return g_variant_ref_sink (g_variant_new_from_bytes (type, aligned, is_trusted));
}

/* GLib checks a byte array one element at a time, which takes 25 ms per megabyte, although any
 * bytes are valid. So check the other members of a large tuple, and that serializing them all again
 * gives the same bytes.
 *
 * Returns: (transfer full) (nullable): a trusted equivalent of @body, if that is in normal form */
static GVariant *
validate (GVariant *body)
{
  gsize size_bytes = g_variant_get_size (body);

  if (size_bytes < LARGE_BODY_BYTES || !g_variant_is_of_type (body, G_VARIANT_TYPE_TUPLE))
    return g_variant_is_normal_form (body) ? g_variant_ref (body) : NULL;
  g_auto (GVariantBuilder) members = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE_TUPLE);
  for (gsize i = 0; i < g_variant_n_children (body); i++)
    {
      g_autoptr (GVariant) member = g_variant_get_child_value (body, i);

      if (g_variant_is_of_type (member, G_VARIANT_TYPE_BYTESTRING))
        {
          g_autoptr (GBytes) bytes = g_variant_get_data_as_bytes (member);

          g_variant_builder_add_value (
              &members, g_variant_new_from_bytes (G_VARIANT_TYPE_BYTESTRING, bytes, TRUE));
        }
      else if (g_variant_is_normal_form (member))
        g_variant_builder_add_value (&members, member);
      else
        return NULL;
    }
  g_autoptr (GVariant) copy = g_variant_ref_sink (g_variant_builder_end (&members));
  return g_variant_get_size (copy) == size_bytes
                 && memcmp (g_variant_get_data (copy), g_variant_get_data (body), size_bytes) == 0
             ? g_steal_pointer (&copy)
             : NULL;
}

/**
 * inf_wire_read_variant:
 * @data: (array length=size_bytes): an untrusted, little-endian GVariant; it need not be aligned
 *
 * Returns: (transfer full) (nullable): the value, or %NULL if it is not in normal form
 */
GVariant *
inf_wire_read_variant (const GVariantType *type, const void *data, gsize size_bytes)
{
  g_autoptr (GVariant) untrusted = open_body (data, size_bytes, type, FALSE);
  g_autoptr (GVariant) body = validate (untrusted);

  return body ? inf_wire_to_little_endian (body) : NULL;
}

/**
 * inf_wire_decode:
 * @bytes: untrusted
 * @kind: the expected message type
 * @type: the body's type; a definite type without variants ('v') also limits the nesting depth
 * @max_size_bytes: the maximum size of the envelope
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, or #INF_ERROR_UNSUPPORTED for a newer version
 *
 * Returns: (transfer full) (nullable): the body, in normal form and not floating
 */
GVariant *
inf_wire_decode (GBytes *bytes, guint8 kind, const GVariantType *type, gsize max_size_bytes,
                 GError **error)
{
  gsize size;
  const guint8 *data = g_bytes_get_data (bytes, &size);

  if (size > max_size_bytes)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "message too large: %" G_GSIZE_FORMAT " bytes, but the limit is %" G_GSIZE_FORMAT
                   " bytes",
                   size, max_size_bytes);
      return NULL;
    }
  if (size < HEADER_SIZE_BYTES || data[0] != MAGIC)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "not an Infinity message");
      return NULL;
    }
  if (data[1] != VERSION)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_UNSUPPORTED,
                           "the message is from a newer release; update Infinity on this machine");
      return NULL;
    }
  if (data[2] != kind)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "unexpected message kind %u, expected %u",
                   data[2], kind);
      return NULL;
    }

  GVariant *body = inf_wire_read_variant (type, data + HEADER_SIZE_BYTES, size - HEADER_SIZE_BYTES);
  if (!body)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "message of kind %u is not a well-formed %.*s", kind,
                 (int)g_variant_type_get_string_length (type), g_variant_type_peek_string (type));
  return body;
}

/**
 * inf_wire_reopen:
 * @bytes: an envelope that inf_wire_decode() has already accepted with @type
 *
 * Decodes the envelope again without validation, which costs more than the decoding.
 *
 * Returns: (transfer full): the body
 */
GVariant *
inf_wire_reopen (GBytes *bytes, const GVariantType *type)
{
  gsize size;
  const guint8 *data = g_bytes_get_data (bytes, &size);

  g_return_val_if_fail (size >= HEADER_SIZE_BYTES, NULL);
  g_autoptr (GVariant) body
      = open_body (data + HEADER_SIZE_BYTES, size - HEADER_SIZE_BYTES, type, TRUE);
  return inf_wire_to_little_endian (body);
}

/**
 * inf_wire_peek_kind:
 * @data: (array length=size_bytes): untrusted
 * @ret_kind: (out): the unverified message type; unchanged on failure
 *
 * Returns: whether @data starts with an envelope header that this release supports
 */
gboolean
inf_wire_peek_kind (const guint8 *data, gsize size_bytes, guint8 *ret_kind)
{
  if (size_bytes < HEADER_SIZE_BYTES || data[0] != MAGIC || data[1] != VERSION)
    return FALSE;
  *ret_kind = data[2];
  return TRUE;
}

/**
 * inf_wire_bytes_from_variant:
 * @value: of type "ay"
 *
 * Returns: (transfer full): the array's content
 */
GBytes *
inf_wire_bytes_from_variant (GVariant *value)
{
  gsize size;
  const void *data = g_variant_get_fixed_array (value, &size, 1);

  return g_bytes_new (data, size);
}

/**
 * inf_wire_variant_from_bytes:
 * @bytes: (nullable): %NULL gives an empty array
 *
 * Returns: (transfer floating): an "ay" with the content of @bytes
 */
GVariant *
inf_wire_variant_from_bytes (GBytes *bytes)
{
  gsize size = 0;
  const void *data = bytes ? g_bytes_get_data (bytes, &size) : NULL;

  return inf_wire_variant_from_data (data, size);
}

/**
 * inf_wire_variant_from_data:
 * @data: (array length=size_bytes) (nullable)
 *
 * Returns: (transfer floating): an "ay" with a copy of @data
 */
GVariant *
inf_wire_variant_from_data (const void *data, gsize size_bytes)
{
  return g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, size_bytes ? data : "", size_bytes, 1);
}

GBytes *
inf_wire_child_bytes (GVariant *parent, gsize index)
{
  g_autoptr (GVariant) child = g_variant_get_child_value (parent, index);

  return inf_wire_bytes_from_variant (child);
}
