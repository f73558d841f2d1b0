#pragma once

#include "discovery/identity/inf-membership.h"
#include "grid/chat/inf-chat-frame.h"

#include <glib.h>

/**
 * InfChatVerb:
 * @INF_CHAT_MESSAGE: a message to the whole room
 * @INF_CHAT_DIRECT_MESSAGE: a message to one member; it bypasses the room's server
 */
typedef enum
{
  INF_CHAT_MESSAGE,
  INF_CHAT_DIRECT_MESSAGE,
} InfChatVerb;

/**
 * InfChatMessage:
 * @bytes: the signed encoding
 * @room: the room id
 * @subject: the recipient; all zeros for %INF_CHAT_MESSAGE
 * @number: the author's clock in microseconds since 1970; increases with each message
 * @display_name: as the author sent it; check it with inf_chat_display_name_is_valid()
 * @text: UTF-8, up to %INF_CHAT_MAX_TEXT_BYTES
 */
typedef struct
{
  GBytes *bytes;
  InfChatVerb verb;
  guint8 room[INF_CHAT_ROOM_ID_SIZE_BYTES];
  InfPublicKey author;
  InfPeerId author_id;
  InfPeerId subject;
  guint64 number;
  const char *display_name;
  const char *text;
} InfChatMessage;

void inf_chat_room_id_of_name (const InfGrid *grid, const char *name,
                               guint8 ret_id[INF_CHAT_ROOM_ID_SIZE_BYTES]);

InfChatMessage *inf_chat_message_new (const InfKeypair *author, const guint8 *room,
                                      InfChatVerb verb, const InfPeerId *subject, guint64 number,
                                      const char *display_name, const char *text, GError **error);
InfChatMessage *inf_chat_message_parse (GBytes *bytes, GError **error);
gboolean inf_chat_message_verify (const InfChatMessage *message, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatMessage, inf_record_unref)

/**
 * InfChatEntry:
 * @number: the order in which the server accepted the entries, starting at 1
 * @time_unix_us: when the room accepted the message, by the server's clock
 * @frame: the encoding that is sent and stored
 *
 * A message together with its position in a room's history.
 */
typedef struct
{
  guint64 number;
  gint64 time_unix_us;
  InfChatMessage *message;
  InfCertificate *author;
  GBytes *frame;
} InfChatEntry;

InfChatEntry *inf_chat_entry_new (guint64 number, gint64 time_unix_us, InfChatMessage *message,
                                  InfCertificate *author);
InfChatEntry *inf_chat_entry_parse (GBytes *frame, GError **error);
gboolean inf_chat_entry_verify (const InfChatEntry *entry, const guint8 *room, const InfGrid *grid,
                                GHashTable *known, GError **error);
void inf_chat_entry_free (InfChatEntry *entry);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatEntry, inf_chat_entry_free)
