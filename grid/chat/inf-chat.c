#include "grid/chat/inf-chat.h"

#include "grid/chat/inf-chat-guest-pairs.h"
#include "grid/chat/inf-chat-server.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define METHOD_ORDER "chat.order" /* the ENTRY frame of an order → empty */
#define COMPARE_TIMEOUT_MS 15000
#define COMPARE_AGAIN_MS 2000
#define MAX_COMPARISONS 10

struct _InfChat
{
  gatomicrefcount ref_count;
  InfJobContext *context;
  InfMembership *membership;
  InfChatStore *store; /* NULL once stopped */
  GPtrArray *servers;  /* of InfChatServer */
  InfChatGuestPairs *pairs;
  InfChatDirect *direct;
  InfDht *table; /* not owned; NULL once stopped */
};

static InfChatServer *
find_by_id (InfChat *chat, const guint8 *id)
{
  for (guint i = 0; i < chat->servers->len; i++)
    if (memcmp (inf_chat_server_get_charter (chat->servers->pdata[i])->id, id,
                INF_CHAT_ROOM_ID_SIZE_BYTES)
        == 0)
      return chat->servers->pdata[i];
  return NULL;
}

static InfChatServer *
find_by_name (InfChat *chat, const char *name)
{
  for (guint i = 0; i < chat->servers->len; i++)
    if (g_str_equal (inf_chat_server_get_charter (chat->servers->pdata[i])->name, name))
      return chat->servers->pdata[i];
  return NULL;
}

static void
send_orders (InfChat *chat, const InfChatRoom *room, const InfPeerId *to)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (chat->context->gossip, to);
  g_autoptr (InfEndpoint) server
      = info ? inf_endpoint_new (to, (const char *const *)info->addresses) : NULL;
  g_autoptr (GList) orders = inf_chat_orders_list (inf_chat_room_get_orders (room));

  for (GList *link = orders; server && link; link = link->next)
    inf_links_call_async (chat->context->links, server, METHOD_ORDER,
                          ((InfChatEntry *)link->data)->frame, COMPARE_TIMEOUT_MS, NULL, NULL,
                          NULL);
}

typedef struct
{
  InfChat *chat;
  InfChatCharter *charter;
  InfPeerId server;
} Handover;

static void
on_orders_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Handover *handover = user_data;
  g_autoptr (InfChat) chat = handover->chat;
  g_autoptr (InfChatCharter) charter = handover->charter;
  g_autoptr (GPtrArray) history = inf_chat_store_read_finish (result, NULL);
  g_autoptr (InfChatRoom) known = inf_chat_room_new (charter, chat->membership, history);

  if (chat->store)
    send_orders (chat, known, &handover->server);
}

/**
 * inf_chat_hand_over_orders:
 * @chat: a chat that is not stopped
 * @charter: a room
 * @server: a node that serves it, and may have been away when its founder muted or removed somebody
 */
void
inf_chat_hand_over_orders (InfChat *chat, InfChatCharter *charter, const InfPeerId *server)
{
  const Handover handover = { inf_chat_ref (chat), inf_chat_charter_ref (charter), *server };

  inf_chat_store_load_async (chat->store, charter, 0, on_orders_read,
                             g_memdup2 (&handover, sizeof handover));
}

/* Two nodes may serve one room: after the network was in two, or when one is back whose room
 * another has taken over meanwhile, or when two took it over at once. When they see each other
 * again, and when a room is opened, they compare, and the one that
 * nobody would choose closes its own. */

static GPtrArray *
describe_rooms (InfChat *chat)
{
  GPtrArray *places = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_chat_place_free);

  for (guint i = 0; i < chat->servers->len; i++)
    {
      InfChatPlace *place = inf_chat_server_describe (chat->servers->pdata[i]);
      place->server = inf_endpoint_new (inf_keypair_get_peer_id (chat->context->keypair), NULL);
      g_ptr_array_add (places, place);
    }
  return places;
}

