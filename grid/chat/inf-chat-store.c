#include "grid/chat/inf-chat-store.h"

#include "common/inf-db.h"

#include <string.h>

/* Of each room so much is kept, the founder's orders apart, which hold for ever. Looked at after so
 * many new entries. */
#define KEPT_US (G_GINT64_CONSTANT (365) * 24 * 3600 * G_USEC_PER_SEC)
#define KEPT_BYTES (64 * 1024 * 1024)
#define SWEEP_INTERVAL 256

struct _InfChatStore
{
  InfGrid *grid;
  GThreadPool *thread; /* one, which does Work in order: what was said before is there when read */
  InfDb *db;           /* the thread's, as is: */
  gboolean is_failing;
  GPtrArray *rooms; /* of Room: what the table of that name has, the latest last */
  guint n_added;
};

typedef struct
{
  gboolean (*func) (InfDb *db, gpointer data, GError **error);
  gpointer data;
  GDestroyNotify destroy;
} Work;

typedef struct
{
  InfChatCharter *charter;
  gboolean is_served;
} Room;

/* What is looked for */
typedef struct
{
  InfGrid *grid;
  InfChatCharter *charter;
  char *text; /* folded; NULL to load what a server needs */
  gint64 before_unix_us;
  guint limit;
  GTask *task;
} Query;

static const char tables[]
    = "CREATE TABLE rooms ("
      "  id BLOB PRIMARY KEY, charter BLOB NOT NULL, served INTEGER NOT NULL) STRICT;"
      "CREATE TABLE entries ("
      "  room BLOB NOT NULL, author BLOB NOT NULL, written INTEGER NOT NULL,"
      "  number INTEGER NOT NULL, time INTEGER NOT NULL, verb INTEGER NOT NULL,"
      "  size INTEGER NOT NULL, text TEXT NOT NULL, frame BLOB NOT NULL,"
      "  PRIMARY KEY (room, author, written)) STRICT;"
      /* servers that missed each other's entries give the same numbers: the time orders them */
      "CREATE INDEX entries_by_time ON entries (room, time, number, size, verb);";

static const InfDbSchema schema
    = { .what = "chat history", .application_id = 0x496e6643 /* "InfC" */, .sql = tables };

static Room *
room_new (InfChatCharter *charter, gboolean is_served)
{
  Room *room = g_new (Room, 1);

  *room = (Room){ inf_chat_charter_ref (charter), is_served };
  return room;
}

static void
room_free (gpointer data)
{
  Room *room = data;

  inf_chat_charter_unref (room->charter);
  g_free (room);
}

static void
query_free (gpointer data)
{
  Query *query = data;

  g_object_unref (query->task);
  inf_chat_charter_unref (query->charter);
  g_free (query->text);
  g_free (query);
}

static void
bind_room (InfDbStatement *statement, int place, const guint8 *id)
{
  sqlite3_bind_blob (statement, place, id, INF_CHAT_ROOM_ID_SIZE_BYTES, SQLITE_TRANSIENT);
}

/* In the store's thread */

static gboolean
write_room (InfDb *db, gpointer data, GError **error)
{
  const Room *room = data;
  g_autoptr (InfDbStatement) statement
      = inf_db_prepare (db, "INSERT OR REPLACE INTO rooms VALUES (?, ?, ?)", error);

  if (!statement)
    return FALSE;
  bind_room (statement, 1, room->charter->id);
  inf_db_bind_bytes (statement, 2, room->charter->bytes);
  sqlite3_bind_int (statement, 3, room->is_served);
  return inf_db_step (db, statement, NULL, error);
}

