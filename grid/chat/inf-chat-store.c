#include "grid/chat/inf-chat-store.h"

#include <string.h>

struct _InfChatStore
{
  InfGrid *grid;
  GThreadPool *thread; /* one thread, which runs Work items in order */
  InfDb *db;           /* only the worker thread uses @db and @is_failing */
  gboolean is_failing;
  GPtrArray *rooms; /* of InfChatKnownRoom: a copy of the rooms table, most recent last */
};

typedef struct
{
  InfChatStoreFunc func;
  gpointer data;
  GDestroyNotify destroy;
  GTask *task; /* receives the outcome; NULL if only failures are logged */
} Work;

typedef struct
{
  InfGrid *grid;
  InfChatDescriptor *descriptor;
  char *text; /* case-folded search text; NULL to load the history */
  gint64 before_unix_us;
  guint limit;
  GTask *task;
} Query;

static const char tables[]
    = "CREATE TABLE rooms ("
      "  id BLOB PRIMARY KEY, descriptor BLOB NOT NULL, served INTEGER NOT NULL,"
      "  closure BLOB, changed INTEGER NOT NULL) STRICT;"
      "CREATE TABLE entries ("
      "  sequence INTEGER PRIMARY KEY AUTOINCREMENT,"
      "  room BLOB NOT NULL, author BLOB NOT NULL, written INTEGER NOT NULL,"
      "  time INTEGER NOT NULL, verb INTEGER NOT NULL, subject BLOB NOT NULL,"
      "  delivered INTEGER NOT NULL, size INTEGER NOT NULL, text TEXT NOT NULL,"
      "  frame BLOB NOT NULL, UNIQUE (room, author, written)) STRICT;"
      "CREATE INDEX entries_by_time ON entries (room, time, written, verb);"
      "CREATE INDEX entries_by_sequence ON entries (room, sequence);"
      "CREATE INDEX moderation ON entries (room, subject, written) WHERE verb > 0;"
      "CREATE INDEX undelivered ON entries (room, sequence) WHERE NOT delivered;";

const InfDbSchema inf_chat_store_schema
    = { .label = "chat history", .application_id = 0x496e6643 /* "InfC" */, .sql = tables };

/* Takes ownership of @moderation, which may be NULL. */
static InfChatKnownRoom *
room_copy (const InfChatKnownRoom *room, InfChatModeration *moderation)
{
  InfChatKnownRoom *copy = g_memdup2 (room, sizeof *room);

  inf_record_ref (copy->descriptor);
  if (copy->closure)
    g_bytes_ref (copy->closure);
  copy->moderation = moderation;
  return copy;
}

static void
room_free (gpointer data)
{
  InfChatKnownRoom *room = data;

  inf_record_unref (room->descriptor);
  g_bytes_unref (room->closure);
  g_clear_pointer (&room->moderation, inf_chat_moderation_free);
  g_free (room);
}

static void
query_free (gpointer data)
{
  Query *query = data;

  g_object_unref (query->task);
  inf_record_unref (query->descriptor);
  g_free (query->text);
  g_free (query);
}

static gboolean
write_room (InfDb *db, gpointer data, GError **error)
{
  const InfChatKnownRoom *room = data;

  /* The mutes and removals of a former descriptor are no longer valid. */
  return inf_db_execute (
             db, error, "DELETE FROM entries WHERE room = ? AND verb > 0 AND author != ?",
             INF_DB_ID (room->descriptor->id), INF_DB_ID (room->descriptor->moderator_id))
         && inf_db_execute (db, error, "INSERT OR REPLACE INTO rooms VALUES (?, ?, ?, ?, ?)",
                            INF_DB_ID (room->descriptor->id),
                            INF_DB_BYTES (room->descriptor->bytes), INF_DB_INT (room->is_served),
                            INF_DB_BYTES (room->closure), INF_DB_INT (room->changed_unix_us));
}

