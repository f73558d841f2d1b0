#include "grid/lease/inf-lease-outputs.h"

#include "grid/lease/inf-message-private.h"

#define SIGNING_CONTEXT "infinity lease outputs"
#define SIGNED_TYPE "(ayay)"
#define OUTPUTS_TYPE "(ay" INF_FILE_LIST_FIELD_TYPE ")"
#define MAX_SIZE_BYTES (INF_FILE_LIST_MAX_INLINE_BYTES + 256)

void
inf_lease_outputs_init (InfLeaseOutputs *outputs)
{
  *outputs = (InfLeaseOutputs){ .files = inf_file_list_new () };
}

void
inf_lease_outputs_clear (InfLeaseOutputs *outputs)
{
  g_clear_pointer (&outputs->files, inf_file_list_unref);
}

/**
 * inf_lease_outputs_encode:
 *
 * Returns: (transfer full): the encoded message, signed by @host
 */
GBytes *
inf_lease_outputs_encode (const InfLeaseOutputs *outputs, const InfKeypair *host)
{
  guint8 signature[INF_SIGNATURE_SIZE_BYTES];
  GVariant *files = inf_file_list_to_field (outputs->files, &outputs->list,
                                            inf_file_list_count_bytes (outputs->files));
  g_autoptr (GBytes) statement = inf_wire_encode (
      INF_KIND_LEASE_OUTPUTS,
      g_variant_new ("(@ay@" INF_FILE_LIST_FIELD_TYPE ")",
                     inf_wire_variant_from_data (outputs->lease_id, sizeof outputs->lease_id),
                     files));

  inf_keypair_sign (host, SIGNING_CONTEXT, g_bytes_get_data (statement, NULL),
                    g_bytes_get_size (statement), signature);
  return inf_wire_encode (INF_KIND_LEASE_OUTPUTS_SIGNED,
                          g_variant_new ("(@ay@ay)", inf_wire_variant_from_bytes (statement),
                                         inf_wire_variant_from_data (signature, sizeof signature)));
}

/* Verifies the signature and returns the signed statement, or NULL. The caller unrefs it. */
static GBytes *
open_signed (GBytes *bytes, const InfPublicKey *host, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_LEASE_OUTPUTS_SIGNED, G_VARIANT_TYPE (SIGNED_TYPE),
                         MAX_SIZE_BYTES + 256, error);
  g_autoptr (GVariant) inner = NULL, mark = NULL;
  gsize signature_size;

  if (!body)
    return NULL;
  g_variant_get (body, "(@ay@ay)", &inner, &mark);
  g_autoptr (GBytes) statement = inf_wire_bytes_from_variant (inner);
  const guint8 *signature = g_variant_get_fixed_array (mark, &signature_size, 1);
  if (!inf_public_key_verify (host, SIGNING_CONTEXT, g_bytes_get_data (statement, NULL),
                              g_bytes_get_size (statement), signature, signature_size))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT,
                           "list of output files is not signed by the host that sent it");
      return NULL;
    }
  return g_steal_pointer (&statement);
}

/**
 * inf_lease_outputs_decode:
 * @outputs: (out caller-allocates): free with inf_lease_outputs_clear(); unchanged on failure
 * @host: the expected signer
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, or #INF_ERROR_CORRUPT for a bad signature
 *
 * Decodes untrusted bytes. On success, the paths are unique and safe to append to a directory. The
 * caller must check the lease id. If the `list` field is set, it replaces the inline file list.
 */
gboolean
inf_lease_outputs_decode (InfLeaseOutputs *outputs, GBytes *bytes, const InfPublicKey *host,
                          GError **error)
{
  g_autoptr (GBytes) statement = open_signed (bytes, host, error);
  g_autoptr (GVariant) body
      = statement ? inf_wire_decode (statement, INF_KIND_LEASE_OUTPUTS,
                                     G_VARIANT_TYPE (OUTPUTS_TYPE), MAX_SIZE_BYTES, error)
                  : NULL;
  g_autoptr (GVariant) id = NULL, files = NULL;
  InfLeaseOutputs found = { 0 };

  if (!body)
    return FALSE;
  g_variant_get (body, "(@ay@" INF_FILE_LIST_FIELD_TYPE ")", &id, &files);
  if (!inf_message_get_fixed (id, found.lease_id, sizeof found.lease_id, "lease id", error))
    return FALSE;
  found.files = inf_file_list_from_field (files, &found.list, NULL, error);
  if (!found.files)
    return FALSE;
  *outputs = found;
  return TRUE;
}