/* Whom the founder has muted or removed serves the room only while nobody else does. */
static gboolean
gives_way (const InfChatRoom *room, const InfChatPlace *own, const InfChatPlace *their)
{
  const InfChatOrders *orders = inf_chat_room_get_orders (room);
  gboolean is_fit
      = inf_chat_orders_is_in_good_standing (orders, inf_endpoint_get_peer_id (own->server));
  gboolean are_they_fit
      = inf_chat_orders_is_in_good_standing (orders, inf_endpoint_get_peer_id (their->server));

  return is_fit == are_they_fit ? inf_chat_place_is_better (their, own) : are_they_fit;
}

static gboolean
is_same_room (gconstpointer a, gconstpointer b)
{
  return g_bytes_equal (((const InfChatPlace *)a)->charter->bytes,
                        ((const InfChatPlace *)b)->charter->bytes);
}

static void
compare (InfChat *chat, const InfPeerId *peer, GBytes *their_rooms)
{
  const InfGridId *grid = inf_grid_get_id (inf_membership_get_grid (chat->membership));
  g_autoptr (GPtrArray) theirs = inf_chat_places_decode (their_rooms, grid, NULL);
  g_autoptr (GPtrArray) own = describe_rooms (chat);

  for (guint i = 0; theirs && i < own->len; i++)
    {
      const InfChatPlace *place = own->pdata[i];
      InfChatServer *server = find_by_id (chat, place->charter->id);
      guint index;

      if (!g_ptr_array_find_with_equal_func (theirs, place, is_same_room, &index))
        continue;
      InfChatPlace *their = theirs->pdata[index];
      their->server = inf_endpoint_new (peer, NULL);
      send_orders (chat, inf_chat_server_get_room (server), peer);
      if (!gives_way (inf_chat_server_get_room (server), place, their))
        continue;
      g_message ("another node goes on with the chat room %s", place->charter->name);
      inf_chat_store_put_room (chat->store, place->charter, FALSE);
      g_ptr_array_remove_fast (chat->servers, server);
      inf_chat_server_close (server, INF_ERROR_UNREACHABLE, "another node goes on with the room");
    }
}

typedef struct
{
  InfChat *chat;
  InfPeerId peer;
  guint n_tries;
} Meeting;

static void send_rooms (gpointer user_data);

static void
meeting_free (Meeting *meeting)
{
  inf_chat_unref (meeting->chat);
  g_free (meeting);
}

static void
on_compared (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Meeting *meeting = user_data;
  g_autoptr (GBytes) reply = inf_links_call_finish (INF_LINKS (source), result, NULL);

  /* The first call over a network that has just healed may meet a link from before. */
  if (!reply && meeting->chat->store && ++meeting->n_tries < MAX_COMPARISONS)
    {
      g_timeout_add_once (COMPARE_AGAIN_MS, send_rooms, meeting);
      return;
    }
  if (reply && meeting->chat->store)
    compare (meeting->chat, &meeting->peer, reply);
  meeting_free (meeting);
}

static void
send_rooms (gpointer user_data)
{
  Meeting *meeting = user_data;
  InfChat *chat = meeting->chat;
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (chat->context->gossip, &meeting->peer);

  if (!info || chat->servers->len == 0)
    {
      meeting_free (meeting);
      return;
    }
  g_autoptr (GPtrArray) places = describe_rooms (chat);
  g_autoptr (GBytes) rooms = inf_chat_places_encode (places);
  g_autoptr (InfEndpoint) peer = inf_endpoint_new (&info->id, (const char *const *)info->addresses);
  inf_links_call_async (chat->context->links, peer, INF_METHOD_CHAT_ROOMS, rooms,
                        COMPARE_TIMEOUT_MS, NULL, on_compared, meeting);
}

static void
on_peer_joined (InfGossip *gossip, const InfPeerId *id, gpointer user_data)
{
  const Meeting meeting = { .chat = inf_chat_ref (user_data), .peer = *id };

  send_rooms (g_memdup2 (&meeting, sizeof meeting));
}

