#include "grid/chat/inf-chat.h"

#include "grid/chat/inf-chat-server.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define COMPARE_TIMEOUT_MS 15000
#define COMPARE_RETRY_MS 2000
#define MAX_COMPARISONS 10

struct _InfChat
{
  gatomicrefcount ref_count;
  InfJobContext *context;
  InfMembership *membership;
  InfChatStore *store;    /* the chat database; NULL after inf_chat_stop() */
  GPtrArray *servers;     /* of InfChatServer, one per room served here */
  GHashTable *peer_rooms; /* InfPeerId → GPtrArray of the InfChatDescriptors that it last served */
  InfChatSync *sync;
  InfChatAuthor *author;
  InfChatPairs *pairs;
  InfChatDirect *direct;
  InfDht *dht; /* the grid's DHT; not owned; NULL after inf_chat_stop() */
};

static InfChatServer *
find_by_id (InfChat *chat, const guint8 *id)
{
  for (guint i = 0; i < chat->servers->len; i++)
    if (memcmp (inf_chat_server_get_descriptor (chat->servers->pdata[i])->id, id,
                INF_CHAT_ROOM_ID_SIZE_BYTES)
        == 0)
      return chat->servers->pdata[i];
  return NULL;
}

static InfChatServer *
find_by_name (InfChat *chat, const char *name)
{
  for (guint i = 0; i < chat->servers->len; i++)
    if (g_str_equal (inf_chat_server_get_descriptor (chat->servers->pdata[i])->name, name))
      return chat->servers->pdata[i];
  return NULL;
}

static const InfPeerId *
own_id (InfChat *chat)
{
  return inf_keypair_get_peer_id (chat->context->keypair);
}

static void
stop_serving (InfChat *chat, InfChatServer *server, InfError code, const char *reason)
{
  InfChatKnownRoom room
      = inf_chat_store_copy_room (chat->store, inf_chat_server_get_descriptor (server));

  room.is_served = FALSE;
  inf_chat_store_put_room (chat->store, &room);
  g_ptr_array_remove_fast (chat->servers, server);
  inf_chat_server_close (server, code, reason);
}

static const InfChatModeration *
get_moderation (InfChatServer *server)
{
  return inf_chat_room_get_moderation (inf_chat_server_get_room (server));
}

/* Nodes exchange their room lists when a peer joins, and when a room is opened or closed. For each
 * room that both know, they merge the histories and agree on whether it is closed. Both may serve
 * it: after a network partition, when a former server returns, or when two guests take over at
 * once. The less preferred server then closes its copy. */

static InfChatListing *
describe_room (InfChat *chat, const InfChatKnownRoom *room)
{
  InfChatServer *server = find_by_id (chat, room->descriptor->id);
  InfChatListing *listing
      = server ? inf_chat_server_describe (server) : inf_chat_listing_new (room->descriptor);

  if (!server)
    {
      listing->state = room->closure ? INF_CHAT_ROOM_CLOSED : INF_CHAT_ROOM_STORED;
      listing->closure = room->closure ? g_bytes_ref (room->closure) : NULL;
    }
  listing->changed_unix_us = room->changed_unix_us;
  listing->server = *own_id (chat);
  return listing;
}

/* Lists the rooms that this node serves, and as many recently used ones as fit. */
static GPtrArray *
describe_rooms (InfChat *chat)
{
  const GPtrArray *rooms = inf_chat_store_get_rooms (chat->store);
  GPtrArray *listings = inf_record_list_new ();
  guint n_stored = 0;

  for (guint i = rooms->len; i-- > 0 && listings->len < INF_CHAT_MAX_LISTINGS;)
    {
      const InfChatKnownRoom *room = rooms->pdata[i];

      if (room->is_served || n_stored++ < INF_CHAT_MAX_LISTINGS - INF_CHAT_MAX_ROOMS)
        g_ptr_array_add (listings, describe_room (chat, room));
    }
  return listings;
}

/* Returns whether this node must stop serving a room that a peer also serves. A muted or removed
 * node may serve the room only while no other node does. */
static gboolean
must_yield (const InfChatModeration *moderation, const InfChatListing *own,
            const InfChatListing *their)
{
  gboolean is_eligible = inf_chat_moderation_is_in_good_standing (moderation, &own->server);
  gboolean is_peer_eligible = inf_chat_moderation_is_in_good_standing (moderation, &their->server);

  return is_eligible == is_peer_eligible ? inf_chat_listing_is_better (their, own)
                                         : is_peer_eligible;
}

