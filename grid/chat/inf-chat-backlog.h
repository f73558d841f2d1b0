#pragma once

#include "grid/chat/inf-chat-moderation.h"

/* The limits on the recent history that a room holds in memory and sends to new guests. Older
 * entries are only in the nodes' databases. */
#define INF_CHAT_RECENT_ENTRIES 200
#define INF_CHAT_RECENT_BYTES (1024 * 1024)

/**
 * InfChatBacklog:
 *
 * The part of a room's history that its server holds in memory: the recent entries, ordered by
 * time, and the current mutes and removals. It also numbers new entries.
 */
typedef struct _InfChatBacklog InfChatBacklog;

InfChatBacklog *inf_chat_backlog_new (void);
void inf_chat_backlog_free (InfChatBacklog *backlog);

void inf_chat_backlog_add (InfChatBacklog *backlog, InfChatEntry *entry);
InfChatEntry *inf_chat_backlog_append (InfChatBacklog *backlog, InfChatMessage *message,
                                       InfCertificate *author, gint64 now_unix_us);
InfChatEntry *inf_chat_backlog_merge (InfChatBacklog *backlog, const InfChatEntry *entry);

const InfChatEntry *inf_chat_backlog_find (const InfChatBacklog *backlog,
                                           const InfChatMessage *message);
GPtrArray *inf_chat_backlog_list (InfChatBacklog *backlog, guint64 after);
const InfChatModeration *inf_chat_backlog_get_moderation (const InfChatBacklog *backlog);
