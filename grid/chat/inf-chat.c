#include "grid/chat/inf-chat.h"

#include "grid/chat/inf-chat-guest-pairs.h"
#include "grid/chat/inf-chat-server.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define COMPARE_TIMEOUT_MS 15000
#define COMPARE_RETRY_MS 2000
#define MAX_COMPARISONS 10

/* Passes a mute or removal to a server that may have missed it. */
typedef struct
{
  GBytes *entry;
} Moderation;

static const InfField moderation_fields[] = { { "entry", INF_BYTES (Moderation, entry) } };
static const InfRecordType moderation_type
    = { "chat moderation", INF_FIELDS (Moderation, moderation_fields),
        .max_size_bytes = INF_CHAT_MAX_FRAME_BYTES };
static const InfRpcMethod moderate_method
    = { "chat.moderate", &moderation_type, .timeout_ms = COMPARE_TIMEOUT_MS };

struct _InfChat
{
  gatomicrefcount ref_count;
  InfJobContext *context;
  InfMembership *membership;
  InfChatStore *store; /* the chat database; NULL after inf_chat_stop() */
  GPtrArray *servers;  /* of InfChatServer, one per room served here */
  InfChatGuestPairs *pairs;
  InfChatDirect *direct;
  InfDht *table; /* the grid's DHT; not owned; NULL after inf_chat_stop() */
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

static void
send_moderation (InfChat *chat, const InfChatRoom *room, const InfPeerId *to)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (chat->context->gossip, to);
  g_autoptr (InfEndpoint) server
      = info ? inf_endpoint_new (to, (const char *const *)info->addresses) : NULL;
  g_autoptr (GList) moderation = inf_chat_moderation_list (inf_chat_room_get_moderation (room));

  for (GList *link = moderation; server && link; link = link->next)
    inf_rpc_call_async (chat->context->links, server, &moderate_method,
                        &(Moderation){ ((InfChatEntry *)link->data)->frame }, NULL, NULL, NULL);
}

typedef struct
{
  InfChat *chat;
  InfChatDescriptor *descriptor;
  InfPeerId server;
} Handover;

static void
on_moderation_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Handover *handover = user_data;
  g_autoptr (InfChat) chat = handover->chat;
  g_autoptr (InfChatDescriptor) descriptor = handover->descriptor;
  g_autoptr (GPtrArray) history = inf_chat_store_read_finish (result, NULL);
  g_autoptr (InfChatRoom) known = inf_chat_room_new (descriptor, chat->membership, history);

  if (chat->store)
    send_moderation (chat, known, &handover->server);
}

/**
 * inf_chat_send_moderation:
 * @chat: must not be stopped
 *
 * Sends the stored moderation entries of a room to @server, which may have been offline when the
 * moderator muted or removed a member.
 */
void
inf_chat_send_moderation (InfChat *chat, InfChatDescriptor *descriptor, const InfPeerId *server)
{
  const Handover handover = { inf_chat_ref (chat), inf_record_ref (descriptor), *server };

  inf_chat_store_load_async (chat->store, descriptor, 0, on_moderation_read,
                             g_memdup2 (&handover, sizeof handover));
}

/* Two nodes can end up serving the same room: after a network partition, when a former server
 * returns, or when two guests take over at once. Servers therefore exchange their room lists
 * when a peer joins and when a room is opened, and the less preferred server closes its copy. */

static GPtrArray *
describe_rooms (InfChat *chat)
{
  GPtrArray *listings = inf_record_list_new ();

  /* Rooms that are opened at the same time can exceed the limit. */
  for (guint i = 0; i < MIN (chat->servers->len, INF_CHAT_MAX_ROOMS); i++)
    {
      InfChatListing *listing = inf_chat_server_describe (chat->servers->pdata[i]);
      listing->server = inf_endpoint_new (inf_keypair_get_peer_id (chat->context->keypair), NULL);
      g_ptr_array_add (listings, listing);
    }
  return listings;
}

/* Returns whether this node must stop serving a room that a peer also serves. A muted or removed
 * node may serve the room only while no other node does. */
static gboolean
must_yield (const InfChatRoom *room, const InfChatListing *own, const InfChatListing *their)
{
  const InfChatModeration *moderation = inf_chat_room_get_moderation (room);
  gboolean is_eligible = inf_chat_moderation_is_in_good_standing (
      moderation, inf_endpoint_get_peer_id (own->server));
  gboolean is_peer_eligible = inf_chat_moderation_is_in_good_standing (
      moderation, inf_endpoint_get_peer_id (their->server));

  return is_eligible == is_peer_eligible ? inf_chat_listing_is_better (their, own)
                                         : is_peer_eligible;
}

static gboolean
is_same_room (gconstpointer a, gconstpointer b)
{
  return g_bytes_equal (((const InfChatListing *)a)->descriptor->bytes,
                        ((const InfChatListing *)b)->descriptor->bytes);
}

