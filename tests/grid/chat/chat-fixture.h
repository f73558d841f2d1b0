#pragma once

#include "discovery/identity/inf-membership.h"
#include "grid/chat/inf-chat-message.h"

#define CHAT_N_MEMBERS 4
#define CHAT_NOW_UNIX_US G_GINT64_CONSTANT (1700000000000000)

/**
 * ChatGrid:
 * @members: the first is the grid's founder and the room's server
 * @room_id: a room named "lobby"
 *
 * The members of one grid, without a network.
 */
typedef struct
{
  InfMembership *members[CHAT_N_MEMBERS];
  guint8 room_id[INF_CHAT_ROOM_ID_SIZE_BYTES];
} ChatGrid;

ChatGrid *chat_grid_new (void);
void chat_grid_free (ChatGrid *grid);

InfKeypair *chat_keypair (ChatGrid *grid, guint member);
const InfPeerId *chat_id (ChatGrid *grid, guint member);
InfChatMessage *chat_message (ChatGrid *grid, guint author, guint64 number, const char *text);
InfChatEntry *chat_entry (ChatGrid *grid, guint author, guint64 number, const char *text);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (ChatGrid, chat_grid_free)
