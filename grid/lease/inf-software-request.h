#pragma once

#include "grid/job/inf-job-id.h"
#include "grid/job/inf-job-spec.h"
#include "grid/software/inf-pack.h"

/* A host sends its requests in order, and at most this many, counted from the oldest one whose pack
 * it has not downloaded yet. The submitter may discard older packs. */
#define INF_SOFTWARE_REQUEST_WINDOW 6

/**
 * InfSoftwareRequest:
 * @indexes: (element-type guint32): ascending positions of files in the job's manifest; at least
 *   one, and at most %INF_PACK_MAX_FILES
 * @wants_proof: whether the host already has the files, and wants inf_proof_compute() of them
 *   instead of a pack
 * @nonce: random bytes for the proof
 *
 * The body of `software.files`, which a host sends to the submitter during `lease.prepare`. The
 * reply is an #InfJobObject: the pack, which the host may then download, or the proof with size 0.
 */
typedef struct
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  GArray *indexes;
  gboolean wants_proof;
  guint8 nonce[INF_PROOF_NONCE_BYTES];
} InfSoftwareRequest;

void inf_software_request_clear (InfSoftwareRequest *request);
GBytes *inf_software_request_encode (const InfSoftwareRequest *request);
gboolean inf_software_request_decode (InfSoftwareRequest *request, GBytes *bytes, GError **error);

GBytes *inf_software_reply_encode (const InfJobObject *reply);
gboolean inf_software_reply_decode (InfJobObject *reply, GBytes *bytes, GError **error);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfSoftwareRequest, inf_software_request_clear)
