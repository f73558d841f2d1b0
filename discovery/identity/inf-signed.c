#include "discovery/identity/inf-signed.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"

/* A signed message is a message (see inf-message.c) followed by an Ed25519 signature of it. A
 * message starts with its record's name, so a signature for one type is invalid for any other.
 * Store and forward the exact bytes: a record that is encoded again may differ from them. */
#define MESSAGE_CONTEXT "infinity message"

/**
 * inf_signed_encode:
 * @record: as for inf_message_encode()
 *
 * Returns: (transfer full): the signed message
 */
GBytes *
inf_signed_encode (const InfRecordType *type, gconstpointer record, const InfKeypair *signer)
{
  GByteArray *message = g_bytes_unref_to_array (inf_message_encode (type, record));
  guint8 signature[INF_SIGNATURE_SIZE_BYTES];

  inf_keypair_sign (signer, MESSAGE_CONTEXT, message->data, message->len, signature);
  return g_byte_array_free_to_bytes (g_byte_array_append (message, signature, sizeof signature));
}

static GBytes *
strip_signature (GBytes *bytes)
{
  gsize size_bytes = MAX (g_bytes_get_size (bytes), INF_SIGNATURE_SIZE_BYTES);

  return g_bytes_new_from_bytes (bytes, 0, size_bytes - INF_SIGNATURE_SIZE_BYTES);
}

/**
 * inf_signed_decode:
 * @bytes: untrusted; the signature doesn't count toward the size limit of @type
 * @error: as for inf_message_decode()
 *
 * Does not check the signature, so that the caller can find out which key should have made it. Do
 * not trust the record until inf_signed_is_from() succeeds.
 *
 * Returns: (transfer full) (nullable): a valid record; release it with inf_record_unref()
 */
gpointer
inf_signed_decode (const InfRecordType *type, GBytes *bytes, GError **error)
{
  g_autoptr (GBytes) message = strip_signature (bytes);

  return inf_message_decode (type, message, error);
}

/* Returns: whether the untrusted @bytes are a message of @type that @key has signed */
gboolean
inf_signed_is_from (const InfRecordType *type, GBytes *bytes, const InfPublicKey *key)
{
  g_autoptr (GBytes) message = strip_signature (bytes);
  const guint8 *data = g_bytes_get_data (bytes, NULL);
  gsize size_bytes = g_bytes_get_size (message);

  return inf_message_has_type (type, message)
         && inf_public_key_verify (key, MESSAGE_CONTEXT, data, size_bytes, data + size_bytes,
                                   INF_SIGNATURE_SIZE_BYTES);
}

/* A signed statement is the compact form, for datagrams and the DHT. It is the pair (content,
 * signature), encoded with inf_wire_encode(). The content is the exact bytes that were signed. */
#define SIGNED_TYPE G_VARIANT_TYPE ("(ayay)")

/**
 * inf_signed_new:
 * @kind: the message's type code, as for inf_wire_encode()
 * @context: the signature's purpose; see inf_keypair_sign()
 * @body: the content to sign; a floating reference is consumed
 *
 * Returns: (transfer full): the signed statement in wire format
 */
GBytes *
inf_signed_new (guint8 kind, const char *context, const InfKeypair *keypair, GVariant *body)
{
  g_autoptr (GVariant) sunk = g_variant_ref_sink (body);
  g_autoptr (GVariant) little = inf_wire_to_little_endian (sunk);
  gsize size = g_variant_get_size (little);
  const void *data = g_variant_get_data (little);
  guint8 signature[INF_SIGNATURE_SIZE_BYTES];

  inf_keypair_sign (keypair, context, data, size, signature);
  return inf_wire_encode (kind,
                          g_variant_new ("(@ay@ay)", inf_wire_variant_from_data (data, size),
                                         inf_wire_variant_from_data (signature, sizeof signature)));
}

/**
 * inf_signed_parse:
 * @bytes: an untrusted signed statement
 * @kind: the expected message type code
 * @type: the content's type, which must be definite and contain no 'v'
 * @max_size_bytes: the size limit for @bytes
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Parses a statement without checking its signature, so that the caller can find out which key
 * should have signed it. Do not trust the content until inf_signed_verify() succeeds.
 *
 * Returns: (transfer full) (nullable): the content, of @type and in normal form
 */
GVariant *
inf_signed_parse (GBytes *bytes, guint8 kind, const GVariantType *type, gsize max_size_bytes,
                  GError **error)
{
  g_autoptr (GVariant) outer = inf_wire_decode (bytes, kind, SIGNED_TYPE, max_size_bytes, error);
  if (!outer)
    return NULL;

  g_autoptr (GVariant) content_field = g_variant_get_child_value (outer, 0);
  gsize size;
  const void *data = g_variant_get_fixed_array (content_field, &size, 1);
  GVariant *content = inf_wire_read_variant (type, data, size);
  if (!content)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "signed statement of kind %u is not a well-formed %.*s", kind,
                 (int)g_variant_type_get_string_length (type), g_variant_type_peek_string (type));
  return content;
}

/**
 * inf_signed_parse_record:
 * @type: a tuple; the size limit is for the whole statement, and fields cannot be appended
 *
 * Like inf_signed_parse(), for content from inf_record_to_variant().
 *
 * Returns: (transfer full) (nullable): a valid record; release it with inf_record_unref()
 */
gpointer
inf_signed_parse_record (GBytes *bytes, guint8 kind, const InfRecordType *type, GError **error)
{
  g_autofree char *signature = inf_record_dup_signature (type);
  g_autoptr (GVariant) content
      = inf_signed_parse (bytes, kind, G_VARIANT_TYPE (signature), type->max_size_bytes, error);

  return content ? inf_record_from_variant (type, content, error) : NULL;
}

/**
 * inf_signed_reopen:
 * @bytes: a statement that inf_signed_parse() has already accepted with the same @type
 *
 * Parses the statement again without validating it.
 *
 * Returns: (transfer full): the content
 */
GVariant *
inf_signed_reopen (GBytes *bytes, const GVariantType *type)
{
  g_autoptr (GVariant) outer = inf_wire_reopen (bytes, SIGNED_TYPE);
  g_autoptr (GVariant) field = g_variant_get_child_value (outer, 0);
  gsize size;
  const void *data = g_variant_get_fixed_array (field, &size, 1);
  g_autoptr (GBytes) aligned = g_bytes_new (data, size);
  g_autoptr (GVariant) content
      = g_variant_ref_sink (g_variant_new_from_bytes (type, aligned, TRUE));

  return inf_wire_to_little_endian (content);
}

/**
 * inf_signed_verify:
 * @bytes: an untrusted signed statement
 * @kind: the expected message type code
 * @context: the context that was passed to inf_signed_new()
 *
 * Returns: whether @key signed @bytes in @context
 */
gboolean
inf_signed_verify (GBytes *bytes, guint8 kind, const char *context, const InfPublicKey *key)
{
  g_autoptr (GVariant) outer
      = inf_wire_decode (bytes, kind, SIGNED_TYPE, g_bytes_get_size (bytes), NULL);
  if (!outer)
    return FALSE;

  g_autoptr (GVariant) content = g_variant_get_child_value (outer, 0);
  g_autoptr (GVariant) signature = g_variant_get_child_value (outer, 1);
  gsize content_size, signature_size;
  const void *content_data = g_variant_get_fixed_array (content, &content_size, 1);
  const guint8 *signature_data = g_variant_get_fixed_array (signature, &signature_size, 1);
  return inf_public_key_verify (key, context, content_data, content_size, signature_data,
                                signature_size);
}
