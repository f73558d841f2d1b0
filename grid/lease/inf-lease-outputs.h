#pragma once

#include "discovery/identity/inf-keypair.h"
#include "grid/job/inf-file-list.h"
#include "grid/job/inf-job-host.h"

#include <glib.h>

/**
 * InfLeaseOutputs:
 * @lease_id: the lease
 * @files: what the job made or changed, and what of it can't be brought home
 * @list: the object that has all of @files, if that is too large for the message; all zero
 *   otherwise
 *
 * The reply to `lease.outputs`: what a host says its /job holds, signed by the host, so that a
 * result can be traced to it.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  InfFileList *files;
  InfJobObject list;
} InfLeaseOutputs;

void inf_lease_outputs_init (InfLeaseOutputs *outputs);
void inf_lease_outputs_clear (InfLeaseOutputs *outputs);
GBytes *inf_lease_outputs_encode (const InfLeaseOutputs *outputs, const InfKeypair *host);
gboolean inf_lease_outputs_decode (InfLeaseOutputs *outputs, GBytes *bytes,
                                   const InfPublicKey *host, GError **error);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfLeaseOutputs, inf_lease_outputs_clear)