/* Adopts the later of two states. A muted or removed node cannot reopen the room. */
static void
merge_state (InfChat *chat, const InfPeerId *peer, const InfChatListing *their)
{
  InfChatKnownRoom room = inf_chat_store_copy_room (chat->store, their->descriptor);
  InfChatServer *server = find_by_id (chat, room.descriptor->id);

  if (their->changed_unix_us <= room.changed_unix_us
      || their->changed_unix_us > g_get_real_time () + INF_CHAT_MAX_CLOCK_LEAD_US
      || !(their->closure || inf_chat_moderation_is_in_good_standing (room.moderation, peer)))
    return;
  room.closure = their->closure;
  room.is_served &= !room.closure;
  room.changed_unix_us = their->changed_unix_us;
  inf_chat_store_put_room (chat->store, &room);
  if (their->closure && server)
    stop_serving (chat, server, INF_ERROR_NOT_FOUND, "the room was closed");
}

static void compare_with_all_peers (InfChat *chat);

static void
on_reopened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error) && error->code != INF_ERROR_NOT_FOUND)
    g_warning ("cannot reopen a chat room: %s", error->message);
}

/* Switches a known room to @descriptor, which another node created under the same name, if
 * inf_chat_store_accepts() allows it. The messages remain. */
static void
adopt_descriptor (InfChat *chat, InfChatDescriptor *descriptor, const InfPeerId *sender)
{
  InfChatServer *server = find_by_id (chat, descriptor->id);

  if (!inf_chat_store_get_room (chat->store, descriptor->id)
      || inf_chat_store_is_current (chat->store, descriptor)
      || !inf_chat_store_accepts (chat->store, descriptor, sender))
    return;
  InfChatKnownRoom room = inf_chat_store_copy_room (chat->store, descriptor);
  g_message ("chat room '%s' has merged with another room of that name", descriptor->name);
  if (server)
    stop_serving (chat, server, INF_ERROR_UNREACHABLE, "the room has merged with another room");
  inf_chat_store_put_room (
      chat->store,
      &(InfChatKnownRoom){ descriptor, room.is_served,
                           .changed_unix_us = room.closure ? 0 : room.changed_unix_us });
  if (server)
    inf_chat_reopen_async (chat, descriptor, on_reopened, NULL);
  compare_with_all_peers (chat);
}

static void
compare (InfChat *chat, const InfPeerId *peer, GPtrArray *theirs)
{
  const InfGridId *grid = &inf_membership_get_grid (chat->membership)->id;

  if (theirs->len == 0 || !inf_chat_listings_verify (theirs, grid, NULL))
    return;
  GPtrArray *served = inf_record_list_new ();
  g_hash_table_replace (chat->peer_rooms, g_memdup2 (peer, sizeof *peer), served);
  for (guint i = 0; i < theirs->len; i++)
    {
      InfChatListing *their = theirs->pdata[i];
      const guint8 *id = their->descriptor->id;

      if (their->state == INF_CHAT_ROOM_SERVED)
        g_ptr_array_add (served, inf_record_ref (their->descriptor));
      adopt_descriptor (chat, their->descriptor, peer);
      if (!inf_chat_store_is_current (chat->store, their->descriptor))
        continue;
      merge_state (chat, peer, their);
      inf_chat_sync_pull (chat->sync, their->descriptor, peer);
      InfChatServer *server = find_by_id (chat, id);
      if (!server || their->state != INF_CHAT_ROOM_SERVED)
        continue;
      g_autoptr (InfChatListing) own
          = describe_room (chat, inf_chat_store_get_room (chat->store, id));
      their->server = *peer;
      if (!must_yield (get_moderation (server), own, their))
        continue;
      g_message ("chat room '%s' has moved to another node", own->descriptor->name);
      stop_serving (chat, server, INF_ERROR_UNREACHABLE, "the room has moved to another node");
    }
}

typedef struct
{
  InfChat *chat;
  InfPeerId peer;
  guint n_tries;
} Comparison;

static void send_rooms (gpointer user_data);

static void
comparison_free (Comparison *comparison)
{
  inf_chat_unref (comparison->chat);
  g_free (comparison);
}

static void
on_compared (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Comparison *comparison = user_data;
  g_autoptr (InfChatRoomList) reply = NULL;

  inf_rpc_call_finish (result, &reply, NULL);
  /* Right after a network partition ends, the first request may be sent over a dead link and
   * fail, so retry it. */
  if (!reply && comparison->chat->store && ++comparison->n_tries < MAX_COMPARISONS)
    {
      g_timeout_add_once (COMPARE_RETRY_MS, send_rooms, comparison);
      return;
    }
  if (reply && comparison->chat->store)
    compare (comparison->chat, &comparison->peer, reply->listings);
  comparison_free (comparison);
}

