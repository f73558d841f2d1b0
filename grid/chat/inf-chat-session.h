#pragma once

#include "grid/chat/inf-chat.h"

#define INF_TYPE_CHAT_SESSION (inf_chat_session_get_type ())
G_DECLARE_FINAL_TYPE (InfChatSession, inf_chat_session, INF, CHAT_SESSION, GObject)

/**
 * InfChatSession:
 *
 * A local client's presence in a room. If it loses the room's server, the session keeps trying to
 * reconnect. The session lasts until the client leaves or the room ends the session.
 *
 * Signals:
 * `event` (GVariant *event): an a{sv}, as in the D-Bus signal Chat1.Event. A "closed" event is
 * always the last.
 */

InfChatSession *inf_chat_session_new (InfChat *chat, const char *room);
void inf_chat_session_end (InfChatSession *session);

gboolean inf_chat_session_send (InfChatSession *session, const char *target, const char *text,
                                GError **error);
void inf_chat_session_notify_typing (InfChatSession *session);
