#pragma once

#include "grid/inf-job-context.h"

/**
 * InfChatGuestPairs:
 *
 * The server's halves of the MPI pairs that guests start. A half needs no lease and lasts as long
 * as its guest stays. Each uses several megabytes, so their number is limited.
 */
typedef struct _InfChatGuestPairs InfChatGuestPairs;

/**
 * InfChatGuestFunc:
 * @room: the room id
 * @fd: (transfer full): the guest's stream; -1 only checks
 *
 * Returns: whether @guest may connect to @room over MPI
 */
typedef gboolean (*InfChatGuestFunc) (const guint8 *room, const InfPeerId *guest, int fd,
                                      gpointer user_data);

InfChatGuestPairs *inf_chat_guest_pairs_new (InfJobContext *context, InfChatGuestFunc func,
                                             gpointer user_data);
void inf_chat_guest_pairs_free (InfChatGuestPairs *pairs);
