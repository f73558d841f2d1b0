#include "grid/chat/inf-chat-history.h"

#include "grid/chat/inf-chat-frame.h"

/* The limits on a room's history, which are enforced every SWEEP_INTERVAL new entries. The quota
 * per author stops one member from displacing the messages of the others. Mutes and removals have
 * a quota of their own and do not expire. */
#define RETENTION_US (365 * G_TIME_SPAN_DAY)
#define ROOM_BYTES (64 * 1024 * 1024)
#define AUTHOR_BYTES (16 * 1024 * 1024)
#define SWEEP_INTERVAL 256
#define MAX_CONFIRMED 500
/* A merged entry that is further in the future gets the current time. */
#define MAX_LEAD_US (3 * G_TIME_SPAN_HOUR)

static const InfField change_fields[] = {
  { "sequence", INF_UINT64 (InfChatChange, sequence) },
  { "author", INF_FIXED_BYTES (InfChatChange, author) },
  { "number", INF_UINT64 (InfChatChange, number) },
  { "entry", INF_BYTES (InfChatChange, frame), .max = INF_CHAT_MAX_FRAME_BYTES,
    .flags = INF_FIELD_NULLABLE },
};
const InfRecordType inf_chat_change_type
    = { "chat history change", INF_FIELDS (InfChatChange, change_fields) };

/* An entry's time is not signed, so the author's own clock must also say that a message is old. */
static gboolean
sweep (InfDb *db, GError **error)
{
  return inf_db_execute (
             db, error,
             "DELETE FROM entries WHERE sequence IN (SELECT sequence FROM"
             " (SELECT sequence, verb, max(time, written) AS touched,"
             "  max(time) OVER (PARTITION BY room) AS latest,"
             "  sum(size) OVER (PARTITION BY room, author, verb > 0 ORDER BY written DESC)"
             "  AS total FROM entries)"
             " WHERE total > ?1 OR (verb = 0 AND touched < min(latest, ?2) - ?3))",
             INF_DB_INT (AUTHOR_BYTES), INF_DB_INT (g_get_real_time ()), INF_DB_INT (RETENTION_US))
         && inf_db_execute (
             db, error,
             "DELETE FROM entries WHERE sequence IN (SELECT sequence FROM"
             " (SELECT sequence, sum(size) OVER (PARTITION BY room ORDER BY time DESC)"
             "  AS total FROM entries WHERE verb = 0) WHERE total > ?1)",
             INF_DB_INT (ROOM_BYTES));
}

static gboolean
find_message (InfDb *db, const guint8 *room, const InfPeerId *author, guint64 number,
              gboolean *ret_is_delivered)
{
  g_auto (InfDbQuery) rows = inf_db_query (
      db, NULL, "SELECT delivered FROM entries WHERE room = ? AND author = ? AND written = ?",
      INF_DB_DATA (room, INF_CHAT_ROOM_ID_SIZE_BYTES), INF_DB_ID (*author), INF_DB_UINT (number));

  return inf_db_next (&rows, INF_DB_INTO (*ret_is_delivered));
}

static gboolean
has_message (InfDb *db, const guint8 *room, const InfPeerId *author, guint64 number)
{
  gboolean is_delivered;

  return find_message (db, room, author, number, &is_delivered);
}

static gboolean
mark_delivered (InfDb *db, const guint8 *room, const InfPeerId *author, guint64 number,
                GError **error)
{
  return inf_db_execute (db, error,
                         "UPDATE entries SET delivered = 1"
                         " WHERE room = ? AND author = ? AND written = ? AND NOT delivered",
                         INF_DB_DATA (room, INF_CHAT_ROOM_ID_SIZE_BYTES), INF_DB_ID (*author),
                         INF_DB_UINT (number));
}

static gboolean
insert (InfDb *db, const InfChatEntry *entry, gboolean is_delivered, GError **error)
{
  const InfChatMessage *message = entry->message;
  guint64 sequence = 0;
  g_auto (InfDbQuery) rows = inf_db_query (
      db, error,
      "INSERT INTO entries VALUES (NULL, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) RETURNING sequence",
      INF_DB_ID (message->room), INF_DB_ID (message->author_id), INF_DB_UINT (message->number),
      INF_DB_INT (entry->time_unix_us), INF_DB_INT (message->verb), INF_DB_ID (message->subject),
      INF_DB_INT (is_delivered), INF_DB_UINT (g_bytes_get_size (entry->frame)),
      INF_DB_TEXT (message->text), INF_DB_BYTES (entry->frame));

  while (inf_db_next (&rows, INF_DB_INTO (sequence)))
    ;
  return !rows.has_failed && (sequence % SWEEP_INTERVAL != 0 || sweep (db, error));
}

