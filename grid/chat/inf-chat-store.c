#include "grid/chat/inf-chat-store.h"

#include "discovery/identity/inf-signed.h"

/* The limit on a room's history. The oldest messages are deleted first. */
#define ROOM_BYTES (64 * 1024 * 1024)

/* `written` is the author's own number. `total` is the size of this frame and all earlier ones. */
static const char tables[]
    = "CREATE TABLE served ("
      "  grid BLOB, name TEXT, opened INTEGER NOT NULL, PRIMARY KEY (grid, name)) STRICT;"
      "CREATE TABLE messages ("
      "  room BLOB, number INTEGER, total INTEGER NOT NULL,"
      "  author BLOB NOT NULL, written INTEGER NOT NULL, frame BLOB NOT NULL,"
      "  PRIMARY KEY (room, number), UNIQUE (room, author, written)) STRICT;";

/* A room in version 1 of the database. */
typedef struct
{
  InfGridId grid;
  InfPublicKey creator;
  const char *name;
  gint64 created_unix_us;
} RoomV1;

static const InfField room_v1_fields[] = {
  { "grid", INF_FIXED_BYTES (RoomV1, grid) },
  { "moderator", INF_FIXED_BYTES (RoomV1, creator) },
  { "name", INF_STRING (RoomV1, name) },
  { "created", INF_INT64 (RoomV1, created_unix_us) },
};
static const InfRecordType room_v1_type = { "chat room", INF_FIELDS (RoomV1, room_v1_fields) };

static gboolean
copy_v1_rooms (InfDb *db, GError **error)
{
  g_auto (InfDbQuery) rows = inf_db_query (db, error, "SELECT descriptor FROM rooms WHERE served");
  gboolean ok = TRUE;
  GBytes *bytes;

  while (ok && inf_db_next (&rows, INF_DB_INTO (bytes)))
    {
      RoomV1 *room = inf_signed_decode (&room_v1_type, bytes, NULL);

      ok = !room
           || inf_chat_store_add_room (db, &room->grid, room->name, room->created_unix_us, error);
      inf_record_unref (room);
      g_bytes_unref (bytes);
    }
  return ok && !rows.has_failed;
}

/* The entries may come from several servers, so they get new numbers. */
static gboolean
copy_v1_messages (InfDb *db, GError **error)
{
  g_auto (InfDbQuery) rows = inf_db_query (
      db, error, "SELECT frame FROM entries WHERE verb = 0 ORDER BY room, time, written");
  GBytes *bytes;

  while (inf_db_next (&rows, INF_DB_INTO (bytes)))
    {
      g_autoptr (InfChatEntry) entry = inf_chat_entry_parse (bytes, NULL);

      g_bytes_unref (bytes);
      if (!entry)
        continue;
      g_autoptr (GBytes) frame
          = inf_chat_store_append (db, entry->message, entry->author, entry->time_unix_us, error);
      if (!frame)
        return FALSE;
    }
  return !rows.has_failed;
}

static gboolean
convert_v1 (InfDb *db, GError **error)
{
  return copy_v1_rooms (db, error) && copy_v1_messages (db, error)
         && inf_db_run (db, "DROP TABLE rooms; DROP TABLE entries", error);
}

static const InfDbMigration migrations[] = { { tables, convert_v1 }, { 0 } };

const InfDbSchema inf_chat_store_schema = {
  .label = "chat history",
  .application_id = 0x496e6643, /* "InfC" */
  .sql = tables,
  .migrations = migrations,
};

gboolean
inf_chat_store_add_room (InfDb *db, const InfGridId *grid, const char *name, gint64 opened_unix_us,
                         GError **error)
{
  return inf_db_execute (db, error, "INSERT OR REPLACE INTO served VALUES (?, ?, ?)",
                         INF_DB_ID (*grid), INF_DB_TEXT (name), INF_DB_INT (opened_unix_us));
}

/* The room's history remains. */
gboolean
inf_chat_store_remove_room (InfDb *db, const InfGridId *grid, const char *name, GError **error)
{
  return inf_db_execute (db, error, "DELETE FROM served WHERE grid = ? AND name = ?",
                         INF_DB_ID (*grid), INF_DB_TEXT (name));
}

