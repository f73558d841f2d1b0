#include "grid/chat/inf-chat-pair-message.h"

static const InfField pair_fields[] = {
  { "job", INF_FIXED_BYTES (InfChatPairRequest, job_id) },
  { "room", INF_FIXED_BYTES (InfChatPairRequest, room) },
};
static const InfRecordType pair_type
    = { "chat pair request", INF_FIELDS (InfChatPairRequest, pair_fields) };
const InfRpcMethod inf_chat_pair_method = { "chat.pair", &pair_type, .timeout_ms = 30000 };

static const InfField run_fields[] = {
  { "job", INF_FIXED_BYTES (InfChatRunRequest, job_id) },
  { "command", INF_BYTES (InfChatRunRequest, command_line), .min = 1 },
};
/* A channel header holds at most 32 KiB, and hosts limit command lines to less than that. */
const InfRecordType inf_chat_run_request_type
    = { "chat run request", INF_FIELDS (InfChatRunRequest, run_fields),
        .max_size_bytes = 32 << 10 };