static gboolean
write_entry (InfDb *db, gpointer entry, GError **error)
{
  return inf_chat_history_add (db, entry, FALSE, error);
}

static gboolean
write_delivered_entry (InfDb *db, gpointer entry, GError **error)
{
  return inf_chat_history_add (db, entry, TRUE, error);
}

static InfDbQuery
select_entries (InfDb *db, const Query *query, GError **error)
{
  if (query->text)
    return inf_db_query (db, error,
                         "SELECT frame, text FROM entries WHERE room = ?1 AND time < ?2"
                         " ORDER BY time DESC, written DESC",
                         INF_DB_ID (query->descriptor->id), INF_DB_INT (query->before_unix_us));
  return inf_db_query (db, error,
                       "SELECT frame, NULL FROM entries WHERE room = ?1 AND (verb > 0 OR rowid IN"
                       " (SELECT rowid FROM entries WHERE room = ?1"
                       " ORDER BY time DESC, written DESC LIMIT ?2))"
                       " ORDER BY time DESC, written DESC",
                       INF_DB_ID (query->descriptor->id), INF_DB_INT (query->limit));
}

static gboolean
is_wanted (const Query *query, const char *text)
{
  if (!query->text || !*query->text)
    return TRUE;
  g_autofree char *folded = g_utf8_casefold (text, -1);
  return strstr (folded, query->text) != NULL;
}

/* Returns the matching entries, oldest first (transfer full), or NULL on error. */
static GPtrArray *
read_entries (InfDb *db, const Query *query, GError **error)
{
  g_autoptr (GHashTable) known
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, inf_record_unref);
  g_autoptr (GPtrArray) entries
      = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_chat_entry_unref);
  g_auto (InfDbQuery) rows = select_entries (db, query, error);

  while (!query->text || entries->len < query->limit)
    {
      g_autoptr (GBytes) frame = NULL;
      g_autofree char *text = NULL;

      if (!inf_db_next (&rows, INF_DB_INTO (frame), INF_DB_INTO (text)))
        break;
      if (!is_wanted (query, text))
        continue;
      g_autoptr (GError) reason = NULL;
      g_autoptr (InfChatEntry) entry = inf_chat_entry_parse (frame, &reason);
      if (entry && inf_chat_entry_verify (entry, query->descriptor, query->grid, known, &reason))
        g_ptr_array_add (entries, g_steal_pointer (&entry));
      else
        g_warning ("skipping an invalid entry in chat.db: %s", reason->message);
    }
  for (guint i = 0; i < entries->len / 2; i++)
    {
      gpointer entry = entries->pdata[i];
      entries->pdata[i] = entries->pdata[entries->len - 1 - i];
      entries->pdata[entries->len - 1 - i] = entry;
    }
  return rows.has_failed ? NULL : g_steal_pointer (&entries);
}

static gboolean
run_query (InfDb *db, gpointer data, GError **error)
{
  Query *query = data;
  GError *reason = NULL;
  GPtrArray *entries = read_entries (db, query, &reason);

  if (entries)
    g_task_return_pointer (query->task, entries, (GDestroyNotify)g_ptr_array_unref);
  else
    g_task_return_error (query->task, reason);
  return TRUE;
}

static void
do_work (gpointer data, gpointer user_data)
{
  g_autofree Work *work = data;
  InfChatStore *store = user_data;
  g_autoptr (GError) error = NULL;
  gboolean ok = work->func (store->db, work->data, &error);

  if (!ok && !store->is_failing)
    g_warning ("cannot save the chat history: %s", error->message);
  store->is_failing = !ok;
  if (!work->task)
    work->destroy (work->data);
  else if (ok)
    g_task_return_boolean (work->task, TRUE);
  else
    g_task_return_error (work->task, g_steal_pointer (&error));
  g_clear_object (&work->task);
}