/* Stores a verified @entry unless it is a duplicate. @is_delivered is whether a node other than its
 * author has it. */
gboolean
inf_chat_history_add (InfDb *db, const InfChatEntry *entry, gboolean is_delivered, GError **error)
{
  const InfChatMessage *message = entry->message;

  if (!has_message (db, message->room, &message->author_id, message->number))
    return insert (db, entry, is_delivered, error);
  return !is_delivered
         || mark_delivered (db, message->room, &message->author_id, message->number, error);
}

/* Returns whether the latest of the verbs @verb and @undo for @peer is @verb. */
static gboolean
is_in_force (InfDb *db, const InfChatDescriptor *room, const InfPeerId *peer, InfChatVerb verb,
             InfChatVerb undo)
{
  g_auto (InfDbQuery) rows = inf_db_query (
      db, NULL,
      "SELECT verb FROM entries WHERE room = ? AND subject = ? AND verb > 0"
      " AND verb IN (?, ?) ORDER BY written DESC LIMIT 1",
      INF_DB_ID (room->id), INF_DB_ID (*peer), INF_DB_INT (verb), INF_DB_INT (undo));
  guint latest;

  return inf_db_next (&rows, INF_DB_INTO (latest)) && latest == verb;
}

gboolean
inf_chat_history_is_removed (InfDb *db, const InfChatDescriptor *room, const InfPeerId *peer)
{
  return is_in_force (db, room, peer, INF_CHAT_REMOVED, INF_CHAT_READMITTED);
}

static gboolean
may_write (InfDb *db, const InfChatDescriptor *room, const InfPeerId *peer)
{
  return !is_in_force (db, room, peer, INF_CHAT_MUTED, INF_CHAT_UNMUTED)
         && !inf_chat_history_is_removed (db, room, peer);
}

/**
 * inf_chat_history_list_changes:
 * @reader: the node that asks; a removed member gets only mutes and removals
 * @changes: (element-type InfChatChange): receives one batch, without frames
 *
 * Lists the entries whose sequence number is above @after.
 */
gboolean
inf_chat_history_list_changes (InfDb *db, const InfChatDescriptor *room, const InfPeerId *reader,
                               guint64 after, GPtrArray *changes, GError **error)
{
  gboolean is_removed = inf_chat_history_is_removed (db, room, reader);
  g_auto (InfDbQuery) rows
      = inf_db_query (db, error,
                      "SELECT sequence, author, written, size FROM entries"
                      " WHERE room = ? AND sequence > ? AND verb >= ? ORDER BY sequence",
                      INF_DB_ID (room->id), INF_DB_UINT (after), INF_DB_INT (is_removed));
  InfChatChange change = { 0 };
  guint64 total_bytes = 0, size_bytes;

  while (changes->len < INF_CHAT_BATCH_ENTRIES && total_bytes < INF_CHAT_BATCH_BYTES
         && inf_db_next (&rows, INF_DB_INTO (change.sequence), INF_DB_INTO_ID (change.author),
                         INF_DB_INTO (change.number), INF_DB_INTO (size_bytes)))
    {
      inf_record_list_add (changes, &inf_chat_change_type, &change);
      total_bytes += size_bytes;
    }
  return !rows.has_failed;
}

/* Removes the elements of another node's @changes whose message is stored already, and marks those
 * messages as delivered. @ret_has_confirmed is whether that is new for any of them. */
gboolean
inf_chat_history_drop_known (InfDb *db, const InfChatDescriptor *room, GPtrArray *changes,
                             gboolean *ret_has_confirmed, GError **error)
{
  *ret_has_confirmed = FALSE;
  for (guint i = changes->len; i-- > 0;)
    {
      const InfChatChange *change = changes->pdata[i];
      gboolean is_delivered;

      if (!find_message (db, room->id, &change->author, change->number, &is_delivered))
        continue;
      if (!is_delivered && !mark_delivered (db, room->id, &change->author, change->number, error))
        return FALSE;
      *ret_has_confirmed |= !is_delivered;
      g_ptr_array_remove_index (changes, i);
    }
  return TRUE;
}

/* Sets the frames of @changes that are stored and that @reader may see, up to the size of a batch.
 */