static void
send_rooms (gpointer user_data)
{
  Comparison *comparison = user_data;
  InfChat *chat = comparison->chat;
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (chat->context->gossip, &comparison->peer);

  if (!info || info->is_self || !chat->store || inf_chat_store_get_rooms (chat->store)->len == 0)
    {
      comparison_free (comparison);
      return;
    }
  g_autoptr (GPtrArray) listings = describe_rooms (chat);
  inf_rpc_call_with_timeout_async (chat->context->links, &info->id, &inf_chat_rooms_method,
                                   &(InfChatRoomList){ listings }, COMPARE_TIMEOUT_MS, NULL,
                                   on_compared, comparison);
}

static void
on_peer_joined (InfGossip *gossip, const InfPeerId *id, gpointer user_data)
{
  const Comparison comparison = { .chat = inf_chat_ref (user_data), .peer = *id };

  send_rooms (g_memdup2 (&comparison, sizeof comparison));
}

static void
compare_with_all_peers (InfChat *chat)
{
  g_autoptr (GPtrArray) peers = inf_gossip_list (chat->context->gossip);

  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *info = peers->pdata[i];
      if (!info->is_self && info->state == INF_PEER_ALIVE)
        on_peer_joined (chat->context->gossip, &info->id, chat);
    }
}

static void
on_rooms (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfChat *chat = user_data;

  compare (chat, inf_rpc_get_peer_id (call), ((InfChatRoomList *)request)->listings);
  g_autoptr (GPtrArray) listings = describe_rooms (chat);
  inf_rpc_return (call, &(InfChatRoomList){ listings });
}

/**
 * inf_chat_remember_room:
 * @chat: must not be stopped
 *
 * Stores a room that this node is about to enter or serve, as the most recently used.
 */
void
inf_chat_remember_room (InfChat *chat, InfChatDescriptor *descriptor)
{
  adopt_descriptor (chat, descriptor, NULL);
  const InfChatKnownRoom room = inf_chat_store_copy_room (chat->store, descriptor);
  inf_chat_store_put_room (chat->store, &room);
}

/* Removes the @listings that conflict with a stored room. @chat must not be stopped. */
void
inf_chat_filter_listings (InfChat *chat, GPtrArray *listings)
{
  for (guint i = listings->len; i-- > 0;)
    if (!inf_chat_store_accepts (chat->store, ((InfChatListing *)listings->pdata[i])->descriptor,
                                 NULL))
      g_ptr_array_remove_index (listings, i);
}

static gboolean
is_namesake (gconstpointer a, gconstpointer b)
{
  const InfChatDescriptor *room = a, *other = b;

  return g_str_equal (room->name, other->name) && inf_chat_descriptor_compare (room, other) != 0;
}

/* Returns: (transfer full) (nullable): a warning, if an online peer serves a different room with
 * the name of @room */
char *
inf_chat_describe_split (InfChat *chat, const InfChatDescriptor *room)
{
  GHashTableIter iter;
  gpointer peer, served;

  g_hash_table_iter_init (&iter, chat->peer_rooms);
  while (g_hash_table_iter_next (&iter, &peer, &served))
    {
      if (!g_ptr_array_find_with_equal_func (served, room, is_namesake, NULL))
        continue;
      g_autoptr (InfPeerInfo) info = inf_gossip_lookup (chat->context->gossip, peer);
      if (info && info->state == INF_PEER_ALIVE)
        return g_strdup_printf ("%s serves a separate room with this name. To merge them, one "
                                "creator must close their room and join again",
                                info->name);
    }
  return NULL;
}

/* Merges the histories of the rooms that both this node and @peer store. */
void
inf_chat_merge_with (InfChat *chat, const InfPeerId *peer)
{
  on_peer_joined (chat->context->gossip, peer, chat);
}

static gboolean
is_moderation (gconstpointer entry, gconstpointer unused)
{
  return ((const InfChatEntry *)entry)->message->verb != INF_CHAT_MESSAGE;
}

