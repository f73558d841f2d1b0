#pragma once

#include "grid/chat/inf-chat.h"

#define INF_TYPE_CHAT_VISIT (inf_chat_visit_get_type ())
G_DECLARE_FINAL_TYPE (InfChatVisit, inf_chat_visit, INF, CHAT_VISIT, GObject)

/**
 * InfChatVisit:
 *
 * Somebody of this node in a room, wherever that is served, and through whatever happens to its
 * server, until one of them ends it.
 *
 * Signals:
 * `event` (GVariant *event): an a{sv}, as Chat1.Event of the D-Bus contract has it. After the kind
 *   "closed" there is none
 */

InfChatVisit *inf_chat_visit_new (InfChat *chat, const char *room);
void inf_chat_visit_end (InfChatVisit *visit);

gboolean inf_chat_visit_say (InfChatVisit *visit, InfChatVerb verb, const char *whom,
                             const char *text, GError **error);
void inf_chat_visit_type (InfChatVisit *visit);