static void
compare (InfChat *chat, const InfPeerId *peer, GPtrArray *theirs)
{
  const InfGridId *grid = &inf_membership_get_grid (chat->membership)->id;

  if (theirs->len == 0 || !inf_chat_listings_verify (theirs, grid, NULL))
    return;
  g_autoptr (GPtrArray) own = describe_rooms (chat);
  for (guint i = 0; i < own->len; i++)
    {
      const InfChatListing *listing = own->pdata[i];
      InfChatServer *server = find_by_id (chat, listing->descriptor->id);
      guint index;

      if (!g_ptr_array_find_with_equal_func (theirs, listing, is_same_room, &index))
        continue;
      InfChatListing *their = theirs->pdata[index];
      their->server = inf_endpoint_new (peer, NULL);
      send_moderation (chat, inf_chat_server_get_room (server), peer);
      if (!must_yield (inf_chat_server_get_room (server), listing, their))
        continue;
      g_message ("chat room '%s' has moved to another node", listing->descriptor->name);
      inf_chat_store_put_room (chat->store, listing->descriptor, FALSE);
      g_ptr_array_remove_fast (chat->servers, server);
      inf_chat_server_close (server, INF_ERROR_UNREACHABLE, "the room has moved to another node");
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

  if (!info || chat->servers->len == 0)
    {
      comparison_free (comparison);
      return;
    }
  g_autoptr (GPtrArray) listings = describe_rooms (chat);
  g_autoptr (InfEndpoint) peer = inf_endpoint_new (&info->id, (const char *const *)info->addresses);
  inf_rpc_call_with_timeout_async (chat->context->links, peer, &inf_chat_rooms_method,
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

/* Muting or removing a member can change which node should serve the room. */
static void
on_moderate (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfChat *chat = user_data;
  g_autoptr (InfChatEntry) mod_entry = inf_chat_entry_parse (((Moderation *)request)->entry, NULL);
  InfChatServer *server = mod_entry ? find_by_id (chat, mod_entry->message->room) : NULL;

  if (server && inf_chat_server_import_moderation (server, mod_entry))
    compare_with_all_peers (chat);
  inf_rpc_return (call, NULL);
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
  if (error)
    {
      g_task_return_error (task, error);
      return;
    }
  if (!find_by_id (chat, descriptor->id))
    g_ptr_array_add (chat->servers,
                     inf_chat_server_new (descriptor, chat->membership, chat->store, history));
  inf_chat_store_put_room (chat->store, descriptor, TRUE);
  inf_chat_announce (chat->table, descriptor->name);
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

static void
open_descriptor (GTask *task, InfChatDescriptor *descriptor)
{
  InfChat *chat = g_task_get_task_data (task);

  if (chat->servers->len >= INF_CHAT_MAX_ROOMS && !find_by_id (chat, descriptor->id))
    {
      g_task_return_new_error (
          task, INF_ERROR, INF_ERROR_REFUSED,
          "cannot open more than %d rooms on one node; close one with 'infinity chat close'",
          INF_CHAT_MAX_ROOMS);
      g_object_unref (task);
      return;
    }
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

static void
on_searched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GTask *task = user_data;
  InfChat *chat = g_task_get_task_data (task);
  const char *name = g_object_get_data (G_OBJECT (task), "name");
  g_autoptr (GPtrArray) listings = inf_chat_find_finish (result, NULL);
  InfChatListing *listing = inf_chat_listings_choose (listings, name);
  GError *error = NULL;

  if (!chat->store)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_CANCELLED,
                         "cannot open the room: this node has left its grid");
  else if (listing)
    g_set_error (&error, INF_ERROR, INF_ERROR_EXISTS,
                 "%s already serves room '%s'; enter it with 'infinity chat %s'",
                 listing->server_name, name, name);
  InfChatDescriptor *former = error ? NULL : inf_chat_store_find_room (chat->store, name);
  g_autoptr (InfChatDescriptor) descriptor = former ? inf_record_ref (former) : NULL;
  if (!error && !descriptor)
    descriptor = inf_chat_descriptor_new (chat->context->keypair,
                                          &inf_membership_get_grid (chat->membership)->id, name,
                                          g_get_real_time (), &error);
  if (descriptor)
    {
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
 * Opens a room on this node. If the node has been in a room called @name before, that room is
 * reopened with its history.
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
 * Closes a room that this node serves and disconnects all guests. The history is not deleted.
 */
gboolean
inf_chat_close (InfChat *chat, const char *name, GError **error)
{
  InfChatServer *server = find_by_name (chat, name);

  if (!server)
    return inf_error_set (
        error, INF_ERROR_NOT_FOUND,
        "this node does not serve room '%s'; run 'infinity chat --list' to find its server", name);
  inf_chat_store_put_room (chat->store, inf_chat_server_get_descriptor (server), FALSE);
  g_ptr_array_remove_fast (chat->servers, server);
  inf_chat_server_close (server, INF_ERROR_NOT_FOUND, "the room was closed");
  return TRUE;
}

static void
on_reopened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error))
    g_warning ("cannot reopen a chat room: %s", error->message);
}

/**
 * inf_chat_new:
 * @table: (transfer none): the grid's DHT; must stay alive until inf_chat_stop() returns
 *
 * Starts the chat service and reopens the rooms that this node served when it last stopped.
 *
 * Returns: (transfer full) (nullable): the service, or %NULL if chat.db cannot be opened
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
  inf_rpc_add_handler (context->links, &inf_chat_rooms_method, on_rooms, chat, NULL);
  inf_rpc_add_handler (context->links, &moderate_method, on_moderate, chat, NULL);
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
  chat->table = NULL;
  while (chat->servers->len > 0)
    inf_chat_server_close (g_ptr_array_steal_index_fast (chat->servers, 0), INF_ERROR_UNREACHABLE,
                           "the room's server has left the grid");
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

/* Returns NULL after inf_chat_stop(). */
InfChatStore *
inf_chat_get_store (InfChat *chat)
{
  return chat->store;
}

/* Returns NULL after inf_chat_stop(). */
InfChatDirect *
inf_chat_get_direct (InfChat *chat)
{
  return chat->direct;
}

/* Returns NULL after inf_chat_stop(). */
InfDht *
inf_chat_get_table (InfChat *chat)
{
  return chat->table;
}
