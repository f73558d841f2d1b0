#pragma once

#include "grid/chat/inf-chat-message.h"

/**
 * InfChatModeration:
 *
 * The muted and removed members of a room. For each member it holds the latest mute or unmute entry
 * and the latest remove or readmit entry. These entries are part of the history, so they survive
 * restarts and changes of server.
 */
typedef struct _InfChatModeration InfChatModeration;

InfChatModeration *inf_chat_moderation_new (void);
void inf_chat_moderation_free (InfChatModeration *moderation);

gboolean inf_chat_moderation_is_newer (const InfChatModeration *moderation,
                                       const InfChatMessage *message);
void inf_chat_moderation_apply (InfChatModeration *moderation, InfChatEntry *entry);

GList *inf_chat_moderation_list (const InfChatModeration *moderation);
gboolean inf_chat_moderation_has_restrictions (const InfChatModeration *moderation);
gboolean inf_chat_moderation_is_muted (const InfChatModeration *moderation, const InfPeerId *peer);
gboolean inf_chat_moderation_is_removed (const InfChatModeration *moderation,
                                         const InfPeerId *peer);
gboolean inf_chat_moderation_is_in_good_standing (const InfChatModeration *moderation,
                                                  const InfPeerId *peer);