static gboolean
write_entry (InfDb *db, gpointer data, GError **error)
{
  const InfChatEntry *entry = data;
  const InfChatMessage *message = entry->message;
  g_autoptr (InfDbStatement) statement = inf_db_prepare (
      db, "INSERT OR IGNORE INTO entries VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)", error);

  if (!statement)
    return FALSE;
  bind_room (statement, 1, message->room);
  sqlite3_bind_blob (statement, 2, message->author_id.bytes, sizeof message->author_id.bytes,
                     SQLITE_TRANSIENT);
  sqlite3_bind_int64 (statement, 3, (gint64)message->number);
  sqlite3_bind_int64 (statement, 4, (gint64)entry->number);
  sqlite3_bind_int64 (statement, 5, entry->time_unix_us);
  sqlite3_bind_int (statement, 6, message->verb);
  sqlite3_bind_int64 (statement, 7, (gint64)g_bytes_get_size (entry->frame));
  sqlite3_bind_text (statement, 8, message->text, -1, SQLITE_TRANSIENT);
  inf_db_bind_bytes (statement, 9, entry->frame);
  return inf_db_step (db, statement, NULL, error);
}

/* Drops what is too old or too much in the room of that entry, the latest there. */
static gboolean
sweep (InfDb *db, gpointer data, GError **error)
{
  const InfChatEntry *latest = data;
  g_autoptr (InfDbStatement) statement = inf_db_prepare (
      db,
      "DELETE FROM entries WHERE room = ?1 AND verb = 0 AND (time < ?2 OR rowid IN"
      " (SELECT id FROM (SELECT rowid AS id, sum(size) OVER (ORDER BY time DESC, number DESC)"
      " AS total FROM entries WHERE room = ?1) WHERE total > ?3))",
      error);

  if (!statement)
    return FALSE;
  bind_room (statement, 1, latest->message->room);
  sqlite3_bind_int64 (statement, 2, latest->time_unix_us - KEPT_US);
  sqlite3_bind_int64 (statement, 3, KEPT_BYTES);
  return inf_db_step (db, statement, NULL, error);
}

/* Returns: (transfer full) (nullable): %NULL with an error when there are no more */
static InfDbStatement *
select_entries (InfDb *db, const Query *query, GError **error)
{
  InfDbStatement *statement
      = query->text
            ? inf_db_prepare (db,
                              "SELECT frame, text FROM entries WHERE room = ?1 AND time < ?2"
                              " ORDER BY time DESC, number DESC",
                              error)
            : inf_db_prepare (db,
                              "SELECT frame FROM entries WHERE room = ?1 AND (verb > 0 OR rowid IN"
                              " (SELECT rowid FROM entries WHERE room = ?1"
                              " ORDER BY time DESC, number DESC LIMIT ?2))"
                              " ORDER BY time DESC, number DESC",
                              error);

  if (!statement)
    return NULL;
  bind_room (statement, 1, query->charter->id);
  sqlite3_bind_int64 (statement, 2, query->text ? query->before_unix_us : query->limit);
  return statement;
}

static gboolean
is_wanted (const Query *query, InfDbStatement *row)
{
  if (!query->text || !*query->text)
    return TRUE;
  g_autofree char *folded
      = g_utf8_casefold ((const char *)sqlite3_column_text (row, 1), sqlite3_column_bytes (row, 1));
  return strstr (folded, query->text) != NULL;
}

/* Returns: (transfer full) (element-type InfChatEntry) (nullable): the earliest first */
static GPtrArray *
read_entries (InfDb *db, const Query *query, GError **error)
{
  g_autoptr (GHashTable) known = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free,
                                                        (GDestroyNotify)inf_certificate_unref);
  g_autoptr (GPtrArray) entries
      = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_chat_entry_unref);
  g_autoptr (InfDbStatement) row = select_entries (db, query, error);
  gboolean is_there = row != NULL;

  if (!row)
    return NULL;
  while (!query->text || entries->len < query->limit)
    {
      if (!inf_db_step (db, row, &is_there, error))
        return NULL;
      if (!is_there)
        break;
      if (!is_wanted (query, row))
        continue;
      g_autoptr (GBytes) frame = inf_db_get_bytes (row, 0);
      g_autoptr (GError) reason = NULL;
      g_autoptr (InfChatEntry) entry = inf_chat_entry_parse (frame, &reason);
      if (entry && inf_chat_entry_verify (entry, query->charter, query->grid, known, &reason))
        g_ptr_array_add (entries, g_steal_pointer (&entry));
      else
        g_warning ("the history of chats has something else in it: %s", reason->message);
    }
  for (guint i = 0; i < entries->len / 2; i++)
    {
      gpointer entry = entries->pdata[i];
      entries->pdata[i] = entries->pdata[entries->len - 1 - i];
      entries->pdata[entries->len - 1 - i] = entry;
    }
  return g_steal_pointer (&entries);
}

