#pragma once

#include "discovery/identity/inf-membership.h"
#include "grid/chat/inf-chat-store.h"

#include <glib.h>

/* The limits on simultaneous connections, per room and per member. */
#define INF_CHAT_MAX_GUESTS 256
#define INF_CHAT_MAX_SESSIONS 8
/* The limits on the history that a new guest receives, and on what a reconnecting one does. */
#define INF_CHAT_RECENT_ENTRIES 200
#define INF_CHAT_RECENT_BYTES (1024 * 1024)
#define INF_CHAT_RESUME_BYTES (3 * 1024 * 1024)

/**
 * InfChatTransport:
 * @INF_CHAT_BY_LINK: a channel on the link between the two nodes
 * @INF_CHAT_BY_MPI: an MPI pair, see #InfChatPair
 */
typedef enum
{
  INF_CHAT_BY_LINK,
  INF_CHAT_BY_MPI,
} InfChatTransport;

extern const char *const inf_chat_transport_names[];

/**
 * InfChatAttendee:
 * @since_unix_us: when the member entered
 *
 * A member of a room, as its server sees it.
 */
typedef struct
{
  const char *name;
  InfChatTransport transport;
  gint64 since_unix_us;
} InfChatAttendee;

extern const InfRecordType inf_chat_attendee_type;

/**
 * InfChatAction:
 * @guest: the number of the connection to act on
 * @frame: (nullable): a frame to send to @guest; %NULL closes the connection after earlier frames
 *
 * An I/O operation that the room's state machine asks its caller (#InfChatServer) to perform. The
 * caller owns the contents.
 */
typedef struct
{
  guint guest;
  GBytes *frame;
} InfChatAction;

void inf_chat_action_clear (InfChatAction *action);

/**
 * InfChatRoom:
 *
 * The state machine of a room: its members and the order of its messages. It has no socket and
 * no clock. Its caller (#InfChatServer) passes in frames and the time, and performs the resulting
 * actions.
 */
typedef struct _InfChatRoom InfChatRoom;

InfChatRoom *inf_chat_room_new (const guint8 *id, InfMembership *membership, InfDb *db);
void inf_chat_room_free (InfChatRoom *room);

void inf_chat_room_connect (InfChatRoom *room, guint guest, const InfPeerId *peer,
                            InfChatTransport transport, gint64 now_us);
void inf_chat_room_receive (InfChatRoom *room, guint guest, GBytes *frame, gint64 now_us);
void inf_chat_room_disconnect (InfChatRoom *room, guint guest, gint64 now_us);
void inf_chat_room_close (InfChatRoom *room, const GError *reason);

void inf_chat_room_set_calendar (InfChatRoom *room, gint64 now_unix_us, gint64 now_us);
gint64 inf_chat_room_get_deadline (const InfChatRoom *room);
void inf_chat_room_expire (InfChatRoom *room, gint64 now_us);
gboolean inf_chat_room_pop_action (InfChatRoom *room, InfChatAction *ret_action);

gboolean inf_chat_room_has_guest (const InfChatRoom *room, const InfPeerId *peer);
void inf_chat_room_list_people (const InfChatRoom *room, GPtrArray *people);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatRoom, inf_chat_room_free)
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfChatAction, inf_chat_action_clear)
