#include "grid/chat/inf-chat-pair-message.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"

#include <string.h>

#define TYPE G_VARIANT_TYPE ("(ayay)")
/* A channel header holds at most 32 KiB, and hosts limit command lines to less than that. */
#define MAX_SIZE_BYTES 32768

/**
 * inf_chat_pair_message_encode:
 * @kind: %INF_CHAT_KIND_PAIR or %INF_CHAT_KIND_RUN
 * @data: (array length=size_bytes): the room id or the command line, respectively
 *
 * Returns: (transfer full): the encoded request
 */
GBytes *
inf_chat_pair_message_encode (guint8 kind, const guint8 job_id[INF_JOB_ID_SIZE_BYTES],
                              const void *data, gsize size_bytes)
{
  return inf_wire_encode (
      kind, g_variant_new ("(@ay@ay)", inf_wire_variant_from_data (job_id, INF_JOB_ID_SIZE_BYTES),
                           inf_wire_variant_from_data (data, size_bytes)));
}

/**
 * inf_chat_pair_message_decode:
 * @bytes: untrusted input
 * @kind: the expected kind
 * @ret_job_id: (out): unchanged on failure
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the room id or command line, never empty
 */
GBytes *
inf_chat_pair_message_decode (GBytes *bytes, guint8 kind, guint8 ret_job_id[INF_JOB_ID_SIZE_BYTES],
                              GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (bytes, kind, TYPE, MAX_SIZE_BYTES, error);

  if (!body)
    return NULL;
  g_autoptr (GVariant) job_field = g_variant_get_child_value (body, 0);
  g_autoptr (GVariant) data_field = g_variant_get_child_value (body, 1);
  gsize size;
  const void *job_id = g_variant_get_fixed_array (job_field, &size, 1);
  if (size != INF_JOB_ID_SIZE_BYTES)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "invalid job id in an MPI pair request");
      return NULL;
    }
  if (g_variant_n_children (data_field) == 0)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "MPI pair request has no room id or command");
      return NULL;
    }
  memcpy (ret_job_id, job_id, size);
  return inf_wire_bytes_from_variant (data_field);
}
