#pragma once

#include "discovery/identity/inf-membership.h"
#include "grid/chat/inf-chat-frame.h"
#include "grid/chat/inf-chat-orders.h"

#include <glib.h>

/* Connections at a time, of all members and of one */
#define INF_CHAT_MAX_GUESTS 256
#define INF_CHAT_MAX_VISITS 8
/* What a room keeps at hand for those who come: the latest entries, up to so many and so large. The
 * nodes' databases have the rest. */
#define INF_CHAT_RECENT_ENTRIES 200
#define INF_CHAT_RECENT_BYTES (1024 * 1024)

/**
 * InfChatWay:
 * @INF_CHAT_BY_LINK: a guest's bytes come over the link between the two nodes
 * @INF_CHAT_BY_MPI: or between two processes of an MPI program
 */
typedef enum
{
  INF_CHAT_BY_LINK,
  INF_CHAT_BY_MPI,
} InfChatWay;

const char *inf_chat_way_to_text (InfChatWay way);

/**
 * InfChatAttendee:
 * @certificate: the member's
 * @way: how it came, the last time
 * @since_unix_us: since when it is there
 */
typedef struct
{
  InfCertificate *certificate;
  InfChatWay way;
  gint64 since_unix_us;
} InfChatAttendee;

/**
 * InfChatAction:
 * @guest: whom it is about; 0 when @entry is to be kept
 * @frame: (nullable): to be sent to @guest; %NULL: its connection is to be closed, once all is sent
 * @entry: (nullable): new in the room's history
 *
 * What a room wants done. The caller owns what is in it.
 */
typedef struct
{
  guint guest;
  GBytes *frame;
  InfChatEntry *entry;
} InfChatAction;

void inf_chat_action_clear (InfChatAction *action);

/**
 * InfChatRoom:
 *
 * A room's rules: who is in, in which order things were said, who may say them. It has no socket,
 * no clock and no disk: frames and the time go in, actions come out.
 */
typedef struct _InfChatRoom InfChatRoom;

InfChatRoom *inf_chat_room_new (InfChatCharter *charter, InfMembership *membership,
                                GPtrArray *history);
void inf_chat_room_free (InfChatRoom *room);

void inf_chat_room_connect (InfChatRoom *room, guint guest, const InfPeerId *peer, InfChatWay way,
                            const guint8 nonce[INF_CHAT_NONCE_SIZE_BYTES], gint64 now_us);
void inf_chat_room_receive (InfChatRoom *room, guint guest, GBytes *frame, gint64 now_us);
void inf_chat_room_disconnect (InfChatRoom *room, guint guest, gint64 now_us);
gboolean inf_chat_room_take_order (InfChatRoom *room, const InfChatEntry *order, gint64 now_us);
void inf_chat_room_close (InfChatRoom *room, const GError *reason);

void inf_chat_room_set_calendar (InfChatRoom *room, gint64 now_unix_us, gint64 now_us);
gint64 inf_chat_room_get_deadline (const InfChatRoom *room);
void inf_chat_room_expire (InfChatRoom *room, gint64 now_us);
gboolean inf_chat_room_take (InfChatRoom *room, InfChatAction *ret_action);

gboolean inf_chat_room_has_guest (const InfChatRoom *room, const InfPeerId *peer);
const InfChatOrders *inf_chat_room_get_orders (const InfChatRoom *room);
GArray *inf_chat_room_list_people (const InfChatRoom *room);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatRoom, inf_chat_room_free)
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfChatAction, inf_chat_action_clear)
