#include "grid/chat/inf-chat-event.h"

#include "discovery/identity/inf-node-name.h"
#include "grid/chat/inf-chat-author.h"

GVariant *
inf_chat_event_new (InfChatEventView event)
{
  event.has_text = event.text != NULL;
  event.has_room = event.room != NULL;
  return inf_record_to_variant (&inf_chat_event_view_type, &event);
}

static GVariant *
new_with_person (const InfPeerId *person, InfChatEventView event, const InfPeerId *own)
{
  g_autofree char *id = inf_peer_id_to_text (person);

  /* An invalid name is only hidden, because nodes may support different Unicode versions. */
  if (event.display_name && !inf_chat_display_name_is_valid (event.display_name))
    event.display_name = NULL;
  event.has_person = TRUE;
  event.id = id;
  event.is_own = inf_peer_id_equal (person, own);
  return inf_chat_event_new (event);
}

GVariant *
inf_chat_event_new_member (const InfChatMember *member, InfChatEventKind kind, const InfPeerId *own)
{
  return new_with_person (
      &member->id,
      (InfChatEventView){ kind, .name = member->name, .display_name = member->display_name }, own);
}

GVariant *
inf_chat_event_new_message (const InfChatMessage *message, InfChatEventView event,
                            const InfPeerId *own)
{
  inf_enum_from_name (inf_chat_event_names, inf_chat_verb_names[message->verb], &event.kind);
  event.display_name = message->display_name;
  event.number = message->number;
  event.text = message->text;
  return new_with_person (&message->author_id, event, own);
}

/* @entry must be verified. */
GVariant *
inf_chat_event_new_entry (const InfChatEntry *entry, InfChatEventView event,
                          const InfMembership *membership)
{
  const InfPeerId *own = inf_keypair_get_peer_id (inf_membership_get_keypair (membership));
  g_autofree char *subject = inf_peer_id_to_short (&entry->message->subject);

  event.name = inf_node_name_get (membership, entry->author);
  event.time_unix = entry->time_unix_us;
  event.target = entry->message->verb != INF_CHAT_MESSAGE ? subject : NULL;
  return inf_chat_event_new_message (entry->message, event, own);
}
