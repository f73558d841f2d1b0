#pragma once

#include "discovery/rpc/inf-rpc.h"
#include "grid/chat/inf-chat-descriptor.h"
#include "grid/job/inf-job.h"

typedef struct
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  guint8 room[INF_CHAT_ROOM_ID_SIZE_BYTES];
} InfChatPairRequest;

/* Requests that a room's server prepare its process for a chat connection over MPI. */
extern const InfRpcMethod inf_chat_pair_method;

/* Runs mpiexec's daemon on a room's server. The channel's header is an #InfChatRunRequest, and the
 * channel ends with the daemon's exit status. */
#define INF_SERVICE_CHAT_RUN "infinity-chat-run"

typedef struct
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  GBytes *command_line;
} InfChatRunRequest;

extern const InfRecordType inf_chat_run_request_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatRunRequest, inf_record_unref)
