#pragma once

#include "discovery/identity/inf-keypair.h"
#include "libinfinity/spec/inf-file-list.h"
#include "libinfinity/spec/inf-job-id.h"

/**
 * InfLeaseOutputs:
 * @files: the files that the job created or changed, including those that cannot be retrieved
 * @list: the stored object that holds @files if the list is too large for the message; otherwise
 *   all zero
 * @is_interrupted: whether checkpoint files among @files may be half-written
 * @is_end_confirmed: whether this is the job's first host, and all the others have reported to it
 *   that they ran the job to its end
 * @checkpoint: (nullable): the latest signed #InfCheckpoint that this host has
 * @is_savepoint: whether the files are those of a batch after its first @n_tasks ended tasks
 *
 * The reply to `lease.outputs`. The host signs it, so that a result can be traced back to the host.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  InfFileList *files;
  InfObject list;
  gboolean is_interrupted;
  gboolean is_end_confirmed;
  GBytes *checkpoint;
  gboolean is_savepoint;
  guint n_tasks;
} InfLeaseOutputs;

extern const InfRecordType inf_lease_outputs_type;

GBytes *inf_lease_outputs_sign (const InfLeaseOutputs *outputs, const InfKeypair *host);
InfLeaseOutputs *inf_lease_outputs_verify (GBytes *bytes, const InfPublicKey *host, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseOutputs, inf_record_unref)
