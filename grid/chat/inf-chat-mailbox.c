#include "grid/chat/inf-chat-mailbox.h"

#include "common/inf-db.h"
#include "common/inf-error.h"

/* The number of earlier direct messages that a new session shows. */
#define HISTORY_MESSAGES 50
#define COLUMNS "message, peer, name, time, outgoing, pending"

struct _InfChatMailbox
{
  InfDb *db;
};

const InfDbSchema inf_chat_mailbox_schema = {
  .label = "direct messages",
  .application_id = 0x496e664d, /* "InfM" */
  .sql = "CREATE TABLE mail ("
         "  id INTEGER PRIMARY KEY, peer BLOB NOT NULL, outgoing INTEGER NOT NULL,"
         "  number INTEGER NOT NULL, room BLOB NOT NULL, pending INTEGER NOT NULL,"
         "  time INTEGER NOT NULL, name TEXT NOT NULL, message BLOB NOT NULL,"
         "  UNIQUE (peer, outgoing, number)) STRICT;",
};

static void
mail_clear (gpointer record)
{
  inf_record_unref (((InfChatMail *)record)->message);
}

static const InfField mail_fields[] = {
  { "message", INF_BYTES (InfChatMail, bytes) },
  { "peer", INF_FIXED_BYTES (InfChatMail, peer) },
  { "name", INF_STRING (InfChatMail, peer_name) },
  { "time", INF_INT64 (InfChatMail, time_unix_us) },
  { "outgoing", INF_BOOLEAN (InfChatMail, is_outgoing) },
  { "pending", INF_BOOLEAN (InfChatMail, is_pending) },
};
static const InfRecordType mail_type
    = { "chat mail", INF_FIELDS (InfChatMail, mail_fields), .clear = mail_clear };

static InfChatMail *
mail_new (const InfChatMail *fields, GError **error)
{
  g_autoptr (InfChatMail) mail = inf_record_copy (&mail_type, fields);

  mail->message = inf_chat_message_parse (mail->bytes, error);
  return mail->message ? g_steal_pointer (&mail) : NULL;
}

/* Returns: (transfer full) (nullable): the mailbox; @error is as for inf_db_open() */
InfChatMailbox *
inf_chat_mailbox_open (const char *path, GError **error)
{
  const InfChatMailbox mailbox = { inf_db_open (path, &inf_chat_mailbox_schema, error) };

  return mailbox.db ? g_memdup2 (&mailbox, sizeof mailbox) : NULL;
}

/* Frees @mailbox. Its file is closed in the background; see inf_db_wait_closed(). */
void
inf_chat_mailbox_close (InfChatMailbox *mailbox)
{
  inf_db_close_in_background (mailbox->db);
  g_free (mailbox);
}

static gboolean
check_space (InfChatMailbox *mailbox, const InfChatMail *mail, GError **error)
{
  g_auto (InfDbQuery) rows = inf_db_query (
      mailbox->db, error,
      "SELECT count(*), sum(length(message)) FROM mail WHERE peer = ? AND outgoing = ? AND pending",
      INF_DB_ID (mail->peer), INF_DB_INT (mail->is_outgoing));
  guint64 n, size_bytes;

  if (!inf_db_next (&rows, INF_DB_INTO (n), INF_DB_INTO (size_bytes)))
    return FALSE;
  if (n < INF_CHAT_MAILBOX_MESSAGES
      && size_bytes + g_bytes_get_size (mail->bytes) <= INF_CHAT_MAILBOX_BYTES)
    return TRUE;
  return inf_error_set (error, INF_ERROR_REFUSED,
                        "too many direct messages %s %s are waiting; retry when they are delivered",
                        mail->is_outgoing ? "to" : "from", mail->peer_name);
}

/* Deletes the oldest completed messages. The latest always remains, and it is the only one that its
 * sender can still retry. */
static gboolean
trim (InfChatMailbox *mailbox, const InfChatMail *mail, GError **error)
{
  return inf_db_execute (
      mailbox->db, error,
      "DELETE FROM mail WHERE id IN (SELECT id FROM"
      " (SELECT id, count(*) OVER newest AS n, sum(length(message)) OVER newest AS total"
      "  FROM mail WHERE peer = ? AND outgoing = ? AND NOT pending"
      "  WINDOW newest AS (ORDER BY id DESC))"
      " WHERE n > ? OR total > ?)",
      INF_DB_ID (mail->peer), INF_DB_INT (mail->is_outgoing),
      INF_DB_INT (INF_CHAT_MAILBOX_MESSAGES), INF_DB_INT (INF_CHAT_MAILBOX_BYTES));
}

/**
 * inf_chat_mailbox_add:
 * @message: a verified direct message that is not in the mailbox
 * @error: #INF_ERROR_REFUSED if too many messages are pending, or as for inf_db_fail()
 *
 * Returns: (transfer full) (nullable): the stored message, which is pending
 */