/* Queues @func for the worker thread. Takes ownership of @data. */
static void
push (InfChatStore *store, InfChatStoreFunc func, gpointer data, GDestroyNotify destroy)
{
  Work *work = g_new (Work, 1);

  *work = (Work){ func, data, destroy };
  g_thread_pool_push (store->thread, work, NULL);
}

static gboolean
load_rooms (InfChatStore *store, GError **error)
{
  g_auto (InfDbQuery) rows = inf_db_query (
      store->db, error, "SELECT descriptor, served, closure, changed FROM rooms ORDER BY rowid");
  InfChatKnownRoom room = { 0 };
  GBytes *bytes;

  while (inf_db_next (&rows, INF_DB_INTO (bytes), INF_DB_INTO (room.is_served),
                      INF_DB_INTO (room.closure), INF_DB_INTO (room.changed_unix_us)))
    {
      g_autoptr (InfChatDescriptor) descriptor
          = inf_chat_descriptor_from_bytes (bytes, &store->grid->id, NULL);
      room.descriptor = descriptor;
      if (descriptor) /* skip rooms of a grid that this node has left */
        g_ptr_array_add (store->rooms, room_copy (&room, inf_chat_moderation_new ()));
      g_bytes_unref (bytes);
      g_clear_pointer (&room.closure, g_bytes_unref);
    }
  return !rows.has_failed;
}

static gboolean
load_moderation (InfChatStore *store, GError **error)
{
  for (guint i = 0; i < store->rooms->len; i++)
    {
      const InfChatKnownRoom *room = store->rooms->pdata[i];
      g_autoptr (GPtrArray) entries
          = read_entries (store->db, &(Query){ store->grid, room->descriptor, .limit = 0 }, error);

      if (!entries)
        return FALSE;
      for (guint k = 0; k < entries->len; k++)
        inf_chat_moderation_apply (room->moderation, entries->pdata[k]);
    }
  return TRUE;
}

/**
 * inf_chat_store_open:
 * @path: the database file, created if missing; its directory must exist
 * @grid: rooms of other grids are ignored
 * @error: as for inf_db_open()
 *
 * Returns: (transfer full) (nullable): the store
 */
InfChatStore *
inf_chat_store_open (const char *path, InfGrid *grid, GError **error)
{
  g_autoptr (InfChatStore) store = g_new0 (InfChatStore, 1);

  store->grid = inf_record_ref (grid);
  store->rooms = g_ptr_array_new_with_free_func (room_free);
  store->thread = g_thread_pool_new (do_work, store, 1, FALSE, NULL);
  store->db = inf_db_open (path, &inf_chat_store_schema, error);
  if (!store->db || !load_rooms (store, error) || !load_moderation (store, error))
    return NULL;
  return g_steal_pointer (&store);
}

/**
 * inf_chat_store_close:
 *
 * Waits for pending writes and frees @store, which may be %NULL. Its file is closed in the
 * background; see inf_db_wait_closed().
 */
void
inf_chat_store_close (InfChatStore *store)
{
  if (!store)
    return;
  g_thread_pool_free (store->thread, FALSE, TRUE);
  inf_db_close_in_background (store->db);
  g_ptr_array_unref (store->rooms);
  inf_record_unref (store->grid);
  g_free (store);
}

/* Returns: (transfer none) (nullable): the room, which is valid until it is put again */
const InfChatKnownRoom *
inf_chat_store_get_room (InfChatStore *store, const guint8 *id)
{
  for (guint i = 0; i < store->rooms->len; i++)
    {
      const InfChatKnownRoom *room = store->rooms->pdata[i];
      if (memcmp (room->descriptor->id, id, sizeof room->descriptor->id) == 0)
        return room;
    }
  return NULL;
}

/**
 * inf_chat_store_find_room:
 * @name: (nullable): a room name, or %NULL for any
 *
 * Returns: (transfer none) (nullable): the matching room that this node entered or served last
 */
