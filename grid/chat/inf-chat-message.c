#include "grid/chat/inf-chat-message.h"

#include "common/inf-error.h"
#include "common/inf-sha256.h"
#include "discovery/identity/inf-signed.h"
#include "grid/chat/inf-chat-author.h"

#include <string.h>

/* The limit on the size of an encoded message, excluding its text. Without this limit, an author
 * could pad a message until its history entry is too large for a frame. */
#define MAX_OVERHEAD_BYTES 512

static const char *const verb_names[] = { "message", "direct-message", NULL };

static gboolean
check_message (gpointer record, GError **error)
{
  InfChatMessage *message = record;

  inf_peer_id_of_key (&message->author, &message->author_id);
  if (message->verb == INF_CHAT_MESSAGE
      && !inf_peer_id_equal (&message->subject, &(InfPeerId){ 0 }))
    return inf_field_reject (error, "a message to the room has no subject");
  return TRUE;
}

static void
message_clear (gpointer record)
{
  g_bytes_unref (((InfChatMessage *)record)->bytes);
}

static const InfField message_fields[] = {
  { "room", INF_FIXED_BYTES (InfChatMessage, room) },
  { "verb", INF_ENUM (InfChatMessage, verb, verb_names) },
  { "author", INF_FIXED_BYTES (InfChatMessage, author) },
  { "subject", INF_FIXED_BYTES (InfChatMessage, subject) },
  { "number", INF_UINT64 (InfChatMessage, number), .max = G_MAXINT64 },
  { "display-name", INF_STRING (InfChatMessage, display_name),
    .max = INF_CHAT_MAX_DISPLAY_NAME_BYTES },
  { "text", INF_STRING (InfChatMessage, text), .max = INF_CHAT_MAX_TEXT_BYTES },
};
static const InfRecordType message_type
    = { "chat message", INF_FIELDS (InfChatMessage, message_fields),
        .max_size_bytes = INF_CHAT_MAX_FRAME_BYTES, .check = check_message,
        .clear = message_clear };

/* Authors sign the room id, so that a server cannot show their messages in a room of another name.
 */
void
inf_chat_room_id_of_name (const InfGrid *grid, const char *name,
                          guint8 ret_id[INF_CHAT_ROOM_ID_SIZE_BYTES])
{
  g_autoptr (GString) key = g_string_new_len ((const char *)&grid->id, sizeof grid->id);

  g_string_append (key, name);
  inf_sha256_of_data (key->str, key->len, ret_id);
}

/**
 * inf_chat_message_new:
 * @room: the room id
 * @subject: (nullable): the recipient; %NULL only for %INF_CHAT_MESSAGE
 * @number: must be higher than that of the author's previous message
 * @display_name: (nullable): the author's display name
 * @text: valid UTF-8
 * @error: #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the signed message
 */
InfChatMessage *
inf_chat_message_new (const InfKeypair *author, const guint8 *room, InfChatVerb verb,
                      const InfPeerId *subject, guint64 number, const char *display_name,
                      const char *text, GError **error)
{
  InfChatMessage draft = { .verb = verb,
                           .author = *inf_keypair_get_public_key (author),
                           .number = number,
                           .display_name = display_name,
                           .text = text };

  if (strlen (text) > INF_CHAT_MAX_TEXT_BYTES)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "the message is too long: %zu bytes (limit: %d)", strlen (text),
                   INF_CHAT_MAX_TEXT_BYTES);
      return NULL;
    }
  memcpy (draft.room, room, sizeof draft.room);
  if (subject)
    draft.subject = *subject;
  g_autoptr (GBytes) bytes = inf_signed_encode (&message_type, &draft, author);
  return inf_chat_message_parse (bytes, error);
}

/**
 * inf_chat_message_parse:
 * @bytes: untrusted input
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 *
 * Parses a message without checking its signature; see inf_chat_message_verify().
 *
 * Returns: (transfer full) (nullable): the message
 */
InfChatMessage *
inf_chat_message_parse (GBytes *bytes, GError **error)
{
  g_autoptr (InfChatMessage) message = inf_signed_decode (&message_type, bytes, error);

  if (!message)
    return NULL;
  if (g_bytes_get_size (bytes) > strlen (message->text) + MAX_OVERHEAD_BYTES)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                           "chat message has too much padding");
      return NULL;
    }
  message->bytes = g_bytes_ref (bytes);
  return g_steal_pointer (&message);
}

