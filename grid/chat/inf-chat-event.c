#include "grid/chat/inf-chat-event.h"

#include "grid/chat/inf-chat-author.h"

GVariant *
inf_chat_event_new (InfChatEventView event)
{
  event.has_text = event.text != NULL;
  event.has_room = event.room != NULL;
  return inf_record_to_variant (&inf_chat_event_view_type, &event);
}

GVariant *
inf_chat_event_new_member (const InfPeerId *person, InfChatEventView event, const InfPeerId *own)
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
inf_chat_event_new_message (const InfChatMessage *message, InfChatEventView event,
                            const InfPeerId *own)
{
  event.kind
      = message->verb == INF_CHAT_MESSAGE ? INF_CHAT_EVENT_MESSAGE : INF_CHAT_EVENT_DIRECT_MESSAGE;
  event.has_history = TRUE;
  event.display_name = message->display_name;
  event.number = message->number;
  event.text = message->text;
  return inf_chat_event_new_member (&message->author_id, event, own);
}
