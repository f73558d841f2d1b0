#include "grid/chat/inf-chat-server.h"

#include "grid/chat/inf-chat-wire.h"

struct _InfChatServer
{
  char *name;
  guint8 room_id[INF_CHAT_ROOM_ID_SIZE_BYTES];
  gint64 opened_unix_us;
  InfChatRoom *room;
  GPtrArray *guests; /* of Guest */
  guint last_guest;
  guint timer;
};

typedef struct
{
  InfChatServer *server;
  InfChatWire *wire;
  guint number;
} Guest;

static void
guest_free (gpointer data)
{
  Guest *guest = data;

  inf_chat_wire_close (guest->wire);
  g_free (guest);
}

static Guest *
find_guest (InfChatServer *server, guint number)
{
  for (guint i = 0; i < server->guests->len; i++)
    if (((Guest *)server->guests->pdata[i])->number == number)
      return server->guests->pdata[i];
  return NULL;
}

/* Updates the room's wall-clock time, and returns the monotonic time. */
static gint64
read_clocks (InfChatServer *server)
{
  gint64 now_us = g_get_monotonic_time ();

  inf_chat_room_set_calendar (server->room, g_get_real_time (), now_us);
  return now_us;
}

static gboolean on_deadline (gpointer user_data);

static void
arm_timer (InfChatServer *server)
{
  gint64 deadline_us = inf_chat_room_get_deadline (server->room);
  gint64 left_us = deadline_us - g_get_monotonic_time ();
  gint64 wait_us = MAX (left_us, 0);

  g_clear_handle_id (&server->timer, g_source_remove);
  if (deadline_us != G_MAXINT64)
    server->timer = g_timeout_add ((guint)(wait_us / 1000 + 1), on_deadline, server);
}

/* Performs all of the room's pending actions and rearms the timer. */
static void
act (InfChatServer *server)
{
  g_auto (InfChatAction) action = { 0 };

  while (inf_chat_room_pop_action (server->room, &action))
    {
      Guest *guest = find_guest (server, action.guest);
      if (guest && action.frame)
        inf_chat_wire_send (guest->wire, action.frame);
      else if (guest)
        {
          inf_chat_room_disconnect (server->room, guest->number, read_clocks (server));
          g_ptr_array_remove (server->guests, guest);
        }
      inf_chat_action_clear (&action);
    }
  arm_timer (server);
}

static gboolean
on_deadline (gpointer user_data)
{
  InfChatServer *server = user_data;

  server->timer = 0;
  inf_chat_room_expire (server->room, read_clocks (server));
  act (server);
  return G_SOURCE_REMOVE;
}

static void
on_frame (InfChatWire *wire, GBytes *frame, gpointer user_data)
{
  Guest *guest = user_data;
  InfChatServer *server = guest->server;

  if (frame)
    inf_chat_room_receive (server->room, guest->number, frame, read_clocks (server));
  else
    {
      inf_chat_room_disconnect (server->room, guest->number, read_clocks (server));
      g_ptr_array_remove (server->guests, guest);
    }
  act (server);
}

/**
 * inf_chat_server_new:
 * @db: (transfer none): has the history; must outlive the server
 *
 * Returns: (transfer full): a server; free it with inf_chat_server_close()
 */
InfChatServer *
inf_chat_server_new (const char *name, gint64 opened_unix_us, InfMembership *membership, InfDb *db)
{
  InfChatServer *server = g_new0 (InfChatServer, 1);

  server->name = g_strdup (name);
  server->opened_unix_us = opened_unix_us;
  inf_chat_room_id_of_name (inf_membership_get_grid (membership), name, server->room_id);
  server->room = inf_chat_room_new (server->room_id, membership, db);
  server->guests = g_ptr_array_new_with_free_func (guest_free);
  return server;
}

/**
 * inf_chat_server_close:
 * @code: #INF_ERROR_NOT_FOUND if the room is closed permanently, #INF_ERROR_UNREACHABLE if the
 *   guests should reconnect
 * @reason: the message for the guests
 *
 * Disconnects all guests and frees @server.
 */
void
inf_chat_server_close (InfChatServer *server, InfError code, const char *reason)
{
  g_autoptr (GError) error = g_error_new_literal (INF_ERROR, code, reason);

  inf_chat_room_close (server->room, error);
  act (server);
  g_clear_handle_id (&server->timer, g_source_remove);
  g_ptr_array_unref (server->guests);
  inf_chat_room_free (server->room);
  g_free (server->name);
  g_free (server);
}

const guint8 *
inf_chat_server_get_room_id (InfChatServer *server)
{
  return server->room_id;
}

const InfChatRoom *
inf_chat_server_get_room (InfChatServer *server)
{
  return server->room;
}

/**
 * inf_chat_server_describe:
 *
 * Returns: (transfer full): a description of the room and its members, with the server fields unset
 */
InfChatListing *
inf_chat_server_describe (InfChatServer *server)
{
  InfChatListing *listing = inf_chat_listing_new (server->name, server->opened_unix_us);

  inf_chat_room_list_people (server->room, listing->people);
  return listing;
}

/**
 * inf_chat_server_admit:
 * @fd: (transfer full): the stream to a new guest
 * @peer: the guest's id, as authenticated by the transport
 */
void
inf_chat_server_admit (InfChatServer *server, int fd, const InfPeerId *peer,
                       InfChatTransport transport)
{
  Guest *guest = g_new0 (Guest, 1);

  guest->server = server;
  guest->number = ++server->last_guest;
  guest->wire = inf_chat_wire_new (fd, on_frame, guest);
  g_ptr_array_add (server->guests, guest);
  inf_chat_room_connect (server->room, guest->number, peer, transport, read_clocks (server));
  act (server);
}