InfChatMail *
inf_chat_mailbox_add (InfChatMailbox *mailbox, const InfChatMessage *message, gboolean is_outgoing,
                      const char *peer_name, GError **error)
{
  const InfChatMail mail = {
    .bytes = message->bytes,
    .peer = is_outgoing ? message->subject : message->author_id,
    .peer_name = peer_name,
    .time_unix_us = MIN ((gint64)message->number, g_get_real_time ()),
    .is_outgoing = is_outgoing,
    .is_pending = TRUE,
  };

  if (!check_space (mailbox, &mail, error) || !trim (mailbox, &mail, error)
      || !inf_db_execute (
          mailbox->db, error, "INSERT INTO mail VALUES (NULL, ?, ?, ?, ?, 1, ?, ?, ?)",
          INF_DB_ID (mail.peer), INF_DB_INT (is_outgoing), INF_DB_UINT (message->number),
          INF_DB_ID (message->room), INF_DB_INT (mail.time_unix_us), INF_DB_TEXT (peer_name),
          INF_DB_BYTES (message->bytes)))
    return NULL;
  return mail_new (&mail, error);
}

gboolean
inf_chat_mailbox_has_received (InfChatMailbox *mailbox, const InfChatMessage *message)
{
  g_auto (InfDbQuery) rows = inf_db_query (
      mailbox->db, NULL, "SELECT 1 FROM mail WHERE peer = ? AND outgoing = 0 AND number = ?",
      INF_DB_ID (message->author_id), INF_DB_UINT (message->number));

  return inf_db_next (&rows);
}

static gboolean
change_mail (InfChatMailbox *mailbox, const char *sql, const InfChatMail *mail)
{
  g_autoptr (GError) error = NULL;

  if (!inf_db_execute (mailbox->db, &error, sql, INF_DB_ID (mail->peer),
                       INF_DB_INT (mail->is_outgoing), INF_DB_UINT (mail->message->number)))
    g_warning ("cannot save the state of a direct message: %s", error->message);
  return !error;
}

/* Records that @mail is no longer pending. Logs a warning and returns %FALSE on a database error.
 */
gboolean
inf_chat_mailbox_complete (InfChatMailbox *mailbox, const InfChatMail *mail)
{
  return change_mail (
      mailbox, "UPDATE mail SET pending = 0 WHERE peer = ? AND outgoing = ? AND number = ?", mail);
}

/* Deletes @mail. Fails like inf_chat_mailbox_complete(). */
gboolean
inf_chat_mailbox_remove (InfChatMailbox *mailbox, const InfChatMail *mail)
{
  return change_mail (mailbox, "DELETE FROM mail WHERE peer = ? AND outgoing = ? AND number = ?",
                      mail);
}

/* Returns the next valid row of a query for COLUMNS, or NULL. */
static InfChatMail *
read_mail (InfDbQuery *rows)
{
  for (;;)
    {
      g_autoptr (GBytes) bytes = NULL;
      g_autofree char *name = NULL;
      g_autoptr (GError) error = NULL;
      InfChatMail fields = { 0 };

      if (!inf_db_next (rows, INF_DB_INTO (bytes), INF_DB_INTO_ID (fields.peer), INF_DB_INTO (name),
                        INF_DB_INTO (fields.time_unix_us), INF_DB_INTO (fields.is_outgoing),
                        INF_DB_INTO (fields.is_pending)))
        return NULL;
      fields.bytes = bytes;
      fields.peer_name = name && g_utf8_validate (name, -1, NULL) ? name : "";
      InfChatMail *mail = mail_new (&fields, &error);
      if (mail)
        return mail;
      g_warning ("skipping an invalid message in mailbox.db: %s", error->message);
    }
}

/* Returns: (transfer full) (nullable): the oldest message that waits for @recipient */
InfChatMail *
inf_chat_mailbox_find_next (InfChatMailbox *mailbox, const InfPeerId *recipient)
{
  g_auto (InfDbQuery) rows = inf_db_query (
      mailbox->db, NULL,
      "SELECT " COLUMNS " FROM mail WHERE peer = ? AND outgoing = 1 AND pending ORDER BY id",
      INF_DB_ID (*recipient));

  return read_mail (&rows);
}

/* Returns: (transfer full) (element-type InfPeerId): the nodes for which messages are waiting */
GArray *
inf_chat_mailbox_list_recipients (InfChatMailbox *mailbox)
{
  g_auto (InfDbQuery) rows = inf_db_query (
      mailbox->db, NULL, "SELECT DISTINCT peer FROM mail WHERE outgoing AND pending");
  GArray *peers = g_array_new (FALSE, FALSE, sizeof (InfPeerId));
  InfPeerId peer;

  while (inf_db_next (&rows, INF_DB_INTO_ID (peer)))
    g_array_append_val (peers, peer);
  return peers;
}

/**
 * inf_chat_mailbox_list:
 *
 * Returns: (transfer full) (element-type InfChatMail): the latest messages that were written in
 *   @room and the unread messages of all rooms, oldest first
 */
GPtrArray *
inf_chat_mailbox_list (InfChatMailbox *mailbox, const InfChatDescriptor *room)
{
  g_auto (InfDbQuery) rows = inf_db_query (
      mailbox->db, NULL,
      "SELECT " COLUMNS " FROM mail WHERE (pending AND NOT outgoing)"
      " OR id IN (SELECT id FROM mail WHERE room = ? ORDER BY id DESC LIMIT ?) ORDER BY id",
      INF_DB_ID (room->id), INF_DB_INT (HISTORY_MESSAGES));
  GPtrArray *list = inf_record_list_new ();
  InfChatMail *mail;

  while ((mail = read_mail (&rows)))
    g_ptr_array_add (list, mail);
  return list;
}