static void
on_merged (InfChatSync *sync, InfChatDescriptor *descriptor, GPtrArray *entries, gpointer user_data)
{
  InfChat *chat = user_data;
  InfChatServer *server = find_by_id (chat, descriptor->id);

  if (!server)
    return;
  inf_chat_server_merge (server, entries);
  inf_chat_sync_notify (sync, descriptor->id);
  /* Muting or removing a member can change which node should serve the room. */
  if (inf_chat_moderation_is_removed (get_moderation (server), own_id (chat)))
    stop_serving (chat, server, INF_ERROR_UNREACHABLE, "the room has moved to another node");
  else if (g_ptr_array_find_with_equal_func (entries, NULL, is_moderation, NULL))
    compare_with_all_peers (chat);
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
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_NOT_FOUND,
                         "the room is not open on this node");
  else if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_FAILED,
                         "cannot accept the guest: too many open connections");
  if (error)
    {
      inf_link_incoming_reject (incoming, error);
      return;
    }
  const InfSplice splice = { fds[1], fds[1] };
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
  /* A guest must first enter the room over the regular node-to-node link. Only then may the
   * guest connect over MPI. */
  if (server && !inf_chat_room_has_guest (inf_chat_server_get_room (server), guest))
    server = NULL;
  if (server && fd >= 0)
    inf_chat_server_admit (server, fd, guest, INF_CHAT_BY_MPI);
  else if (fd >= 0)
    close (fd);
  return server != NULL;
}

static gboolean
start_serving (InfChat *chat, InfChatDescriptor *descriptor, GPtrArray *history, GError **error)
{
  InfChatKnownRoom room = inf_chat_store_copy_room (chat->store, descriptor);

  if (room.closure)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "the room was closed");
  InfChatServer *server = inf_chat_server_new (descriptor, chat->membership, chat->sync, history);
  g_ptr_array_add (chat->servers, server);
  if (inf_chat_moderation_is_removed (get_moderation (server), own_id (chat)))
    {
      stop_serving (chat, server, INF_ERROR_UNREACHABLE, "");
      return inf_error_set (error, INF_ERROR_DENIED,
                            "the moderator has removed you from this room");
    }
  room.is_served = TRUE;
  inf_chat_store_put_room (chat->store, &room);
  return TRUE;
}

static void open_descriptor (GTask *task, InfChatDescriptor *descriptor);

static void
on_history (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfChat *chat = g_task_get_task_data (task);
  InfChatDescriptor *descriptor = g_object_get_data (G_OBJECT (task), "descriptor");
  GError *error = NULL;
  g_autoptr (GPtrArray) history = inf_chat_store_read_finish (result, &error);

  if (history && !chat->store)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_CANCELLED,
                         "cannot open the room: this node has left its grid");
  else if (history && !inf_chat_store_is_current (chat->store, descriptor))
    {
      open_descriptor (g_steal_pointer (&task), descriptor);
      return;
    }
  else if (history && !find_by_id (chat, descriptor->id))
    start_serving (chat, descriptor, history, &error);
  if (error)
    {
      g_task_return_error (task, error);
      return;
    }
  inf_chat_announce (chat->dht, descriptor->name);
  compare_with_all_peers (chat);
  g_task_return_boolean (task, TRUE);
}

static GTask *
task_new (InfChat *chat, GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (NULL, NULL, callback, user_data);

  g_task_set_task_data (task, inf_chat_ref (chat), (GDestroyNotify)inf_chat_unref);
  return task;
}

static gboolean
has_capacity (InfChat *chat, const InfChatDescriptor *descriptor)
{
  return chat->servers->len < INF_CHAT_MAX_ROOMS || find_by_id (chat, descriptor->id);
}

static void
open_descriptor (GTask *task, InfChatDescriptor *descriptor)
{
  InfChat *chat = g_task_get_task_data (task);

  if (!has_capacity (chat, descriptor))
    {
      g_task_return_new_error (
          task, INF_ERROR, INF_ERROR_REFUSED,
          "cannot open more than %d rooms on one node; close one with 'infinity chat close'",
          INF_CHAT_MAX_ROOMS);
      g_object_unref (task);
      return;
    }
  if (!inf_chat_store_is_current (chat->store, descriptor))
    inf_chat_remember_room (chat, descriptor);
  descriptor = inf_chat_store_get_room (chat->store, descriptor->id)->descriptor;
  g_object_set_data_full (G_OBJECT (task), "descriptor", inf_record_ref (descriptor),
                          inf_record_unref);
  inf_chat_store_load_async (chat->store, descriptor, INF_CHAT_RECENT_ENTRIES, on_history, task);
}

