#pragma once

#include "grid/chat/inf-chat-frame.h"
#include "grid/inf-job-context.h"

/* Connects the launchers of a pair, and lasts as long as the pair. The header is an
 * #InfChatPairRequest. */
#define INF_SERVICE_CHAT_PAIR "infinity-chat-pair"

typedef struct
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  guint8 room[INF_CHAT_ROOM_ID_SIZE_BYTES];
} InfChatPairRequest;

extern const InfRecordType inf_chat_pair_request_type;

/**
 * InfChatPair:
 *
 * This node's half of an MPI program with two ranks, which carries a guest's stream to a room's
 * server. Each guest has its own pair, so that one guest's failure cannot block the others.
 */
typedef struct _InfChatPair InfChatPair;

/**
 * InfChatPairs:
 *
 * All pairs of a node. They run without a lease, so their number and rate are limited.
 */
typedef struct _InfChatPairs InfChatPairs;

/**
 * InfChatPairFunc:
 *
 * Called when the MPI connection is ready or has ended. @fd is a stream to the room (transfer
 * full), or -1 if the connection has failed or ended.
 */
typedef void (*InfChatPairFunc) (int fd, gpointer user_data);

/**
 * InfChatGuestFunc:
 * @room: the room id
 * @fd: (transfer full): the stream to the guest, or -1 to only check whether the guest is allowed
 *
 * Returns: whether @guest may connect to @room over MPI
 */
typedef gboolean (*InfChatGuestFunc) (const guint8 *room, const InfPeerId *guest, int fd,
                                      gpointer user_data);

InfChatPairs *inf_chat_pairs_new (InfJobContext *context, InfChatGuestFunc func,
                                  gpointer user_data);
void inf_chat_pairs_free (InfChatPairs *pairs);
char **inf_chat_pairs_list_peers (InfChatPairs *pairs);

InfChatPair *inf_chat_pair_new (InfChatPairs *pairs, const InfPeerId *server,
                                const guint8 room_id[INF_CHAT_ROOM_ID_SIZE_BYTES],
                                InfChatPairFunc func, gpointer user_data, GError **error);
void inf_chat_pair_free (InfChatPair *pair);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatPairRequest, inf_record_unref)