static void
meet_everybody (InfChat *chat)
{
  g_autoptr (GPtrArray) peers = inf_gossip_list (chat->context->gossip);

  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *info = peers->pdata[i];
      if (!info->is_self && info->state == INF_PEER_ALIVE)
        on_peer_joined (chat->context->gossip, &info->id, chat);
    }
}

/* What others ask */

static void
on_rooms (InfLinkCall *call, gpointer user_data)
{
  InfChat *chat = user_data;
  GBytes *their_rooms = inf_link_call_get_request (call);

  if (g_bytes_get_size (their_rooms) > 0)
    compare (chat, inf_link_call_get_peer_id (call), their_rooms);
  g_autoptr (GPtrArray) places = describe_rooms (chat);
  g_autoptr (GBytes) reply = inf_chat_places_encode (places);
  inf_link_call_return (call, reply);
}

/* An order may change who is to serve the room. */
static void
on_order (InfLinkCall *call, gpointer user_data)
{
  InfChat *chat = user_data;
  g_autoptr (InfChatEntry) order = inf_chat_entry_parse (inf_link_call_get_request (call), NULL);
  InfChatServer *server = order ? find_by_id (chat, order->message->room) : NULL;

  if (server && inf_chat_server_take_order (server, order))
    meet_everybody (chat);
  inf_link_call_return (call, NULL);
}

static void
on_guest (InfLinkIncoming *incoming, gpointer user_data)
{
  InfChat *chat = user_data;
  gsize size;
  const void *id = g_bytes_get_data (inf_link_incoming_get_header (incoming), &size);
  InfChatServer *server = size == INF_CHAT_ROOM_ID_SIZE_BYTES ? find_by_id (chat, id) : NULL;
  InfPeerId peer = *inf_link_incoming_get_peer_id (incoming);
  g_autoptr (GError) error = NULL;
  int fds[2];

  if (!server)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_NOT_FOUND, "no such room is open here");
  else if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_FAILED, "too many connections");
  if (error)
    {
      inf_link_incoming_reject (incoming, error);
      return;
    }
  const InfSplice splice = { fds[1], fds[1], -1 };
  g_object_unref (inf_link_incoming_accept (incoming, &splice));
  inf_chat_server_admit (server, fds[0], &peer, INF_CHAT_BY_LINK);
}

static gboolean
on_mpi_guest (const guint8 *room, const InfPeerId *guest, int fd, gpointer user_data)
{
  InfChat *chat = user_data;
  InfChatServer *server = find_by_id (chat, room);

  if (inf_chat_direct_admit (chat->direct, room, guest, fd))
    return TRUE;
  /* everybody comes by link first */
  if (server && !inf_chat_room_has_guest (inf_chat_server_get_room (server), guest))
    server = NULL;
  if (server && fd >= 0)
    inf_chat_server_admit (server, fd, guest, INF_CHAT_BY_MPI);
  else if (fd >= 0)
    close (fd);
  return server != NULL;
}

/* The rooms here */

static void
on_history (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfChat *chat = g_task_get_task_data (task);
  InfChatCharter *charter = g_object_get_data (G_OBJECT (task), "charter");
  GError *error = NULL;
  g_autoptr (GPtrArray) history = inf_chat_store_read_finish (result, &error);

  if (history && !chat->store)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_CANCELLED, "this node left its grid");
  if (error)
    {
      g_task_return_error (task, error);
      return;
    }
  if (!find_by_id (chat, charter->id))
    g_ptr_array_add (chat->servers,
                     inf_chat_server_new (charter, chat->membership, chat->store, history));
  inf_chat_store_put_room (chat->store, charter, TRUE);
  inf_chat_announce (chat->table, charter->name);
  meet_everybody (chat);
  g_task_return_boolean (task, TRUE);
}

static GTask *
task_new (InfChat *chat, GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (NULL, NULL, callback, user_data);

  g_task_set_task_data (task, inf_chat_ref (chat), (GDestroyNotify)inf_chat_unref);
  return task;
}

