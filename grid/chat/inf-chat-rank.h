#pragma once

#include "grid/inf-job-context.h"
#include "grid/mpi/inf-open-mpi.h"

#include <gio/gio.h>

/* The numbers of the two ranks' sandboxes in the virtual network of a chat connection over MPI.
 * mpiexec and the guest's rank run on the guest's node, and the room's rank runs on the room's
 * server. */
#define INF_CHAT_ROOM_INDEX 2
#define INF_CHAT_GUEST_INDEX 3
#define INF_CHAT_RANK_PROGRAM "/app/infinity-chat-rank"

/**
 * InfChatRank:
 *
 * One of the two MPI processes that carry a chat connection (see #InfChatPair). The process runs in
 * a sandbox that has no writable files and one socket to this node.
 */
typedef struct _InfChatRank InfChatRank;

/**
 * InfChatRankFunc:
 * @rank: must not be freed from this callback
 * @fd: (transfer full): the stream to the other rank, or -1 if the rank has ended or failed to
 *   start
 */
typedef void (*InfChatRankFunc) (InfChatRank *rank, int fd, gpointer user_data);

const InfOpenMpi *inf_chat_rank_find_open_mpi (InfJobContext *context, GError **error);
void inf_chat_rank_configure_open_mpi (const InfOpenMpi *mpi, InfSandboxConfig *config,
                                       const char *remote_shell);
GPtrArray *inf_chat_rank_list_participants (InfJobContext *context, const InfPeerId *room,
                                            const InfPeerId *guest, GError **error);
InfChatRank *inf_chat_rank_new (InfJobContext *context, const guint8 job_id[INF_JOB_ID_SIZE_BYTES],
                                guint index, GPtrArray *participants, InfChatRankFunc func,
                                gpointer user_data, GError **error);
void inf_chat_rank_free (InfChatRank *rank);

void inf_chat_rank_start_async (InfChatRank *rank, GAsyncReadyCallback callback,
                                gpointer user_data);
gboolean inf_chat_rank_start_finish (GAsyncResult *result, GError **error);
void inf_chat_rank_run_async (InfChatRank *rank, const char *command_line, const int fds[3],
                              GAsyncReadyCallback callback, gpointer user_data);
int inf_chat_rank_run_finish (GAsyncResult *result, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatRank, inf_chat_rank_free)