InfChatDescriptor *
inf_chat_store_find_room (InfChatStore *store, const char *name)
{
  for (guint i = store->rooms->len; i-- > 0;)
    {
      InfChatDescriptor *descriptor = ((InfChatKnownRoom *)store->rooms->pdata[i])->descriptor;
      if (!name || g_str_equal (descriptor->name, name))
        return descriptor;
    }
  return NULL;
}

/* Returns: (transfer none) (element-type InfChatKnownRoom): the most recently used last */
const GPtrArray *
inf_chat_store_get_rooms (InfChatStore *store)
{
  return store->rooms;
}

/* Returns the stored state of a room, or that of a new one. It does not hold a reference. */
InfChatKnownRoom
inf_chat_store_copy_room (InfChatStore *store, InfChatDescriptor *descriptor)
{
  const InfChatKnownRoom *room = inf_chat_store_get_room (store, descriptor->id);

  return room ? *room : (InfChatKnownRoom){ descriptor };
}

/* Returns whether the room is stored with exactly this descriptor. */
gboolean
inf_chat_store_is_current (InfChatStore *store, const InfChatDescriptor *descriptor)
{
  const InfChatKnownRoom *room = inf_chat_store_get_room (store, descriptor->id);

  return room && inf_chat_descriptor_compare (descriptor, room->descriptor) == 0;
}

/**
 * inf_chat_store_accepts:
 * @sender: (nullable): the peer that uses @descriptor, or %NULL if the user wants to enter the room
 *
 * Anyone can backdate a descriptor, so its age counts only if the founder or the room's moderator
 * has signed it. Otherwise the moderator must have given up the room, by closing it or by moving to
 * the other one. A room with mutes or removals keeps its descriptor in any case.
 *
 * Returns: whether this node may use @descriptor for its room of that name
 */
gboolean
inf_chat_store_accepts (InfChatStore *store, const InfChatDescriptor *descriptor,
                        const InfPeerId *sender)
{
  const InfChatKnownRoom *room = inf_chat_store_get_room (store, descriptor->id);
  int order = room ? inf_chat_descriptor_compare (descriptor, room->descriptor) : 0;
  InfPeerId founder;

  if (order == 0 || inf_chat_moderation_has_restrictions (room->moderation))
    return order == 0;
  inf_peer_id_of_key (&store->grid->founder, &founder);
  const InfPeerId *moderator = &room->descriptor->moderator_id;
  if (inf_peer_id_equal (&descriptor->moderator_id, moderator))
    return order < 0;
  if (sender ? inf_peer_id_equal (sender, moderator) : room->closure != NULL)
    return TRUE;
  /* Other peers may present a room that the founder has given up. */
  return order < 0 && inf_peer_id_equal (&descriptor->moderator_id, &founder)
         && (!sender || inf_peer_id_equal (sender, &founder));
}

/* Returns whether @peer is removed from a room. A peer can invent @room_id, so for an unknown room
 * this returns whether it is removed from any. */
gboolean
inf_chat_store_is_removed (InfChatStore *store, const guint8 *room_id, const InfPeerId *peer)
{
  const InfChatKnownRoom *named = inf_chat_store_get_room (store, room_id);

  for (guint i = 0; i < store->rooms->len; i++)
    {
      const InfChatKnownRoom *room = store->rooms->pdata[i];

      if ((!named || room == named) && inf_chat_moderation_is_removed (room->moderation, peer))
        return TRUE;
    }
  return FALSE;
}

/* Stores the state of a room, and makes it the most recently used. */
void
inf_chat_store_put_room (InfChatStore *store, const InfChatKnownRoom *room)
{
  InfChatKnownRoom *former
      = (InfChatKnownRoom *)inf_chat_store_get_room (store, room->descriptor->id);
  InfChatModeration *moderation = former
                                          && inf_peer_id_equal (&former->descriptor->moderator_id,
                                                                &room->descriptor->moderator_id)
                                      ? g_steal_pointer (&former->moderation)
                                      : inf_chat_moderation_new ();

  push (store, write_room, room_copy (room, NULL), room_free);
  g_ptr_array_add (store->rooms, room_copy (room, moderation));
  if (former)
    g_ptr_array_remove (store->rooms, former);
}

