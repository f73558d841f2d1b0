#pragma once

#include "grid/chat/inf-chat-frame.h"
#include "grid/job/inf-job.h"

/* Asks the server to prepare its half of an MPI pair. The request has the job id and room id. */
#define INF_METHOD_CHAT_PAIR "chat.pair"
/* Runs the mpiexec daemon on the server. The header has the job id and the command line, and the
 * channel ends with the exit status. */
#define INF_SERVICE_CHAT_RUN "infinity-chat-run"

GBytes *inf_chat_pair_message_encode (guint8 kind, const guint8 job_id[INF_JOB_ID_SIZE_BYTES],
                                      const void *data, gsize size_bytes);
GBytes *inf_chat_pair_message_decode (GBytes *bytes, guint8 kind,
                                      guint8 ret_job_id[INF_JOB_ID_SIZE_BYTES], GError **error);
