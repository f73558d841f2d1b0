#include "grid/chat/inf-chat-event.h"

static void
begin (GVariantDict *event, const char *kind)
{
  g_variant_dict_init (event, NULL);
  g_variant_dict_insert (event, "event", "s", kind);
}

static GVariant *
new_with_text (const char *kind, const char *key, const char *text)
{
  GVariantDict event;

  begin (&event, kind);
  g_variant_dict_insert (&event, key, "s", text);
  return g_variant_dict_end (&event);
}

static void
add_person (GVariantDict *event, const InfPeerId *person, const InfPeerId *own)
{
  g_autofree char *id = inf_peer_id_to_text (person);

  g_variant_dict_insert (event, "id", "s", id);
  g_variant_dict_insert (event, "own", "b", inf_peer_id_equal (person, own));
}

GVariant *
inf_chat_event_new_entered (const InfChatDescriptor *descriptor, const char *server_name,
                            InfChatTransport transport, gboolean is_muted, const InfPeerId *own)
{
  GVariantDict event;

  begin (&event, "entered");
  g_variant_dict_insert (&event, "room", "s", descriptor->name);
  g_variant_dict_insert (&event, "server", "s", server_name);
  g_variant_dict_insert (&event, "transport", "s", inf_chat_transport_names[transport]);
  g_variant_dict_insert (&event, "moderator", "b",
                         inf_peer_id_equal (&descriptor->moderator_id, own));
  g_variant_dict_insert (&event, "muted", "b", is_muted);
  return g_variant_dict_end (&event);
}

GVariant *
inf_chat_event_new_transport (InfChatTransport transport)
{
  return new_with_text ("transport", "transport", inf_chat_transport_names[transport]);
}

GVariant *
inf_chat_event_new_lost (void)
{
  return new_with_text ("lost", "text", "lost the connection to the room's server; reconnecting");
}

GVariant *
inf_chat_event_new_closed (const char *reason)
{
  return new_with_text ("closed", "text", reason);
}

static GVariant *
new_of_member (const char *kind, const InfChatMember *member, const InfPeerId *own)
{
  GVariantDict event;

  begin (&event, kind);
  add_person (&event, &member->id, own);
  g_variant_dict_insert (&event, "name", "s", member->name);
  return g_variant_dict_end (&event);
}

GVariant *
inf_chat_event_new_present (const InfChatMember *member, const InfPeerId *own)
{
  return new_of_member ("present", member, own);
}

GVariant *
inf_chat_event_new_left (const InfChatMember *member, const InfPeerId *own)
{
  return new_of_member ("left", member, own);
}

GVariant *
inf_chat_event_new_typing (const InfChatMember *member, const InfPeerId *own)
{
  return new_of_member ("typing", member, own);
}

static void
begin_message (GVariantDict *event, const InfChatMessage *message, gint64 time_unix_us,
               const InfPeerId *own)
{
  begin (event, inf_chat_verb_names[message->verb]);
  add_person (event, &message->author_id, own);
  g_variant_dict_insert (event, "text", "s", message->text);
  g_variant_dict_insert (event, "time-unix", "x", time_unix_us);
}

static void
begin_entry (GVariantDict *event, const InfChatEntry *entry, const InfPeerId *own)
{
  begin_message (event, entry->message, entry->time_unix_us, own);
  g_variant_dict_insert (event, "name", "s", inf_certificate_get_name (entry->author));
  g_variant_dict_insert (event, "number", "t", entry->number);
  if (entry->message->verb != INF_CHAT_MESSAGE)
    {
      g_autofree char *subject = inf_peer_id_to_short (&entry->message->subject);
      g_variant_dict_insert (event, "target", "s", subject);
    }
}

/**
 * inf_chat_event_new_entry:
 * @entry: a verified entry
 * @subject_name: (nullable): for a moderation entry, the name of the affected member, if known
 * @is_history: whether the entry predates the session
 */
GVariant *
inf_chat_event_new_entry (const InfChatEntry *entry, const char *subject_name, gboolean is_history,
                          const InfPeerId *own)
{
  GVariantDict event;

  begin_entry (&event, entry, own);
  if (subject_name)
    g_variant_dict_insert (&event, "target-name", "s", subject_name);
  g_variant_dict_insert (&event, "history", "b", is_history);
  return g_variant_dict_end (&event);
}

/* Returns the event for a search result. */
GVariant *
inf_chat_event_new_found (const InfChatEntry *entry, const InfPeerId *own)
{
  GVariantDict event;

  begin_entry (&event, entry, own);
  return g_variant_dict_end (&event);
}

/* Returns the event that reports that everyone in the room has received the history entries up
 * to @number. */
GVariant *
inf_chat_event_new_delivered (guint64 number)
{
  GVariantDict event;

  begin (&event, "delivered");
  g_variant_dict_insert (&event, "number", "t", number);
  return g_variant_dict_end (&event);
}

GVariant *
inf_chat_event_new_refused (const InfChatMessage *message, const char *reason)
{
  GVariantDict event;

  begin (&event, "refused");
  g_variant_dict_insert (&event, "text", "s", message->text);
  g_variant_dict_insert (&event, "reason", "s", reason);
  return g_variant_dict_end (&event);
}

/* Direct messages get no timestamp from a room, so these events use the local clock. */

/* Returns the event for a direct message received from @name. */
GVariant *
inf_chat_event_new_direct_received (const InfChatMessage *message, const char *name,
                                    const InfPeerId *own)
{
  GVariantDict event;

  begin_message (&event, message, g_get_real_time (), own);
  g_variant_dict_insert (&event, "name", "s", name);
  return g_variant_dict_end (&event);
}

/* Returns the event for a direct message that this node delivered to @name. */
GVariant *
inf_chat_event_new_direct_sent (const InfChatMessage *message, const char *name,
                                InfChatTransport transport)
{
  GVariantDict event;

  begin_message (&event, message, g_get_real_time (), &message->author_id);
  g_variant_dict_insert (&event, "target", "s", name);
  g_variant_dict_insert (&event, "transport", "s", inf_chat_transport_names[transport]);
  return g_variant_dict_end (&event);
}