/**
 * inf_chat_message_verify:
 * @error: #INF_ERROR_CORRUPT
 *
 * Returns: whether the author's signature is valid
 */
gboolean
inf_chat_message_verify (const InfChatMessage *message, GError **error)
{
  if (inf_signed_is_from (&message_type, message->bytes, &message->author))
    return TRUE;
  return inf_error_set (error, INF_ERROR_CORRUPT, "invalid signature on a chat message");
}

/* Takes ownership of the pointers in @fields. */
static InfChatEntry *
entry_new (const InfChatEntry *fields)
{
  return g_memdup2 (fields, sizeof *fields);
}

/**
 * inf_chat_entry_new:
 * @message: (transfer full)
 * @author: (transfer none): the author's certificate
 *
 * Returns: (transfer full): the entry
 */
InfChatEntry *
inf_chat_entry_new (guint64 number, gint64 time_unix_us, InfChatMessage *message,
                    InfCertificate *author)
{
  const InfChatFrame frame = { INF_CHAT_ENTRY, .number = number, .time_unix_us = time_unix_us,
                               .message = message->bytes, .certificate = author->bytes };

  return entry_new (&(InfChatEntry){ number, time_unix_us, message, inf_record_ref (author),
                                     inf_chat_frame_encode (&frame) });
}

/**
 * inf_chat_entry_parse:
 * @frame: untrusted input
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 *
 * Parses an entry and checks that its certificate names the message's author. Signatures are not
 * checked; see inf_chat_entry_verify().
 *
 * Returns: (transfer full) (nullable): the entry
 */
InfChatEntry *
inf_chat_entry_parse (GBytes *frame, GError **error)
{
  g_autoptr (InfChatFrame) body
      = inf_message_decode (&inf_chat_frame_types[INF_CHAT_ENTRY], frame, error);
  g_autoptr (InfChatMessage) message = body ? inf_chat_message_parse (body->message, error) : NULL;
  g_autoptr (InfCertificate) author
      = message ? inf_certificate_from_bytes (body->certificate, error) : NULL;

  if (!author)
    return NULL;
  if (!inf_peer_id_equal (&author->peer_id, &message->author_id))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "the chat entry has the wrong certificate");
      return NULL;
    }
  return entry_new (&(InfChatEntry){ body->number, body->time_unix_us, g_steal_pointer (&message),
                                     g_steal_pointer (&author), g_bytes_ref (frame) });
}

/* Verifies the certificate of the entry's author. Most messages come from a few authors, so
 * @known caches the certificates that are already verified. */
static gboolean
check_author (const InfChatEntry *entry, const InfGrid *grid, GHashTable *known, GError **error)
{
  const InfPeerId *id = &entry->message->author_id;
  InfCertificate *before = known ? g_hash_table_lookup (known, id) : NULL;

  if (before && g_bytes_equal (before->bytes, entry->author->bytes))
    return TRUE;
  /* Ignore revocation, because the author may have left the grid since. */
  if (!inf_certificate_verify (entry->author, grid, error))
    return FALSE;
  if (known)
    g_hash_table_replace (known, inf_peer_id_copy (id), inf_record_ref (entry->author));
  return TRUE;
}

/**
 * inf_chat_entry_verify:
 * @entry: untrusted input
 * @known: (nullable) (element-type InfPeerId InfCertificate): a cache of verified certificates,
 *   updated by this call
 * @error: #INF_ERROR_INVALID, #INF_ERROR_CORRUPT, #INF_ERROR_DENIED
 *
 * Verifies that a member of @grid signed the message for this room. The entry's number and time
 * come from the server and cannot be verified.
 */
gboolean
inf_chat_entry_verify (const InfChatEntry *entry, const guint8 *room, const InfGrid *grid,
                       GHashTable *known, GError **error)
{
  const InfChatMessage *message = entry->message;

  if (memcmp (message->room, room, sizeof message->room) != 0
      || message->verb == INF_CHAT_DIRECT_MESSAGE)
    return inf_error_set (error, INF_ERROR_INVALID, "the message does not belong to this room");
  return check_author (entry, grid, known, error) && inf_chat_message_verify (message, error);
}

void
inf_chat_entry_free (InfChatEntry *entry)
{
  if (!entry)
    return;
  inf_record_unref (entry->message);
  inf_record_unref (entry->author);
  g_bytes_unref (entry->frame);
  g_free (entry);
}
