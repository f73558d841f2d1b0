#pragma once

#include "grid/inf-job-context.h"

/**
 * InfChatRank:
 *
 * The sandbox that runs `infinity-chat-rank` for an #InfChatPair. The peer has no influence on its
 * command, environment or files.
 */
typedef struct _InfChatRank InfChatRank;

/* The values are the MPI ranks. */
typedef enum
{
  INF_CHAT_ROLE_GUEST,
  INF_CHAT_ROLE_SERVER,
} InfChatRole;

/**
 * InfChatRankFunc:
 * @fd: (transfer full): the stream to the other rank, or -1 if the rank has ended or failed to
 *   start
 *
 * The rank must not be freed from this callback.
 */
typedef void (*InfChatRankFunc) (int fd, gpointer user_data);

InfChatRank *inf_chat_rank_new (InfJobContext *context, const guint8 job_id[INF_JOB_ID_SIZE_BYTES],
                                InfChatRole role, const InfPeerInfo *peer, InfChatRankFunc func,
                                gpointer user_data, GError **error);
void inf_chat_rank_free (InfChatRank *rank);

InfSplice inf_chat_rank_steal_splice (InfChatRank *rank);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatRank, inf_chat_rank_free)