/**
 * inf_chat_reopen_async:
 * @chat: must not be stopped
 *
 * Takes over a room that has no server, using the history stored on this node. Finish with
 * inf_chat_open_finish().
 */
void
inf_chat_reopen_async (InfChat *chat, InfChatDescriptor *descriptor, GAsyncReadyCallback callback,
                       gpointer user_data)
{
  open_descriptor (task_new (chat, callback, user_data), descriptor);
}

/* Records that the user has opened a room, or closed one that this node created. */
static void
set_closed (InfChat *chat, InfChatDescriptor *descriptor, gboolean is_closed)
{
  InfChatKnownRoom room = inf_chat_store_copy_room (chat->store, descriptor);
  g_autoptr (GBytes) closure = NULL;

  room.changed_unix_us = MAX (g_get_real_time (), room.changed_unix_us + 1);
  if (is_closed)
    closure = inf_chat_descriptor_sign_closure (descriptor, chat->context->keypair,
                                                room.changed_unix_us);
  room.closure = closure;
  inf_chat_store_put_room (chat->store, &room);
}

static void
on_searched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GTask *task = user_data;
  InfChat *chat = g_task_get_task_data (task);
  const char *name = g_object_get_data (G_OBJECT (task), "name");
  g_autoptr (GPtrArray) listings = inf_chat_find_finish (result, NULL);
  GError *error = NULL;

  if (chat->store)
    inf_chat_filter_listings (chat, listings);
  InfChatListing *listing = inf_chat_listings_choose (listings, name);
  if (!chat->store)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_CANCELLED,
                         "cannot open the room: this node has left its grid");
  else if (listing && listing->state == INF_CHAT_ROOM_SERVED)
    g_set_error (&error, INF_ERROR, INF_ERROR_EXISTS,
                 "%s already serves room '%s'; enter it with 'infinity chat %s'",
                 listing->server_name, name, name);
  InfChatDescriptor *former = error     ? NULL
                              : listing ? listing->descriptor
                                        : inf_chat_store_find_room (chat->store, name);
  g_autoptr (InfChatDescriptor) descriptor = former ? inf_record_ref (former) : NULL;
  if (!error && !descriptor)
    descriptor = inf_chat_descriptor_new (chat->context->keypair,
                                          &inf_membership_get_grid (chat->membership)->id, name,
                                          g_get_real_time (), &error);
  if (descriptor)
    {
      if (has_capacity (chat, descriptor))
        set_closed (chat, descriptor, FALSE);
      open_descriptor (task, descriptor);
      return;
    }
  g_task_return_error (task, error);
  g_object_unref (task);
}

/**
 * inf_chat_open_async:
 * @chat: must not be stopped
 *
 * Opens a room on this node. If a room called @name has no server, or this node has been in one
 * before, that room is reopened with its history.
 */
void
inf_chat_open_async (InfChat *chat, const char *name, GAsyncReadyCallback callback,
                     gpointer user_data)
{
  GTask *task = task_new (chat, callback, user_data);

  g_object_set_data_full (G_OBJECT (task), "name", g_strdup (name), g_free);
  inf_chat_find_async (chat->context, NULL, &inf_membership_get_grid (chat->membership)->id, name,
                       on_searched, task);
}

/**
 * inf_chat_open_finish:
 * @error: #INF_ERROR_EXISTS if a node already serves a room of that name, #INF_ERROR_INVALID for a
 *   bad name, #INF_ERROR_REFUSED if this node serves too many rooms, #INF_ERROR_FAILED
 */
