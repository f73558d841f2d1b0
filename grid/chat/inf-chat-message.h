#pragma once

#include "discovery/identity/inf-membership.h"
#include "grid/chat/inf-chat-charter.h"

#include <glib.h>

/**
 * InfChatVerb:
 * @INF_CHAT_SAID: to everybody in the room
 * @INF_CHAT_TOLD: to one of them, from node to node: no room ever sees it
 * @INF_CHAT_MUTED: by the room's founder, as what follows: somebody may only read
 * @INF_CHAT_UNMUTED: and write again
 * @INF_CHAT_REMOVED: and may not be there
 * @INF_CHAT_READMITTED: and may again
 */
typedef enum
{
  INF_CHAT_SAID,
  INF_CHAT_TOLD,
  INF_CHAT_MUTED,
  INF_CHAT_UNMUTED,
  INF_CHAT_REMOVED,
  INF_CHAT_READMITTED,
} InfChatVerb;

#define INF_CHAT_N_VERBS (INF_CHAT_READMITTED + 1)

const char *inf_chat_verb_to_text (InfChatVerb verb);

/**
 * InfChatMessage:
 * @bytes: as the author signed it
 * @verb: what is done
 * @room: the room's id
 * @author: whose word it is
 * @author_id: the same one's peer id
 * @subject: whom it is about, or told to; nobody's (zeros) for %INF_CHAT_SAID
 * @number: the author's: microseconds since 1970 by its clock, higher with each message
 * @text: any UTF-8, up to %INF_CHAT_MAX_TEXT_BYTES; of the founder's verbs the reason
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
  char *text;
} InfChatMessage;

InfChatMessage *inf_chat_message_new (const InfKeypair *author, const guint8 *room,
                                      InfChatVerb verb, const InfPeerId *subject, guint64 number,
                                      const char *text, GError **error);
InfChatMessage *inf_chat_message_parse (GBytes *bytes, GError **error);
gboolean inf_chat_message_verify (const InfChatMessage *message, GError **error);
void inf_chat_message_free (InfChatMessage *message);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatMessage, inf_chat_message_free)

/**
 * InfChatEntry:
 * @number: its place in the room, from 1
 * @time_unix_us: when the room took it, by its server's clock
 * @message: what was said
 * @author: who said it
 * @frame: all of this as a room sends it and a node keeps it
 *
 * A message in its place in a room's history. Reference counted, never changes.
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
gboolean inf_chat_entry_verify (const InfChatEntry *entry, const InfChatCharter *charter,
                                const InfGrid *grid, GHashTable *known, GError **error);
InfChatEntry *inf_chat_entry_ref (InfChatEntry *entry);
void inf_chat_entry_unref (InfChatEntry *entry);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatEntry, inf_chat_entry_unref)
