#include "grid/lease/inf-lease-outputs.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-signed.h"
#include "grid/lease/inf-checkpoint.h"

static gboolean
check_outputs (gpointer record, GError **error)
{
  const InfLeaseOutputs *outputs = record;

  return inf_file_list_check_stored (outputs->files, &outputs->list, error);
}

static const InfField outputs_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfLeaseOutputs, lease_id) },
  { "files", INF_FILE_LIST (InfLeaseOutputs, files) },
  { "list", INF_RECORD (InfLeaseOutputs, list, inf_object_type) },
  { "interrupted", INF_BOOLEAN (InfLeaseOutputs, is_interrupted) },
  { "end-confirmed", INF_BOOLEAN (InfLeaseOutputs, is_end_confirmed) },
  { "checkpoint", INF_BYTES (InfLeaseOutputs, checkpoint), .max = INF_CHECKPOINT_MAX_SIZE_BYTES,
    .flags = INF_FIELD_NULLABLE },
  { "is-checkpoint", INF_BOOLEAN (InfLeaseOutputs, is_savepoint), .flags = INF_FIELD_OPTIONAL },
  { "tasks", INF_UINT32 (InfLeaseOutputs, n_tasks), .flags = INF_FIELD_OPTIONAL },
};
const InfRecordType inf_lease_outputs_type
    = { "list of output files", INF_FIELDS (InfLeaseOutputs, outputs_fields),
        .max_size_bytes = INF_FILE_LIST_MAX_INLINE_BYTES + INF_CHECKPOINT_MAX_SIZE_BYTES + 512,
        .check = check_outputs };

/* Returns: (transfer full): the signed message, which omits the files if their list is stored */
GBytes *
inf_lease_outputs_sign (const InfLeaseOutputs *outputs, const InfKeypair *host)
{
  InfLeaseOutputs sent = *outputs;

  if (inf_object_is_known (&sent.list))
    sent.files = NULL;
  return inf_signed_encode (&inf_lease_outputs_type, &sent, host);
}

/**
 * inf_lease_outputs_verify:
 * @bytes: untrusted
 * @error: #INF_ERROR_CORRUPT unless @host has signed @bytes; otherwise as for inf_message_decode()
 *
 * Returns: (transfer full) (nullable): the outputs. The caller must check the lease id.
 */
InfLeaseOutputs *
inf_lease_outputs_verify (GBytes *bytes, const InfPublicKey *host, GError **error)
{
  if (inf_signed_is_from (&inf_lease_outputs_type, bytes, host))
    return inf_signed_decode (&inf_lease_outputs_type, bytes, error);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT,
                       "list of output files is not signed by the host that sent it");
  return NULL;
}
