#pragma once

#include "discovery/rpc/inf-rpc.h"
#include "grid/cache/inf-pack.h"
#include "libinfinity/spec/inf-file-list.h"
#include "libinfinity/spec/inf-job-id.h"

/* A host sends its requests in order, and at most this many, counted from the oldest one whose pack
 * it has not downloaded yet. The submitter may discard older packs. */
#define INF_PACK_REQUEST_WINDOW 6

typedef enum
{
  INF_PACK_SOFTWARE, /* files of the job's manifest */
  INF_PACK_INPUTS,   /* files of inf_pack_list_inputs() */
} InfPackKind;

/**
 * InfPackRequest:
 * @indexes: (element-type guint32): ascending positions of files in the tree of @kind; at least
 *   one, and at most %INF_PACK_MAX_FILES. The receiver must check them against the tree
 *
 * The body of `job.pack`, which a host sends to the submitter during `lease.prepare`. The reply is
 * an #InfObject: the pack, which the host may then download. It is all
 * zero if the submitter stores no pack for these inputs; the host then fetches their objects.
 */
typedef struct
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  GArray *indexes;
  InfPackKind kind;
} InfPackRequest;

extern const InfRecordType inf_pack_request_type;
extern const InfRpcMethod inf_method_job_pack;
