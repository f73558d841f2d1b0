#pragma once

#include "discovery/identity/inf-membership.h"
#include "grid/chat/inf-chat-descriptor.h"

#include <glib.h>

/* How far another node's clock may be ahead. */
#define INF_CHAT_MAX_CLOCK_LEAD_US (30 * G_TIME_SPAN_DAY)

/**
 * InfChatVerb:
 * @INF_CHAT_MESSAGE: a message to the whole room
 * @INF_CHAT_DIRECT_MESSAGE: a message to one member; it bypasses the room's server
 * @INF_CHAT_MUTED: the subject may only read
 * @INF_CHAT_UNMUTED: the subject may send messages again
 * @INF_CHAT_REMOVED: the subject may not enter the room
 * @INF_CHAT_READMITTED: the subject may enter again
 *
 * The type of a message. The last four are moderation verbs, which only the moderator may use.
 */
typedef enum
{
  INF_CHAT_MESSAGE,
  INF_CHAT_DIRECT_MESSAGE,
  INF_CHAT_MUTED,
  INF_CHAT_UNMUTED,
  INF_CHAT_REMOVED,
  INF_CHAT_READMITTED,
} InfChatVerb;

extern const char *const inf_chat_verb_names[];

/**
 * InfChatMessage:
 * @bytes: the signed encoding
 * @room: the room id
 * @subject: the recipient or the moderated member; all zeros for %INF_CHAT_MESSAGE
 * @number: the author's clock in microseconds since 1970; increases with each message
 * @display_name: as the author sent it; check it with inf_chat_display_name_is_valid()
 * @text: UTF-8, up to %INF_CHAT_MAX_TEXT_BYTES; for moderation verbs, the reason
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

InfChatMessage *inf_chat_message_new (const InfKeypair *author, const guint8 *room,
                                      InfChatVerb verb, const InfPeerId *subject, guint64 number,
                                      const char *display_name, const char *text, GError **error);
InfChatMessage *inf_chat_message_parse (GBytes *bytes, GError **error);
gboolean inf_chat_message_verify (const InfChatMessage *message, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatMessage, inf_record_unref)

/**
 * InfChatEntry:
 * @number: the order in which one server accepted the entries, starting at 1
 * @time_unix_us: when the room accepted the message, by the server's clock
 * @frame: the encoding that is sent and stored
 *
 * A message together with its position in a room's history. Immutable and reference counted.
 */
typedef struct
{
  guint64 number;
  gint64 time_unix_us;
  InfChatMessage *message;
  InfCertificate *author;
  GBytes *frame;

  /*< private >*/
  gatomicrefcount ref_count;
} InfChatEntry;

InfChatEntry *inf_chat_entry_new (guint64 number, gint64 time_unix_us, InfChatMessage *message,
                                  InfCertificate *author);
InfChatEntry *inf_chat_entry_parse (GBytes *frame, GError **error);
gboolean inf_chat_entry_verify (const InfChatEntry *entry, const InfChatDescriptor *descriptor,
                                const InfGrid *grid, GHashTable *known, GError **error);
gboolean inf_chat_entry_check_time (const InfChatEntry *entry, gint64 now_unix_us, GError **error);
InfChatEntry *inf_chat_entry_ref (InfChatEntry *entry);
void inf_chat_entry_unref (InfChatEntry *entry);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatEntry, inf_chat_entry_unref)