static void
open_charter (GTask *task, InfChatCharter *charter)
{
  InfChat *chat = g_task_get_task_data (task);

  if (chat->servers->len >= INF_CHAT_MAX_ROOMS && !find_by_id (chat, charter->id))
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_REFUSED,
                               "%d rooms are open here already; “infinity chat close” closes one",
                               INF_CHAT_MAX_ROOMS);
      g_object_unref (task);
      return;
    }
  g_object_set_data_full (G_OBJECT (task), "charter", inf_chat_charter_ref (charter),
                          (GDestroyNotify)inf_chat_charter_unref);
  inf_chat_store_load_async (chat->store, charter, INF_CHAT_RECENT_ENTRIES, on_history, task);
}

/**
 * inf_chat_reopen_async:
 * @chat: a chat that is not stopped
 * @charter: a room that nobody serves
 * @callback: when this node serves it, with the history that it has
 * @user_data: for @callback
 */
void
inf_chat_reopen_async (InfChat *chat, InfChatCharter *charter, GAsyncReadyCallback callback,
                       gpointer user_data)
{
  open_charter (task_new (chat, callback, user_data), charter);
}

static void
on_searched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GTask *task = user_data;
  InfChat *chat = g_task_get_task_data (task);
  const char *name = g_object_get_data (G_OBJECT (task), "name");
  g_autoptr (GPtrArray) places = inf_chat_find_finish (result, NULL);
  InfChatPlace *place = inf_chat_places_choose (places, name);
  GError *error = NULL;

  if (!chat->store)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_CANCELLED, "this node left its grid");
  else if (place)
    g_set_error (&error, INF_ERROR, INF_ERROR_EXISTS,
                 "%s has a room “%s” open already; “infinity chat %s” enters it",
                 place->server_name, name, name);
  InfChatCharter *former = error ? NULL : inf_chat_store_find_room (chat->store, name);
  g_autoptr (InfChatCharter) charter = former ? inf_chat_charter_ref (former) : NULL;
  if (!error && !charter)
    charter = inf_chat_charter_new (chat->context->keypair,
                                    inf_grid_get_id (inf_membership_get_grid (chat->membership)),
                                    name, g_get_real_time (), &error);
  if (charter)
    {
      open_charter (task, charter);
      return;
    }
  g_task_return_error (task, error);
  g_object_unref (task);
}

/**
 * inf_chat_open_async:
 * @chat: a chat that is not stopped
 * @name: what the room is called
 * @callback: when this node serves it
 * @user_data: for @callback
 *
 * Goes on with a room of that name that this node was in before, if there was one.
 */
void
inf_chat_open_async (InfChat *chat, const char *name, GAsyncReadyCallback callback,
                     gpointer user_data)
{
  GTask *task = task_new (chat, callback, user_data);

  g_object_set_data_full (G_OBJECT (task), "name", g_strdup (name), g_free);
  inf_chat_find_async (chat->context, NULL,
                       inf_grid_get_id (inf_membership_get_grid (chat->membership)), name,
                       on_searched, task);
}

/**
 * inf_chat_open_finish:
 * @error: #INF_ERROR_EXISTS when somebody serves a room of that name, #INF_ERROR_INVALID for the
 *   name, #INF_ERROR_REFUSED when there are too many here, #INF_ERROR_FAILED
 */
gboolean
inf_chat_open_finish (InfChat *chat, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

/**
 * inf_chat_close:
 * @name: a room
 * @error: #INF_ERROR_NOT_FOUND
 *
 * Ends a room that this node serves, for everybody. Its history stays.
 */
gboolean
inf_chat_close (InfChat *chat, const char *name, GError **error)
{
  InfChatServer *server = find_by_name (chat, name);

  if (!server)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                   "no room “%s” is open on this node; “infinity chat --list” says where", name);
      return FALSE;
    }
  inf_chat_store_put_room (chat->store, inf_chat_server_get_charter (server), FALSE);
  g_ptr_array_remove_fast (chat->servers, server);
  inf_chat_server_close (server, INF_ERROR_NOT_FOUND, "the room was closed");
  return TRUE;
}

