#pragma once

#include "discovery/gossip/inf-gossip.h"
#include "grid/chat/inf-chat-message.h"

#define INF_CHAT_MAX_DISPLAY_NAME_CHARS 32
#define INF_CHAT_MAX_DISPLAY_NAME_BYTES (4 * INF_CHAT_MAX_DISPLAY_NAME_CHARS)

#define INF_TYPE_CHAT_AUTHOR (inf_chat_author_get_type ())
G_DECLARE_FINAL_TYPE (InfChatAuthor, inf_chat_author, INF, CHAT_AUTHOR, GObject)

/**
 * InfChatAuthor:
 *
 * This node as an author. It stores the owner's display name, and numbers and signs the messages of
 * all sessions. The signal `renamed` has no arguments.
 */

InfChatAuthor *inf_chat_author_new (InfKeypair *keypair, const char *state_dir);

const char *inf_chat_author_get_display_name (InfChatAuthor *self);
gboolean inf_chat_author_set_display_name (InfChatAuthor *self, const char *text, InfGossip *gossip,
                                           GError **error);
GBytes *inf_chat_author_sign_profile (InfChatAuthor *self);
InfChatMessage *inf_chat_author_sign (InfChatAuthor *self, const guint8 *room, InfChatVerb verb,
                                      const InfPeerId *subject, const char *text, GError **error);

gboolean inf_chat_display_name_is_valid (const char *name);
char *inf_chat_profile_read_display_name (GBytes *profile, const InfPublicKey *key);
