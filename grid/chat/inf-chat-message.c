#include "grid/chat/inf-chat-message.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/identity/inf-signed.h"
#include "grid/chat/inf-chat-frame.h"

#include <string.h>

#define CONTEXT "infinity chat message"

/* The fields of a chat message: room id, message type (verb), author's key, id of the recipient
 * or moderated member (empty for none), message number, and text. */
#define TYPE G_VARIANT_TYPE ("(ayyayayts)")
/* The limit on the size of an encoded message, excluding its text. Without this limit, an author
 * could pad a message until its history entry is too large for a frame. */
#define MAX_OVERHEAD_BYTES 512

const char *
inf_chat_verb_to_text (InfChatVerb verb)
{
  static const char *const texts[]
      = { "message", "direct-message", "muted", "unmuted", "removed", "readmitted" };

  return texts[verb];
}

static gboolean
has_subject (InfChatVerb verb)
{
  return verb != INF_CHAT_MESSAGE;
}

static gboolean
check_text (const char *text, GError **error)
{
  if (strlen (text) <= INF_CHAT_MAX_TEXT_BYTES)
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
               "the message is too long: %" G_GSIZE_FORMAT " bytes (limit: %d)", strlen (text),
               INF_CHAT_MAX_TEXT_BYTES);
  return FALSE;
}

/**
 * inf_chat_message_new:
 * @room: the room id
 * @subject: (nullable): the recipient or the moderated member; %NULL only for %INF_CHAT_MESSAGE
 * @number: must be higher than that of the author's previous message
 * @text: valid UTF-8
 * @error: #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the signed message
 */
InfChatMessage *
inf_chat_message_new (const InfKeypair *author, const guint8 *room, InfChatVerb verb,
                      const InfPeerId *subject, guint64 number, const char *text, GError **error)
{
  if (!check_text (text, error))
    return NULL;
  GVariant *content = g_variant_new (
      "(@ayy@ay@ayts)", inf_wire_variant_from_data (room, INF_CHAT_ROOM_ID_SIZE_BYTES),
      (guint8)verb, inf_public_key_to_variant (inf_keypair_get_public_key (author)),
      subject ? inf_peer_id_to_variant (subject) : inf_wire_variant_from_data (NULL, 0), number,
      text);
  g_autoptr (GBytes) bytes = inf_signed_new (INF_CHAT_KIND_MESSAGE, CONTEXT, author, content);
  return inf_chat_message_parse (bytes, error);
}

static gboolean
read_ids (InfChatMessage *message, GVariant *content)
{
  g_autoptr (GVariant) room = g_variant_get_child_value (content, 0);
  g_autoptr (GVariant) author = g_variant_get_child_value (content, 2);
  g_autoptr (GVariant) subject = g_variant_get_child_value (content, 3);
  gsize room_size;
  const void *room_data = g_variant_get_fixed_array (room, &room_size, 1);

  if (room_size != sizeof message->room || !inf_public_key_from_variant (author, &message->author))
    return FALSE;
  memcpy (message->room, room_data, room_size);
  inf_peer_id_of_key (&message->author, &message->author_id);
  return has_subject (message->verb) ? inf_peer_id_from_variant (subject, &message->subject)
                                     : g_variant_n_children (subject) == 0;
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
  g_autoptr (GVariant) content
      = inf_signed_parse (bytes, INF_CHAT_KIND_MESSAGE, TYPE, INF_CHAT_MAX_FRAME_BYTES, error);
  if (!content)
    return NULL;

  g_autoptr (InfChatMessage) message = g_new0 (InfChatMessage, 1);
  guint8 verb;
  g_variant_get_child (content, 1, "y", &verb);
  g_variant_get_child (content, 4, "t", &message->number);
  message->verb = verb;
  if (verb >= INF_CHAT_N_VERBS || message->number > G_MAXINT64 || !read_ids (message, content))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "malformed chat message");
      return NULL;
    }
  message->bytes = g_bytes_ref (bytes);
  g_variant_get_child (content, 5, "s", &message->text);
  if (g_bytes_get_size (bytes) > strlen (message->text) + MAX_OVERHEAD_BYTES)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                           "chat message has too much padding");
      return NULL;
    }
  return check_text (message->text, error) ? g_steal_pointer (&message) : NULL;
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
  if (inf_signed_verify (message->bytes, INF_CHAT_KIND_MESSAGE, CONTEXT, &message->author))
    return TRUE;
  g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT, "invalid signature on a chat message");
  return FALSE;
}