gboolean
inf_chat_store_foreach_room (InfDb *db, const InfGridId *grid, InfChatStoreRoomFunc func,
                             gpointer user_data, GError **error)
{
  g_auto (InfDbQuery) rows = inf_db_query (
      db, error, "SELECT name, opened FROM served WHERE grid = ?", INF_DB_ID (*grid));
  gint64 opened_unix_us;
  char *name;

  while (inf_db_next (&rows, INF_DB_INTO (name), INF_DB_INTO (opened_unix_us)))
    {
      func (name, opened_unix_us, user_data);
      g_free (name);
    }
  return !rows.has_failed;
}

static gboolean
read_last (InfDb *db, const guint8 *room, guint64 *ret_number, gint64 *ret_total_bytes,
           GError **error)
{
  g_auto (InfDbQuery) rows = inf_db_query (
      db, error, "SELECT number, total FROM messages WHERE room = ? ORDER BY number DESC LIMIT 1",
      INF_DB_DATA (room, INF_CHAT_ROOM_ID_SIZE_BYTES));

  *ret_number = 0;
  *ret_total_bytes = 0;
  inf_db_next (&rows, INF_DB_INTO (*ret_number), INF_DB_INTO (*ret_total_bytes));
  return !rows.has_failed;
}

/**
 * inf_chat_store_append:
 *
 * Saves @message under the next number of its room.
 *
 * Returns: (transfer full) (nullable): the frame of the new #InfChatEntry
 */
GBytes *
inf_chat_store_append (InfDb *db, InfChatMessage *message, InfCertificate *author,
                       gint64 time_unix_us, GError **error)
{
  guint64 last;
  gint64 total_bytes;

  if (!read_last (db, message->room, &last, &total_bytes, error))
    return NULL;
  g_autoptr (InfChatEntry) entry
      = inf_chat_entry_new (last + 1, time_unix_us, inf_record_ref (message), author);
  total_bytes += (gint64)g_bytes_get_size (entry->frame);
  if (!inf_db_execute (db, error,
                       "DELETE FROM messages WHERE room = ?1 AND number < (SELECT number"
                       " FROM messages WHERE room = ?1 AND total > ?2 ORDER BY number LIMIT 1)",
                       INF_DB_ID (message->room), INF_DB_INT (total_bytes - ROOM_BYTES))
      || !inf_db_execute (db, error, "INSERT INTO messages VALUES (?, ?, ?, ?, ?, ?)",
                          INF_DB_ID (message->room), INF_DB_UINT (entry->number),
                          INF_DB_INT (total_bytes), INF_DB_ID (message->author_id),
                          INF_DB_UINT (message->number), INF_DB_BYTES (entry->frame)))
    return NULL;
  return g_bytes_ref (entry->frame);
}

/* Returns: (transfer full) (nullable): the frame of @message, if it is already saved */
GBytes *
inf_chat_store_find (InfDb *db, const InfChatMessage *message)
{
  g_auto (InfDbQuery) rows = inf_db_query (
      db, NULL, "SELECT frame FROM messages WHERE room = ? AND author = ? AND written = ?",
      INF_DB_ID (message->room), INF_DB_ID (message->author_id), INF_DB_UINT (message->number));
  GBytes *frame = NULL;

  inf_db_next (&rows, INF_DB_INTO (frame));
  return frame;
}

/**
 * inf_chat_store_read:
 * @ret_last: (out): the number of the room's last entry, or 0
 *
 * Returns: (transfer full) (nullable) (element-type GBytes): the frames of the latest entries that
 *   follow number @after and fit the limits, newest first
 */
GPtrArray *
inf_chat_store_read (InfDb *db, const guint8 *room, guint64 after, guint max_entries,
                     gsize max_bytes, guint64 *ret_last, GError **error)
{
  g_autoptr (GPtrArray) frames = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref);
  gint64 total_bytes;
  GBytes *frame;

  if (!read_last (db, room, ret_last, &total_bytes, error))
    return NULL;
  g_auto (InfDbQuery) rows = inf_db_query (
      db, error, "SELECT frame FROM messages WHERE room = ? AND number > ? ORDER BY number DESC",
      INF_DB_DATA (room, INF_CHAT_ROOM_ID_SIZE_BYTES), INF_DB_UINT (after));
  while (frames->len < max_entries && inf_db_next (&rows, INF_DB_INTO (frame)))
    {
      if (g_bytes_get_size (frame) > max_bytes)
        {
          g_bytes_unref (frame);
          break;
        }
      max_bytes -= g_bytes_get_size (frame);
      g_ptr_array_add (frames, frame);
    }
  return rows.has_failed ? NULL : g_steal_pointer (&frames);
}