gboolean
inf_chat_history_read_frames (InfDb *db, const InfChatDescriptor *room, const InfPeerId *reader,
                              GPtrArray *changes, GError **error)
{
  gboolean is_removed = inf_chat_history_is_removed (db, room, reader);
  gsize total_bytes = 0;

  for (guint i = 0; i < changes->len; i++)
    {
      InfChatChange *change = changes->pdata[i];
      g_auto (InfDbQuery) rows
          = inf_db_query (db, error,
                          "SELECT frame FROM entries"
                          " WHERE room = ? AND author = ? AND written = ? AND verb >= ?",
                          INF_DB_ID (room->id), INF_DB_ID (change->author),
                          INF_DB_UINT (change->number), INF_DB_INT (is_removed));

      g_clear_pointer (&change->frame, g_bytes_unref);
      if (total_bytes < INF_CHAT_BATCH_BYTES && inf_db_next (&rows, INF_DB_INTO (change->frame)))
        total_bytes += g_bytes_get_size (change->frame);
      if (rows.has_failed)
        return FALSE;
    }
  return TRUE;
}

/* Parses an entry and limits its time, which any sender can change. A time in the future would keep
 * the entry at the end of the history, and become the time of the server's next entries. */
static InfChatEntry *
parse_foreign (GBytes *frame)
{
  g_autoptr (InfChatEntry) entry = frame ? inf_chat_entry_parse (frame, NULL) : NULL;
  gint64 now_unix_us = g_get_real_time ();

  if (entry && entry->time_unix_us > now_unix_us + MAX_LEAD_US)
    return inf_chat_entry_new (1, now_unix_us, inf_record_ref (entry->message), entry->author);
  return entry && inf_chat_entry_check_time (entry, now_unix_us, NULL) ? g_steal_pointer (&entry)
                                                                       : NULL;
}

/**
 * inf_chat_history_merge:
 * @sender: the node that sent @changes
 * @changes: (element-type InfChatChange): untrusted entries
 * @merged: (element-type InfChatEntry): receives the entries that were valid and new; on error it
 *   must be ignored
 * @ret_n_rejected: (out): the number of missing and invalid entries
 *
 * Stores the entries that another node has. Messages of a muted or removed member are accepted only
 * from a node that may write, because the member could backdate new ones.
 */
gboolean
inf_chat_history_merge (InfDb *db, const InfChatDescriptor *room, const InfGrid *grid,
                        const InfPeerId *sender, GPtrArray *changes, GPtrArray *merged,
                        guint *ret_n_rejected, GError **error)
{
  gboolean ok = inf_db_begin (db, error);

  *ret_n_rejected = 0;
  for (guint i = 0; ok && i < changes->len; i++)
    {
      g_autoptr (InfChatEntry) entry = parse_foreign (((InfChatChange *)changes->pdata[i])->frame);

      if (entry && has_message (db, room->id, &entry->message->author_id, entry->message->number))
        continue;
      /* Bypass the certificate cache, so that the certificate is checked for this entry's time.
       * Otherwise this node could store an entry that its guests reject. */
      if (!entry
          || !(may_write (db, room, sender) || may_write (db, room, &entry->message->author_id))
          || !inf_chat_entry_verify (entry, room, grid, NULL, NULL))
        {
          (*ret_n_rejected)++;
          continue;
        }
      ok = insert (db, entry, TRUE, error);
      g_ptr_array_add (merged, g_steal_pointer (&entry));
    }
  return inf_db_end (db, ok, error);
}

/**
 * inf_chat_history_confirm:
 * @own: this node's id
 * @sequence: another node has all entries up to this sequence number; 0 to only read
 * @delivered: (element-type guint64): receives the numbers of this node's latest messages that
 *   another node has
 */
gboolean
inf_chat_history_confirm (InfDb *db, const InfChatDescriptor *room, const InfPeerId *own,
                          guint64 sequence, GArray *delivered, GError **error)
{
  if (!inf_db_execute (db, error,
                       "UPDATE entries SET delivered = 1"
                       " WHERE room = ? AND NOT delivered AND sequence <= ?",
                       INF_DB_ID (room->id), INF_DB_UINT (sequence)))
    return FALSE;
  g_auto (InfDbQuery) rows
      = inf_db_query (db, error,
                      "SELECT written FROM entries WHERE room = ? AND author = ? AND delivered"
                      " ORDER BY written DESC LIMIT ?",
                      INF_DB_ID (room->id), INF_DB_ID (*own), INF_DB_INT (MAX_CONFIRMED));
  guint64 number;
  while (inf_db_next (&rows, INF_DB_INTO (number)))
    g_array_prepend_val (delivered, number);
  return !rows.has_failed;
}
