#pragma once

#include "grid/chat/inf-chat-message.h"

/* The limits on the direct messages that wait for one peer, and on the unread ones from it. */
#define INF_CHAT_MAILBOX_MESSAGES 100
#define INF_CHAT_MAILBOX_BYTES (1024 * 1024)

/**
 * InfChatMail:
 * @peer: the sender, or the recipient if @is_outgoing
 * @peer_name: the name of that node
 * @time_unix_us: when the message was written
 * @is_pending: not delivered yet if @is_outgoing, and otherwise not shown to a client yet
 *
 * A direct message. It is a record, freed with inf_record_unref().
 */
typedef struct
{
  GBytes *bytes;
  InfPeerId peer;
  const char *peer_name;
  gint64 time_unix_us;
  gboolean is_outgoing;
  gboolean is_pending;
  InfChatMessage *message;
} InfChatMail;

/**
 * InfChatMailbox:
 *
 * The direct messages of this node, in mailbox.db. A change is committed when its function returns.
 */
typedef struct _InfChatMailbox InfChatMailbox;

InfChatMailbox *inf_chat_mailbox_open (const char *path, GError **error);
void inf_chat_mailbox_close (InfChatMailbox *mailbox);

InfChatMail *inf_chat_mailbox_add (InfChatMailbox *mailbox, const InfChatMessage *message,
                                   gboolean is_outgoing, const char *peer_name, GError **error);
gboolean inf_chat_mailbox_has_received (InfChatMailbox *mailbox, const InfChatMessage *message);
gboolean inf_chat_mailbox_complete (InfChatMailbox *mailbox, const InfChatMail *mail);
gboolean inf_chat_mailbox_remove (InfChatMailbox *mailbox, const InfChatMail *mail);

InfChatMail *inf_chat_mailbox_find_next (InfChatMailbox *mailbox, const InfPeerId *recipient);
GArray *inf_chat_mailbox_list_recipients (InfChatMailbox *mailbox);
GPtrArray *inf_chat_mailbox_list (InfChatMailbox *mailbox, const InfChatDescriptor *room);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatMail, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatMailbox, inf_chat_mailbox_close)
