#pragma once

#include "grid/job/inf-file-list.h"
#include "grid/job/inf-job-id.h"
#include "grid/software/inf-pack.h"

/* A host sends its requests in order, and at most this many, counted from the oldest one whose pack
 * it has not downloaded yet. The submitter may discard older packs. */
#define INF_SOFTWARE_REQUEST_WINDOW 6

/**
 * InfSoftwareRequest:
 * @indexes: (element-type guint32): ascending positions of files in the job's manifest; at least
 *   one, and at most %INF_PACK_MAX_FILES. The receiver must check them against the manifest
 * @wants_proof: whether the host already has the files, and wants inf_proof_compute() of them
 *   instead of a pack
 * @nonce: random bytes for the proof
 *
 * The body of `software.files`, which a host sends to the submitter during `lease.prepare`. The
 * reply is an #InfObject: the pack, which the host may then download, or the proof with size 0.
 */
typedef struct
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  GArray *indexes;
  gboolean wants_proof;
  guint8 nonce[INF_PROOF_NONCE_BYTES];
} InfSoftwareRequest;

extern const InfRecordType inf_software_request_type;
