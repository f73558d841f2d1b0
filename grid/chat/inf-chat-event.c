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

/* The visit */

GVariant *
inf_chat_event_new_entered (const InfChatCharter *charter, const char *server_name, InfChatWay way,
                            gboolean is_muted, const InfPeerId *own)
{
  GVariantDict event;

  begin (&event, "entered");
  g_variant_dict_insert (&event, "room", "s", charter->name);
  g_variant_dict_insert (&event, "server", "s", server_name);
  g_variant_dict_insert (&event, "way", "s", inf_chat_way_to_text (way));
  g_variant_dict_insert (&event, "founder", "b", inf_peer_id_equal (&charter->founder_id, own));
  g_variant_dict_insert (&event, "muted", "b", is_muted);
  return g_variant_dict_end (&event);
}

GVariant *
inf_chat_event_new_way (InfChatWay way)
{
  return new_with_text ("way", "way", inf_chat_way_to_text (way));
}

GVariant *
inf_chat_event_new_lost (void)
{
  return new_with_text ("lost", "text", "the room's server is gone; looking for the room");
}

GVariant *
inf_chat_event_new_closed (const char *why)
{
  return new_with_text ("closed", "text", why);
}

/* People */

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
inf_chat_event_new_here (const InfChatMember *member, const InfPeerId *own)
{
  return new_of_member ("here", member, own);
}

GVariant *
inf_chat_event_new_gone (const InfChatMember *member, const InfPeerId *own)
{
  return new_of_member ("gone", member, own);
}

GVariant *
inf_chat_event_new_typing (const InfChatMember *member, const InfPeerId *own)
{
  return new_of_member ("typing", member, own);
}

/* Messages */

static void
begin_message (GVariantDict *event, const InfChatMessage *message, gint64 time_unix_us,
               const InfPeerId *own)
{
  begin (event, inf_chat_verb_to_text (message->verb));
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
  if (entry->message->verb != INF_CHAT_SAID)
    {
      g_autofree char *subject = inf_peer_id_to_short (&entry->message->subject);
      g_variant_dict_insert (event, "whom", "s", subject);
    }
}

/**
 * inf_chat_event_new_entry:
 * @entry: a verified entry that a room has sent
 * @subject_name: (nullable): of an order: whom it is about, if this node knows them
 * @is_history: whether it was said before the visit
 * @own: this node
 */
GVariant *
inf_chat_event_new_entry (const InfChatEntry *entry, const char *subject_name, gboolean is_history,
                          const InfPeerId *own)
{
  GVariantDict event;

  begin_entry (&event, entry, own);
  if (subject_name)
    g_variant_dict_insert (&event, "whom-name", "s", subject_name);
  g_variant_dict_insert (&event, "history", "b", is_history);
  return g_variant_dict_end (&event);
}

/* Of an entry that a search has found in the node's history */
GVariant *
inf_chat_event_new_found (const InfChatEntry *entry, const InfPeerId *own)
{
  GVariantDict event;

  begin_entry (&event, entry, own);
  return g_variant_dict_end (&event);
}

/* Everybody has all entries up to @number. */
GVariant *
inf_chat_event_new_reached (guint64 number)
{
  GVariantDict event;

  begin (&event, "reached");
  g_variant_dict_insert (&event, "number", "t", number);
  return g_variant_dict_end (&event);
}

GVariant *
inf_chat_event_new_refused (const InfChatMessage *message, const char *why)
{
  GVariantDict event;

  begin (&event, "refused");
  g_variant_dict_insert (&event, "text", "s", message->text);
  g_variant_dict_insert (&event, "why", "s", why);
  return g_variant_dict_end (&event);
}

/* One to one: no room gives these a time, so they have this node's. */

/* @message has come from @name. */
GVariant *
inf_chat_event_new_told_by (const InfChatMessage *message, const char *name, const InfPeerId *own)
{
  GVariantDict event;

  begin_message (&event, message, g_get_real_time (), own);
  g_variant_dict_insert (&event, "name", "s", name);
  return g_variant_dict_end (&event);
}

/* This node's @message has reached @name. */
GVariant *
inf_chat_event_new_told_to (const InfChatMessage *message, const char *name, InfChatWay way)
{
  GVariantDict event;

  begin_message (&event, message, g_get_real_time (), &message->author_id);
  g_variant_dict_insert (&event, "whom", "s", name);
  g_variant_dict_insert (&event, "way", "s", inf_chat_way_to_text (way));
  return g_variant_dict_end (&event);
}
