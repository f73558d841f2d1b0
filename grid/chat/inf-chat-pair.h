#pragma once

#include "grid/chat/inf-chat-descriptor.h"
#include "grid/inf-job-context.h"

/**
 * InfChatPair:
 *
 * An MPI program of two processes that carries a guest's stream. One process runs on this node and
 * one on the room's server. Each guest has its own `mpiexec`, so that one guest's failure cannot
 * block the others.
 */
typedef struct _InfChatPair InfChatPair;

/**
 * InfChatPairFunc:
 *
 * Called when the MPI connection is ready or has ended. @fd is a stream to the room (transfer
 * full), or -1 if the connection has failed or ended.
 */
typedef void (*InfChatPairFunc) (int fd, gpointer user_data);

InfChatPair *inf_chat_pair_new (InfJobContext *context, const InfPeerId *server,
                                const guint8 room_id[INF_CHAT_ROOM_ID_SIZE_BYTES],
                                InfChatPairFunc func, gpointer user_data, GError **error);
void inf_chat_pair_free (InfChatPair *pair);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatPair, inf_chat_pair_free)
