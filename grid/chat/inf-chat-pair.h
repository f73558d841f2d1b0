#pragma once

#include "grid/chat/inf-chat-charter.h"
#include "grid/inf-job-context.h"

/**
 * InfChatPair:
 *
 * The MPI program of two processes, one on this node and one on a room's, that carries a guest's
 * bytes: one `mpiexec` for each guest, so that what happens to one is nothing to the others.
 */
typedef struct _InfChatPair InfChatPair;

/**
 * InfChatPairFunc:
 * @fd: (transfer full): a stream to the room; -1: there is none, or it has ended
 */
typedef void (*InfChatPairFunc) (int fd, gpointer user_data);

InfChatPair *inf_chat_pair_new (InfJobContext *context, const InfPeerId *server,
                                const guint8 room_id[INF_CHAT_ROOM_ID_SIZE_BYTES],
                                InfChatPairFunc func, gpointer user_data, GError **error);
void inf_chat_pair_free (InfChatPair *pair);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatPair, inf_chat_pair_free)
