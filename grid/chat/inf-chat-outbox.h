#pragma once

#include "grid/chat/inf-chat-message.h"

/**
 * InfChatOutbox:
 *
 * What a guest has said and may have to say again: all that no room has taken yet, and the latest
 * of the rest. Another server may lack those, as it was in another half of a network, or had them
 * not yet when the former died.
 */
typedef struct _InfChatOutbox InfChatOutbox;

InfChatOutbox *inf_chat_outbox_new (void);
void inf_chat_outbox_free (InfChatOutbox *outbox);

void inf_chat_outbox_add (InfChatOutbox *outbox, InfChatMessage *message);
void inf_chat_outbox_note_taken (InfChatOutbox *outbox, guint64 number, gint64 time_unix_us);
InfChatMessage *inf_chat_outbox_steal (InfChatOutbox *outbox, guint64 number);
guint inf_chat_outbox_count_waiting (const InfChatOutbox *outbox);
GPtrArray *inf_chat_outbox_list (const InfChatOutbox *outbox, gint64 taken_after_unix_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatOutbox, inf_chat_outbox_free)