void
inf_chat_message_free (InfChatMessage *message)
{
  if (!message)
    return;
  g_clear_pointer (&message->bytes, g_bytes_unref);
  g_free (message->text);
  g_free (message);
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
  InfChatEntry *entry = g_new0 (InfChatEntry, 1);

  g_atomic_ref_count_init (&entry->ref_count);
  entry->number = number;
  entry->time_unix_us = time_unix_us;
  entry->message = message;
  entry->author = inf_record_ref (author);
  entry->frame = inf_chat_frame_encode (
      INF_CHAT_ENTRY,
      g_variant_new ("(tx@ay@ay)", number, time_unix_us,
                     inf_wire_variant_from_bytes (message->bytes),
                     inf_wire_variant_from_bytes (inf_certificate_get_bytes (author))));
  return entry;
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
  InfChatFrame kind;
  g_autoptr (GVariant) body = inf_chat_frame_decode (frame, &kind, error);
  if (!body)
    return NULL;
  if (kind != INF_CHAT_ENTRY)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "the chat frame is not a history entry");
      return NULL;
    }
  g_autoptr (GVariant) message_field = g_variant_get_child_value (body, 2);
  g_autoptr (GVariant) author_field = g_variant_get_child_value (body, 3);
  g_autoptr (GBytes) message_bytes = inf_wire_bytes_from_variant (message_field);
  g_autoptr (GBytes) author_bytes = inf_wire_bytes_from_variant (author_field);
  g_autoptr (InfChatMessage) message = inf_chat_message_parse (message_bytes, error);
  g_autoptr (InfCertificate) author
      = message ? inf_certificate_from_bytes (author_bytes, error) : NULL;
  if (!author)
    return NULL;
  guint64 number;
  g_variant_get_child (body, 0, "t", &number);
  if (!inf_peer_id_equal (inf_certificate_get_peer_id (author), &message->author_id) || number == 0
      || number > G_MAXINT64)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "chat entry has an invalid number or the wrong certificate");
      return NULL;
    }
  InfChatEntry *entry = g_new0 (InfChatEntry, 1);
  g_atomic_ref_count_init (&entry->ref_count);
  entry->number = number;
  g_variant_get_child (body, 1, "x", &entry->time_unix_us);
  entry->message = g_steal_pointer (&message);
  entry->author = g_steal_pointer (&author);
  entry->frame = g_bytes_ref (frame);
  return entry;
}

/* Verifies the certificate of the entry's author. Most messages come from a few authors, so
 * @known caches the certificates that are already verified. */
static gboolean
check_author (const InfChatEntry *entry, const InfGrid *grid, GHashTable *known, GError **error)
{
  const InfPeerId *id = &entry->message->author_id;
  InfCertificate *before = known ? g_hash_table_lookup (known, id) : NULL;

  if (before
      && g_bytes_equal (inf_certificate_get_bytes (before),
                        inf_certificate_get_bytes (entry->author)))
    return TRUE;
  /* Verify as of the message's time, because the author may have left the grid since. */
  if (!inf_certificate_verify (entry->author, grid, entry->time_unix_us, error))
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
 * @error: #INF_ERROR_INVALID, #INF_ERROR_CORRUPT, #INF_ERROR_DENIED, #INF_ERROR_EXPIRED
 *
 * Verifies that a member of @grid signed the message for this room. The entry's number and time
 * come from the server and cannot be verified.
 */
gboolean
inf_chat_entry_verify (const InfChatEntry *entry, const InfChatDescriptor *descriptor,
                       const InfGrid *grid, GHashTable *known, GError **error)
{
  const InfChatMessage *message = entry->message;

  if (memcmp (message->room, descriptor->id, sizeof descriptor->id) != 0
      || message->verb == INF_CHAT_DIRECT_MESSAGE)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "the message does not belong to this room");
      return FALSE;
    }
  if (message->verb != INF_CHAT_MESSAGE
      && (!inf_peer_id_equal (&message->author_id, &descriptor->moderator_id)
          || inf_peer_id_equal (&message->subject, &descriptor->moderator_id)))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED,
                           "only the room's moderator can mute or remove, and only other members");
      return FALSE;
    }
  return check_author (entry, grid, known, error) && inf_chat_message_verify (message, error);
}

InfChatEntry *
inf_chat_entry_ref (InfChatEntry *entry)
{
  g_atomic_ref_count_inc (&entry->ref_count);
  return entry;
}

void
inf_chat_entry_unref (InfChatEntry *entry)
{
  if (!entry || !g_atomic_ref_count_dec (&entry->ref_count))
    return;
  inf_chat_message_free (entry->message);
  inf_record_unref (entry->author);
  g_bytes_unref (entry->frame);
  g_free (entry);
}