/* Its life */

static void
on_reopened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error))
    g_warning ("a chat room can't be opened again: %s", error->message);
}

/**
 * inf_chat_new:
 * @membership: its grid
 * @table: (transfer none): the grid's table, which outlasts inf_chat_stop()
 * @error: when the history can't be opened
 *
 * Returns: (transfer full) (nullable): a chat that serves the rooms that this node had open before
 */
InfChat *
inf_chat_new (InfJobContext *context, InfMembership *membership, InfDht *table, GError **error)
{
  g_autofree char *path = g_build_filename (context->state_dir, "chat.db", NULL);
  InfChatStore *store = inf_chat_store_open (path, inf_membership_get_grid (membership), error);

  if (!store)
    return NULL;
  InfChat *chat = g_new0 (InfChat, 1);
  g_atomic_ref_count_init (&chat->ref_count);
  chat->context = inf_job_context_ref (context);
  chat->membership = inf_membership_ref (membership);
  chat->store = store;
  chat->servers = g_ptr_array_new ();
  chat->table = table;
  chat->direct = inf_chat_direct_new (context);
  chat->pairs = inf_chat_guest_pairs_new (context, on_mpi_guest, chat);
  inf_links_add_method (context->links, INF_METHOD_CHAT_ROOMS, INF_LINK_METHOD_MEMBERS, on_rooms,
                        chat, NULL);
  inf_links_add_method (context->links, METHOD_ORDER, INF_LINK_METHOD_MEMBERS, on_order, chat,
                        NULL);
  inf_links_add_service (context->links, INF_SERVICE_CHAT, on_guest, chat, NULL);
  g_signal_connect (context->gossip, "peer-joined", G_CALLBACK (on_peer_joined), chat);

  g_autoptr (GPtrArray) served = inf_chat_store_list_served (store);
  for (guint i = 0; i < served->len; i++)
    inf_chat_reopen_async (chat, served->pdata[i], on_reopened, NULL);
  return chat;
}

InfChat *
inf_chat_ref (InfChat *chat)
{
  g_atomic_ref_count_inc (&chat->ref_count);
  return chat;
}

void
inf_chat_unref (InfChat *chat)
{
  if (!chat || !g_atomic_ref_count_dec (&chat->ref_count))
    return;
  g_ptr_array_unref (chat->servers);
  inf_membership_unref (chat->membership);
  inf_job_context_unref (chat->context);
  g_free (chat);
}

/**
 * inf_chat_stop:
 * @chat: a chat whose links have stopped
 *
 * Ends its rooms and visits; what is left of it does nothing more.
 */
void
inf_chat_stop (InfChat *chat)
{
  g_signal_handlers_disconnect_by_data (chat->context->gossip, chat);
  /* Visits end within this, and still ask for it. */
  inf_chat_direct_free (chat->direct);
  chat->direct = NULL;
  chat->table = NULL;
  while (chat->servers->len > 0)
    inf_chat_server_close (g_ptr_array_steal_index_fast (chat->servers, 0), INF_ERROR_UNREACHABLE,
                           "the room's node left the grid");
  g_clear_pointer (&chat->pairs, inf_chat_guest_pairs_free);
  g_clear_pointer (&chat->store, inf_chat_store_close);
}

InfJobContext *
inf_chat_get_context (InfChat *chat)
{
  return chat->context;
}

InfMembership *
inf_chat_get_membership (InfChat *chat)
{
  return chat->membership;
}

/* NULL once it is stopped */
InfChatStore *
inf_chat_get_store (InfChat *chat)
{
  return chat->store;
}

/* NULL once it is stopped */
InfChatDirect *
inf_chat_get_direct (InfChat *chat)
{
  return chat->direct;
}

/* NULL once it is stopped */
InfDht *
inf_chat_get_table (InfChat *chat)
{
  return chat->table;
}
