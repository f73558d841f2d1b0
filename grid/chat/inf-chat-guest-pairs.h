#pragma once

#include "grid/inf-job-context.h"

/**
 * InfChatGuestPairs:
 *
 * This node's halves of the MPI programs by which guests come to the rooms here. They cost nothing
 * and last as long as the guests; a few megabytes each, and so many at most.
 */
typedef struct _InfChatGuestPairs InfChatGuestPairs;

/**
 * InfChatGuestFunc:
 * @room: a room's id
 * @guest: who comes
 * @fd: (transfer full): the stream; -1 only asks whether there is such a room
 *
 * Returns: whether there is
 */
typedef gboolean (*InfChatGuestFunc) (const guint8 *room, const InfPeerId *guest, int fd,
                                      gpointer user_data);

InfChatGuestPairs *inf_chat_guest_pairs_new (InfJobContext *context, InfChatGuestFunc func,
                                             gpointer user_data);
void inf_chat_guest_pairs_free (InfChatGuestPairs *pairs);
