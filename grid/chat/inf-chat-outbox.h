#pragma once

#include "grid/chat/inf-chat-message.h"

/**
 * InfChatOutbox:
 *
 * The messages that a guest may have to resend: all unacknowledged messages, and the most recent
 * acknowledged ones. A room's new server can lack even acknowledged messages after a network
 * partition, or if the old server died before forwarding them.
 */
typedef struct _InfChatOutbox InfChatOutbox;

InfChatOutbox *inf_chat_outbox_new (void);
void inf_chat_outbox_free (InfChatOutbox *outbox);

void inf_chat_outbox_add (InfChatOutbox *outbox, InfChatMessage *message);
void inf_chat_outbox_mark_accepted (InfChatOutbox *outbox, guint64 number, gint64 time_unix_us);
InfChatMessage *inf_chat_outbox_steal (InfChatOutbox *outbox, guint64 number);
guint inf_chat_outbox_count_waiting (const InfChatOutbox *outbox);
GPtrArray *inf_chat_outbox_list (const InfChatOutbox *outbox, gint64 accepted_after_unix_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatOutbox, inf_chat_outbox_free)
