#include "grid/chat/inf-chat-moderation.h"

struct _InfChatModeration
{
  GHashTable *mutings;  /* InfPeerId → InfChatEntry: latest mute or unmute */
  GHashTable *removals; /* InfPeerId → InfChatEntry: latest remove or readmit */
};

static GHashTable *
new_table (void)
{
  return g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL,
                                (GDestroyNotify)inf_chat_entry_unref);
}

InfChatModeration *
inf_chat_moderation_new (void)
{
  InfChatModeration *moderation = g_new (InfChatModeration, 1);

  *moderation = (InfChatModeration){ new_table (), new_table () };
  return moderation;
}

void
inf_chat_moderation_free (InfChatModeration *moderation)
{
  g_hash_table_unref (moderation->mutings);
  g_hash_table_unref (moderation->removals);
  g_free (moderation);
}

static GHashTable *
get_table (const InfChatModeration *moderation, InfChatVerb verb)
{
  return verb == INF_CHAT_MUTED || verb == INF_CHAT_UNMUTED ? moderation->mutings
                                                            : moderation->removals;
}

/**
 * inf_chat_moderation_is_newer:
 *
 * Returns whether @message is a moderation message that supersedes the stored one for the same
 * member. It compares the moderator's message numbers, because entry numbers can differ between
 * servers.
 */
gboolean
inf_chat_moderation_is_newer (const InfChatModeration *moderation, const InfChatMessage *message)
{
  if (message->verb == INF_CHAT_MESSAGE)
    return FALSE;
  const InfChatEntry *held
      = g_hash_table_lookup (get_table (moderation, message->verb), &message->subject);
  return !held || held->message->number < message->number;
}

/* Records a verified @entry if it mutes, unmutes, removes or readmits a member and is newer than
 * the stored entry for that member. Other entries are ignored. */
void
inf_chat_moderation_apply (InfChatModeration *moderation, InfChatEntry *entry)
{
  if (inf_chat_moderation_is_newer (moderation, entry->message))
    g_hash_table_replace (get_table (moderation, entry->message->verb), &entry->message->subject,
                          inf_chat_entry_ref (entry));
}

/* Returns the latest mute or unmute entry and the latest remove or readmit entry of each member,
 * unordered (transfer container) (element-type InfChatEntry). */
GList *
inf_chat_moderation_list (const InfChatModeration *moderation)
{
  return g_list_concat (g_hash_table_get_values (moderation->mutings),
                        g_hash_table_get_values (moderation->removals));
}

/* Returns whether any member is muted or removed. */
gboolean
inf_chat_moderation_has_restrictions (const InfChatModeration *moderation)
{
  g_autoptr (GList) entries = inf_chat_moderation_list (moderation);

  for (GList *link = entries; link; link = link->next)
    {
      InfChatVerb verb = ((InfChatEntry *)link->data)->message->verb;

      if (verb == INF_CHAT_MUTED || verb == INF_CHAT_REMOVED)
        return TRUE;
    }
  return FALSE;
}

static gboolean
holds (const InfChatModeration *moderation, InfChatVerb verb, const InfPeerId *peer)
{
  const InfChatEntry *mod_entry = g_hash_table_lookup (get_table (moderation, verb), peer);

  return mod_entry && mod_entry->message->verb == verb;
}

gboolean
inf_chat_moderation_is_muted (const InfChatModeration *moderation, const InfPeerId *peer)
{
  return holds (moderation, INF_CHAT_MUTED, peer);
}

gboolean
inf_chat_moderation_is_removed (const InfChatModeration *moderation, const InfPeerId *peer)
{
  return holds (moderation, INF_CHAT_REMOVED, peer);
}

/* Returns whether @peer is neither muted nor removed. */
gboolean
inf_chat_moderation_is_in_good_standing (const InfChatModeration *moderation, const InfPeerId *peer)
{
  return !holds (moderation, INF_CHAT_MUTED, peer) && !holds (moderation, INF_CHAT_REMOVED, peer);
}
