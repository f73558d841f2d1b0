#pragma once

#include "grid/inf-job-context.h"

/**
 * InfChatGuestPairs:
 *
 * Runs the server's side of chat connections over MPI. Each such connection is a two-process MPI
 * program (a pair) that a guest starts. The server's process (its half) needs no lease and lasts as
 * long as the guest stays. Each half uses several megabytes, so their number is limited.
 */
typedef struct _InfChatGuestPairs InfChatGuestPairs;

/**
 * InfChatGuestFunc:
 * @room: the room id
 * @fd: (transfer full): the stream to the guest, or -1 to only check whether the guest is allowed
 *
 * Returns: whether @guest may connect to @room over MPI
 */
typedef gboolean (*InfChatGuestFunc) (const guint8 *room, const InfPeerId *guest, int fd,
                                      gpointer user_data);

InfChatGuestPairs *inf_chat_guest_pairs_new (InfJobContext *context, InfChatGuestFunc func,
                                             gpointer user_data);
void inf_chat_guest_pairs_free (InfChatGuestPairs *pairs);
