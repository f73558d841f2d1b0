#pragma once

#include "grid/chat/inf-chat-frame.h"
#include "grid/job/inf-job.h"

/* Asks a room's server to prepare its process for a chat connection over MPI. The request
 * contains the job id and the room id. */
#define INF_METHOD_CHAT_PAIR "chat.pair"
/* Runs mpiexec's daemon on a room's server. The channel's header contains the job id and the
 * command line, and the channel ends with the daemon's exit status. */
#define INF_SERVICE_CHAT_RUN "infinity-chat-run"

GBytes *inf_chat_pair_message_encode (guint8 kind, const guint8 job_id[INF_JOB_ID_SIZE_BYTES],
                                      const void *data, gsize size_bytes);
GBytes *inf_chat_pair_message_decode (GBytes *bytes, guint8 kind,
                                      guint8 ret_job_id[INF_JOB_ID_SIZE_BYTES], GError **error);