/* Returns whether @message is a mute or removal by the moderator of a replaced descriptor. */
static gboolean
is_obsolete (const InfChatKnownRoom *room, const InfChatMessage *message)
{
  return room && message->verb != INF_CHAT_MESSAGE
         && !inf_peer_id_equal (&message->author_id, &room->descriptor->moderator_id);
}

/* Updates the room's #InfChatKnownRoom for an @entry that inf_chat_history_merge() has stored. */
void
inf_chat_store_track_moderation (InfChatStore *store, InfChatEntry *entry)
{
  const InfChatKnownRoom *room = inf_chat_store_get_room (store, entry->message->room);

  if (room && !is_obsolete (room, entry->message))
    inf_chat_moderation_apply (room->moderation, entry);
}

/* See inf_chat_history_add(). */
void
inf_chat_store_add (InfChatStore *store, InfChatEntry *entry, gboolean is_delivered)
{
  if (is_obsolete (inf_chat_store_get_room (store, entry->message->room), entry->message))
    return;
  inf_chat_store_track_moderation (store, entry);
  push (store, is_delivered ? write_delivered_entry : write_entry, inf_chat_entry_ref (entry),
        (GDestroyNotify)inf_chat_entry_unref);
}

/* Calls @func in the store's thread and then @callback in this one, both with @data. */
void
inf_chat_store_run_async (InfChatStore *store, InfChatStoreFunc func, GAsyncReadyCallback callback,
                          gpointer data)
{
  const Work work = { func, data, .task = g_task_new (NULL, NULL, callback, data) };

  g_thread_pool_push (store->thread, g_memdup2 (&work, sizeof work), NULL);
}

gboolean
inf_chat_store_run_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

static void
queue_query (InfChatStore *store, InfChatDescriptor *descriptor, const char *text,
             gint64 before_unix_us, guint limit, GTask *task)
{
  Query *query = g_new (Query, 1);

  *query = (Query){ .grid = store->grid,
                    .descriptor = inf_record_ref (descriptor),
                    .text = text ? g_utf8_casefold (text, -1) : NULL,
                    .before_unix_us = before_unix_us,
                    .limit = limit,
                    .task = task };
  push (store, run_query, query, query_free);
}

/**
 * inf_chat_store_load_async:
 *
 * Loads the history for inf_chat_room_new(): all moderation entries and the @n_latest most recent
 * entries. Finish with inf_chat_store_read_finish().
 */
void
inf_chat_store_load_async (InfChatStore *store, InfChatDescriptor *descriptor, guint n_latest,
                           GAsyncReadyCallback callback, gpointer user_data)
{
  queue_query (store, descriptor, NULL, 0, n_latest, g_task_new (NULL, NULL, callback, user_data));
}

/**
 * inf_chat_store_search_async:
 * @text: a case-insensitive substring; "" matches everything
 * @limit: capped at %INF_CHAT_STORE_MAX_FOUND
 *
 * Finds the most recent matching entries before @before_unix_us. Finish with
 * inf_chat_store_read_finish().
 */
void
inf_chat_store_search_async (InfChatStore *store, InfChatDescriptor *descriptor, const char *text,
                             gint64 before_unix_us, guint limit, GAsyncReadyCallback callback,
                             gpointer user_data)
{
  queue_query (store, descriptor, text, before_unix_us, MIN (limit, INF_CHAT_STORE_MAX_FOUND),
               g_task_new (NULL, NULL, callback, user_data));
}

/**
 * inf_chat_store_read_finish:
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (element-type InfChatEntry) (nullable): verified entries, oldest first
 */
GPtrArray *
inf_chat_store_read_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}
