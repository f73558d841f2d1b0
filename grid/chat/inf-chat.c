#include "grid/chat/inf-chat.h"

#include "common/inf-hint.h"
#include "discovery/identity/inf-name.h"
#include "grid/chat/inf-chat-server.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

struct _InfChat
{
  gatomicrefcount ref_count;
  InfJobContext *context;
  InfMembership *membership;
  InfDb *db;          /* NULL after inf_chat_stop() */
  GPtrArray *servers; /* of InfChatServer, one per room served here */
  InfChatAuthor *author;
  InfChatPairs *pairs;
  InfChatDirect *direct;
};

static InfChatServer *
find_by_id (InfChat *chat, const guint8 *id)
{
  for (guint i = 0; i < chat->servers->len; i++)
    if (memcmp (inf_chat_server_get_room_id (chat->servers->pdata[i]), id,
                INF_CHAT_ROOM_ID_SIZE_BYTES)
        == 0)
      return chat->servers->pdata[i];
  return NULL;
}

static InfChatServer *
find_by_name (InfChat *chat, const char *name)
{
  guint8 id[INF_CHAT_ROOM_ID_SIZE_BYTES];

  inf_chat_room_id_of_name (inf_membership_get_grid (chat->membership), name, id);
  return find_by_id (chat, id);
}

static const InfGridId *
get_grid_id (InfChat *chat)
{
  return &inf_membership_get_grid (chat->membership)->id;
}

static void
on_rooms (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfChat *chat = user_data;
  g_autoptr (GPtrArray) listings = inf_record_list_new ();

  for (guint i = 0; i < chat->servers->len; i++)
    g_ptr_array_add (listings, inf_chat_server_describe (chat->servers->pdata[i]));
  inf_rpc_return (call, &(InfChatRoomList){ listings });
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

static void
start_serving (const char *name, gint64 opened_unix_us, gpointer user_data)
{
  InfChat *chat = user_data;

  g_ptr_array_add (chat->servers,
                   inf_chat_server_new (name, opened_unix_us, chat->membership, chat->db));
}

static gboolean
open_room (InfChat *chat, const char *name, GPtrArray *listings, GError **error)
{
  const InfChatListing *listing = inf_chat_listings_find (listings, name);
  gint64 now_unix_us = g_get_real_time ();

  if (!chat->db)
    return inf_error_set (error, INF_ERROR_CANCELLED,
                          "cannot open the room: this node has left its grid");
  if (!inf_name_is_valid (name))
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "invalid room name '%s': use 1 to %d bytes, starting with a letter or digit", name,
        INF_NAME_MAX_BYTES);
  if (listing || find_by_name (chat, name))
    return inf_error_set (error, INF_ERROR_EXISTS,
                          "%s already serves room '%s'" INF_HINT "enter it with 'infinity chat %s'",
                          listing ? listing->server_name : "this node", name, name);
  if (chat->servers->len >= INF_CHAT_MAX_ROOMS)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "cannot open more than %d rooms on one node; close one first" INF_HINT
                          "run 'infinity chat close'",
                          INF_CHAT_MAX_ROOMS);
  if (!inf_chat_store_add_room (chat->db, get_grid_id (chat), name, now_unix_us, error))
    return FALSE;
  start_serving (name, now_unix_us, chat);
  return TRUE;
}

static void
on_rooms_found (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  const char *name = g_object_get_data (G_OBJECT (task), "name");
  g_autoptr (GPtrArray) listings = inf_chat_find_finish (result, NULL);
  GError *error = NULL;

  if (open_room (g_task_get_task_data (task), name, listings, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

/**
 * inf_chat_open_async:
 * @chat: must not be stopped
 *
 * Opens a room on this node, with the history that this node has saved for @name. The result is a
 * boolean #GTask, which fails with #INF_ERROR_EXISTS if an online node serves a room of that name.
 */
void
inf_chat_open_async (InfChat *chat, const char *name, GAsyncReadyCallback callback,
                     gpointer user_data)
{
  GTask *task = g_task_new (NULL, NULL, callback, user_data);

  g_task_set_task_data (task, inf_chat_ref (chat), (GDestroyNotify)inf_chat_unref);
  g_object_set_data_full (G_OBJECT (task), "name", g_strdup (name), g_free);
  inf_chat_find_async (chat->context, on_rooms_found, task);
}

/**
 * inf_chat_close:
 * @error: #INF_ERROR_NOT_FOUND
 *
 * Stops serving a room and disconnects all guests. The history is not deleted.
 */
gboolean
inf_chat_close (InfChat *chat, const char *name, GError **error)
{
  InfChatServer *server = find_by_name (chat, name);

  if (!server)
    return inf_error_set (error, INF_ERROR_NOT_FOUND,
                          "this node does not serve room '%s'" INF_HINT
                          "run 'infinity chat --list' to find its server",
                          name);
  if (!inf_chat_store_remove_room (chat->db, get_grid_id (chat), name, error))
    return FALSE;
  g_ptr_array_remove (chat->servers, server);
  inf_chat_server_close (server, INF_ERROR_NOT_FOUND, "the room was closed");
  return TRUE;
}

/**
 * inf_chat_new:
 *
 * Starts the chat service and reopens the rooms that this node served when it last stopped.
 *
 * Returns: (transfer full) (nullable): the service, or %NULL if its database cannot be opened
 */
InfChat *
inf_chat_new (InfJobContext *context, InfMembership *membership, GError **error)
{
  g_autofree char *path = g_build_filename (context->state_dir, "chat.db", NULL);
  InfDb *db = inf_db_open (path, &inf_chat_store_schema, error);
  g_autoptr (GError) reason = NULL;

  if (!db)
    return NULL;
  InfChat *chat = g_new0 (InfChat, 1);
  g_atomic_ref_count_init (&chat->ref_count);
  chat->context = inf_job_context_ref (context);
  chat->membership = inf_membership_ref (membership);
  chat->db = db;
  chat->author = inf_chat_author_new (context->keypair, context->state_dir);
  chat->servers = g_ptr_array_new ();
  chat->pairs = inf_chat_pairs_new (context, on_mpi_guest, chat);
  chat->direct = inf_chat_direct_new (context, chat->pairs);
  inf_rpc_add_handler (context->links, &inf_chat_rooms_method, on_rooms, chat, NULL);
  inf_links_add_service (context->links, INF_SERVICE_CHAT, on_guest, chat, NULL);
  if (!inf_chat_store_foreach_room (db, get_grid_id (chat), start_serving, chat, &reason))
    g_warning ("cannot reopen the chat rooms: %s", reason->message);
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
  /* Freeing the direct message service ends the chat sessions, which still use chat->direct
   * while they end. So the pointer is cleared only afterwards. */
  inf_chat_direct_free (chat->direct);
  chat->direct = NULL;
  while (chat->servers->len > 0)
    inf_chat_server_close (g_ptr_array_steal_index_fast (chat->servers, 0), INF_ERROR_UNREACHABLE,
                           "the room's server has left the grid");
  g_clear_pointer (&chat->pairs, inf_chat_pairs_free);
  g_clear_pointer (&chat->db, inf_db_close_in_background);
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
InfChatPairs *
inf_chat_get_pairs (InfChat *chat)
{
  return chat->pairs;
}
