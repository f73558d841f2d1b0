#pragma once

#include "grid/chat/inf-chat.h"

/**
 * InfChatLocator:
 *
 * Finds the server of a room for one session. If the room has none, it reopens the room on this
 * node when that is this node's turn.
 */
typedef struct _InfChatLocator InfChatLocator;

/**
 * InfChatLocatorFunc:
 * @listing: (nullable): the room and its server; the room is the same in all calls
 * @failure: (nullable): why the room cannot be entered, if @listing is %NULL
 *
 * Called once for each inf_chat_locator_start(). It may free the locator.
 */
typedef void (*InfChatLocatorFunc) (const InfChatListing *listing, const char *failure,
                                    gpointer user_data);

InfChatLocator *inf_chat_locator_new (InfChat *chat, const char *name, InfChatLocatorFunc func,
                                      gpointer user_data);
void inf_chat_locator_free (InfChatLocator *locator);

void inf_chat_locator_set_lost (InfChatLocator *locator, const InfPeerId *server, guint n_before,
                                gboolean is_muted);
void inf_chat_locator_start (InfChatLocator *locator, gboolean is_retry);