static gboolean
answer_query (InfDb *db, gpointer data, GError **error)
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
    g_warning ("what is said in chats is not kept now: %s", error->message);
  store->is_failing = !ok;
  work->destroy (work->data);
}

/* What the main thread does */

/* @data: (transfer full) */
static void
push (InfChatStore *store, gboolean (*func) (InfDb *, gpointer, GError **), gpointer data,
      GDestroyNotify destroy)
{
  Work *work = g_new (Work, 1);

  *work = (Work){ func, data, destroy };
  g_thread_pool_push (store->thread, work, NULL);
}

static gboolean
load_rooms (InfChatStore *store, GError **error)
{
  g_autoptr (InfDbStatement) row
      = inf_db_prepare (store->db, "SELECT charter, served FROM rooms ORDER BY rowid", error);
  gboolean is_there = TRUE;

  while (row && inf_db_step (store->db, row, &is_there, error))
    {
      if (!is_there)
        return TRUE;
      g_autoptr (GBytes) bytes = inf_db_get_bytes (row, 0);
      g_autoptr (InfChatCharter) charter
          = inf_chat_charter_from_bytes (bytes, inf_grid_get_id (store->grid), NULL);
      if (charter) /* else of a grid that this node was in before */
        g_ptr_array_add (store->rooms, room_new (charter, sqlite3_column_int (row, 1) != 0));
    }
  return FALSE;
}

/**
 * inf_chat_store_open:
 * @path: a file, made when it does not exist; its directory does
 * @grid: whose rooms are meant
 * @error: as inf_db_open()
 *
 * Returns: (transfer full) (nullable): the store
 */
InfChatStore *
inf_chat_store_open (const char *path, InfGrid *grid, GError **error)
{
  g_autoptr (InfChatStore) store = g_new0 (InfChatStore, 1);

  store->grid = inf_grid_ref (grid);
  store->rooms = g_ptr_array_new_with_free_func (room_free);
  store->thread = g_thread_pool_new (do_work, store, 1, FALSE, NULL);
  store->db = inf_db_open (path, &schema, error);
  if (!store->db || !load_rooms (store, error))
    return NULL;
  return g_steal_pointer (&store);
}

/**
 * inf_chat_store_close:
 * @store: (nullable): a store
 *
 * Waits until all that was said is written.
 */
void
inf_chat_store_close (InfChatStore *store)
{
  if (!store)
    return;
  g_thread_pool_free (store->thread, FALSE, TRUE);
  inf_db_close (store->db);
  g_ptr_array_unref (store->rooms);
  inf_grid_unref (store->grid);
  g_free (store);
}

static Room *
look_up (InfChatStore *store, const InfChatCharter *charter)
{
  for (guint i = 0; i < store->rooms->len; i++)
    {
      Room *room = store->rooms->pdata[i];
      if (memcmp (room->charter->id, charter->id, sizeof charter->id) == 0)
        return room;
    }
  return NULL;
}

/**
 * inf_chat_store_find_room:
 * @name: (nullable): a room's name; %NULL for any
 *
 * Returns: (transfer none) (nullable): of the rooms called so, the one that this node was in, or
 * served, last
 */