gboolean
inf_chat_open_finish (InfChat *chat, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

/**
 * inf_chat_close:
 * @error: #INF_ERROR_NOT_FOUND
 *
 * Stops serving a room and disconnects all guests. If this node created the room, it is closed on
 * all nodes. Otherwise another node may take it over. The history is not deleted.
 */
gboolean
inf_chat_close (InfChat *chat, const char *name, GError **error)
{
  InfChatServer *server = find_by_name (chat, name);

  if (!server)
    return inf_error_set (
        error, INF_ERROR_NOT_FOUND,
        "this node does not serve room '%s'; run 'infinity chat --list' to find its server", name);
  InfChatDescriptor *descriptor = inf_chat_server_get_descriptor (server);
  if (!inf_peer_id_equal (&descriptor->moderator_id, own_id (chat)))
    {
      stop_serving (chat, server, INF_ERROR_UNREACHABLE, "the node has stopped serving the room");
      return TRUE;
    }
  set_closed (chat, descriptor, TRUE);
  stop_serving (chat, server, INF_ERROR_NOT_FOUND, "the room was closed");
  compare_with_all_peers (chat);
  return TRUE;
}

/**
 * inf_chat_new:
 * @dht: (transfer none): the grid's DHT; must stay alive until inf_chat_stop() returns
 *
 * Starts the chat service and reopens the rooms that this node served when it last stopped.
 *
 * Returns: (transfer full) (nullable): the service, or %NULL if its databases cannot be opened
 */
InfChat *
inf_chat_new (InfJobContext *context, InfMembership *membership, InfDht *dht, GError **error)
{
  g_autofree char *path = g_build_filename (context->state_dir, "chat.db", NULL);
  g_autofree char *mailbox_path = g_build_filename (context->state_dir, "mailbox.db", NULL);
  InfGrid *grid = inf_membership_get_grid (membership);
  g_autoptr (InfChatStore) store = inf_chat_store_open (path, grid, error);
  InfChatMailbox *mailbox = store ? inf_chat_mailbox_open (mailbox_path, error) : NULL;

  if (!mailbox)
    return NULL;
  InfChat *chat = g_new0 (InfChat, 1);
  g_atomic_ref_count_init (&chat->ref_count);
  chat->context = inf_job_context_ref (context);
  chat->membership = inf_membership_ref (membership);
  chat->store = g_steal_pointer (&store);
  chat->sync = inf_chat_sync_new (context, grid, chat->store);
  chat->author = inf_chat_author_new (context->keypair, context->state_dir);
  chat->servers = g_ptr_array_new ();
  chat->peer_rooms = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free,
                                            (GDestroyNotify)g_ptr_array_unref);
  chat->dht = dht;
  chat->pairs = inf_chat_pairs_new (context, on_mpi_guest, chat);
  chat->direct = inf_chat_direct_new (context, chat->pairs, mailbox, chat->store);
  inf_rpc_add_handler (context->links, &inf_chat_rooms_method, on_rooms, chat, NULL);
  g_signal_connect (chat->sync, "merged", G_CALLBACK (on_merged), chat);
  inf_links_add_service (context->links, INF_SERVICE_CHAT, on_guest, chat, NULL);
  g_signal_connect (context->gossip, "peer-joined", G_CALLBACK (on_peer_joined), chat);

  const GPtrArray *rooms = inf_chat_store_get_rooms (chat->store);
  for (guint i = 0; i < rooms->len; i++)
    {
      const InfChatKnownRoom *room = rooms->pdata[i];

      if (room->is_served)
        inf_chat_reopen_async (chat, room->descriptor, on_reopened, NULL);
    }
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
  g_hash_table_unref (chat->peer_rooms);
  g_object_unref (chat->sync);
  g_object_unref (chat->author);
  inf_membership_unref (chat->membership);
  inf_job_context_unref (chat->context);
  g_free (chat);
}

/**
 * inf_chat_stop:
 *
 * Closes all rooms and ends all sessions. The node's links must already be stopped.
 */
void
inf_chat_stop (InfChat *chat)
{
  g_signal_handlers_disconnect_by_data (chat->context->gossip, chat);
  /* Freeing the direct message service ends the chat sessions, which still use chat->direct
   * while they end. So the pointer is cleared only afterwards. */
  inf_chat_direct_free (chat->direct);
  chat->direct = NULL;
  chat->dht = NULL;
  while (chat->servers->len > 0)
    inf_chat_server_close (g_ptr_array_steal_index_fast (chat->servers, 0), INF_ERROR_UNREACHABLE,
                           "the room's server has left the grid");
  g_clear_pointer (&chat->pairs, inf_chat_pairs_free);
  inf_chat_sync_stop (chat->sync);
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

/* Returns NULL after inf_chat_stop(). */
InfChatStore *
inf_chat_get_store (InfChat *chat)
{
  return chat->store;
}

InfChatSync *
inf_chat_get_sync (InfChat *chat)
{
  return chat->sync;
}

InfChatAuthor *
inf_chat_get_author (InfChat *chat)
{
  return chat->author;
}

/* Returns NULL after inf_chat_stop(). */
InfChatDirect *
inf_chat_get_direct (InfChat *chat)
{
  return chat->direct;
}

/* Returns NULL after inf_chat_stop(). */
InfDht *
inf_chat_get_dht (InfChat *chat)
{
  return chat->dht;
}

/* Returns NULL after inf_chat_stop(). */
InfChatPairs *
inf_chat_get_pairs (InfChat *chat)
{
  return chat->pairs;
}
