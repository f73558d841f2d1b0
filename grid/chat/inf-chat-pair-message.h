#pragma once

#include "grid/chat/inf-chat-frame.h"
#include "grid/job/inf-job.h"

#define INF_METHOD_CHAT_PAIR                                                                       \
  "chat.pair" /* job id, room id: make ready for a guest's MPI program                             \
               */
#define INF_SERVICE_CHAT_RUN                                                                       \
  "infinity-chat-run" /* job id, command line; ends with an exit status */

GBytes *inf_chat_pair_message_encode (guint8 kind, const guint8 job_id[INF_JOB_ID_SIZE_BYTES],
                                      const void *data, gsize size_bytes);
GBytes *inf_chat_pair_message_decode (GBytes *bytes, guint8 kind,
                                      guint8 ret_job_id[INF_JOB_ID_SIZE_BYTES], GError **error);