InfChatCharter *
inf_chat_store_find_room (InfChatStore *store, const char *name)
{
  for (guint i = store->rooms->len; i-- > 0;)
    {
      InfChatCharter *charter = ((Room *)store->rooms->pdata[i])->charter;
      if (!name || g_str_equal (charter->name, name))
        return charter;
    }
  return NULL;
}

/**
 * inf_chat_store_list_served:
 *
 * Returns: (transfer full) (element-type InfChatCharter): rooms that this node had open when it
 *   ended
 */
GPtrArray *
inf_chat_store_list_served (InfChatStore *store)
{
  GPtrArray *served = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_chat_charter_unref);

  for (guint i = 0; i < store->rooms->len; i++)
    {
      Room *room = store->rooms->pdata[i];
      if (room->is_served)
        g_ptr_array_add (served, inf_chat_charter_ref (room->charter));
    }
  return served;
}

/**
 * inf_chat_store_put_room:
 * @charter: a room that this node is in
 * @is_served: whether it serves it, and will again after a restart
 */
void
inf_chat_store_put_room (InfChatStore *store, InfChatCharter *charter, gboolean is_served)
{
  Room *former = look_up (store, charter);

  g_ptr_array_add (store->rooms, room_new (charter, is_served));
  if (former)
    g_ptr_array_remove (store->rooms, former);
  push (store, write_room, room_new (charter, is_served), room_free);
}

/**
 * inf_chat_store_add:
 * @entry: a verified entry of a room; one that is there already is left as it is
 */
void
inf_chat_store_add (InfChatStore *store, InfChatEntry *entry)
{
  GDestroyNotify destroy = (GDestroyNotify)inf_chat_entry_unref;

  push (store, write_entry, inf_chat_entry_ref (entry), destroy);
  if (++store->n_added % SWEEP_INTERVAL == 0)
    push (store, sweep, inf_chat_entry_ref (entry), destroy);
}

static void
queue_query (InfChatStore *store, InfChatCharter *charter, const char *text, gint64 before_unix_us,
             guint limit, GTask *task)
{
  Query *query = g_new (Query, 1);

  *query = (Query){ .grid = store->grid,
                    .charter = inf_chat_charter_ref (charter),
                    .text = text ? g_utf8_casefold (text, -1) : NULL,
                    .before_unix_us = before_unix_us,
                    .limit = limit,
                    .task = task };
  push (store, answer_query, query, query_free);
}

/**
 * inf_chat_store_load_async:
 * @charter: a room
 * @n_latest: how many entries are read besides the founder's orders
 * @callback: when it is read; see inf_chat_store_read_finish()
 * @user_data: for @callback
 *
 * Reads what inf_chat_room_new() wants.
 */
void
inf_chat_store_load_async (InfChatStore *store, InfChatCharter *charter, guint n_latest,
                           GAsyncReadyCallback callback, gpointer user_data)
{
  queue_query (store, charter, NULL, 0, n_latest, g_task_new (NULL, NULL, callback, user_data));
}

/**
 * inf_chat_store_search_async:
 * @charter: a room
 * @text: what is looked for, in whatever case; "" for everything
 * @before_unix_us: only what was said before
 * @limit: the latest so many, up to %INF_CHAT_STORE_MAX_FOUND
 * @callback: when it is read; see inf_chat_store_read_finish()
 * @user_data: for @callback
 */
void
inf_chat_store_search_async (InfChatStore *store, InfChatCharter *charter, const char *text,
                             gint64 before_unix_us, guint limit, GAsyncReadyCallback callback,
                             gpointer user_data)
{
  queue_query (store, charter, text, before_unix_us, MIN (limit, INF_CHAT_STORE_MAX_FOUND),
               g_task_new (NULL, NULL, callback, user_data));
}

/**
 * inf_chat_store_read_finish:
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (element-type InfChatEntry) (nullable): verified entries, the earliest
 *   first
 */
GPtrArray *
inf_chat_store_read_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}
