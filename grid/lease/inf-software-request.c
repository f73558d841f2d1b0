#include "grid/lease/inf-software-request.h"

#include "grid/lease/inf-message-private.h"

#define REQUEST_TYPE G_VARIANT_TYPE ("(ayaubay)")
#define REPLY_TYPE G_VARIANT_TYPE ("(ayt)")
#define MAX_OVERHEAD_BYTES 128

void
inf_software_request_clear (InfSoftwareRequest *request)
{
  g_clear_pointer (&request->indexes, g_array_unref);
}

GBytes *
inf_software_request_encode (const InfSoftwareRequest *request)
{
  return inf_wire_encode (
      INF_KIND_SOFTWARE_REQUEST,
      g_variant_new ("(@ay@aub@ay)",
                     inf_wire_variant_from_data (request->job_id, sizeof request->job_id),
                     g_variant_new_fixed_array (G_VARIANT_TYPE_UINT32, request->indexes->data,
                                                request->indexes->len, sizeof (guint32)),
                     request->wants_proof,
                     inf_wire_variant_from_data (request->nonce, sizeof request->nonce)));
}

/**
 * inf_software_request_decode:
 * @request: (out caller-allocates): free with inf_software_request_clear(); unchanged on failure
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Decodes untrusted bytes. The caller must check the indexes against the manifest.
 */
gboolean
inf_software_request_decode (InfSoftwareRequest *request, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_SOFTWARE_REQUEST, REQUEST_TYPE,
                         INF_PACK_MAX_FILES * sizeof (guint32) + MAX_OVERHEAD_BYTES, error);
  g_autoptr (GVariant) job_id = NULL, indexes = NULL, nonce = NULL;
  InfSoftwareRequest found;
  gsize n;

  if (!body)
    return FALSE;
  g_variant_get (body, "(@ay@aub@ay)", &job_id, &indexes, &found.wants_proof, &nonce);
  if (!inf_message_get_fixed (job_id, found.job_id, sizeof found.job_id, "job id", error)
      || !inf_message_get_fixed (nonce, found.nonce, sizeof found.nonce, "nonce", error))
    return FALSE;
  const guint32 *values = g_variant_get_fixed_array (indexes, &n, sizeof *values);
  if (n == 0 || n > INF_PACK_MAX_FILES)
    return inf_message_invalid (error, "software request has too few or too many files");
  for (gsize i = 1; i < n; i++)
    if (values[i - 1] >= values[i])
      return inf_message_invalid (error, "software request lists its files out of order");
  found.indexes
      = g_array_append_vals (g_array_new (FALSE, FALSE, sizeof *values), values, (guint)n);
  *request = found;
  return TRUE;
}

GBytes *
inf_software_reply_encode (const InfJobObject *reply)
{
  return inf_wire_encode (
      INF_KIND_SOFTWARE_REPLY,
      g_variant_new ("(@ayt)", inf_wire_variant_from_data (reply->sha256, sizeof reply->sha256),
                     reply->size_bytes));
}

/**
 * inf_software_reply_decode:
 * @reply: (out caller-allocates): unchanged on failure
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_software_reply_decode (InfJobObject *reply, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_SOFTWARE_REPLY, REPLY_TYPE, MAX_OVERHEAD_BYTES, error);
  g_autoptr (GVariant) digest = NULL;
  InfJobObject found;

  if (!body)
    return FALSE;
  g_variant_get (body, "(@ayt)", &digest, &found.size_bytes);
  if (!inf_message_get_fixed (digest, found.sha256, sizeof found.sha256, "hash", error))
    return FALSE;
  *reply = found;
  return TRUE;
}
