#include "grid/chat/inf-chat-backlog.h"

struct _InfChatBacklog
{
  GQueue recent; /* of InfChatEntry, oldest first */
  gsize recent_bytes;
  guint64 last_number;
  gint64 last_unix_us;
  InfChatModeration *moderation;
};

InfChatBacklog *
inf_chat_backlog_new (void)
{
  InfChatBacklog *backlog = g_new0 (InfChatBacklog, 1);

  backlog->moderation = inf_chat_moderation_new ();
  return backlog;
}

void
inf_chat_backlog_free (InfChatBacklog *backlog)
{
  g_queue_clear_full (&backlog->recent, (GDestroyNotify)inf_chat_entry_unref);
  inf_chat_moderation_free (backlog->moderation);
  g_free (backlog);
}

/* Adds a verified @entry with its own number and time. */
void
inf_chat_backlog_add (InfChatBacklog *backlog, InfChatEntry *entry)
{
  GList *before = backlog->recent.tail;

  while (before && ((InfChatEntry *)before->data)->time_unix_us > entry->time_unix_us)
    before = before->prev;
  g_queue_insert_after (&backlog->recent, before, inf_chat_entry_ref (entry));
  backlog->recent_bytes += g_bytes_get_size (entry->frame);
  backlog->last_number = MAX (backlog->last_number, entry->number);
  backlog->last_unix_us = MAX (backlog->last_unix_us, entry->time_unix_us);
  inf_chat_moderation_apply (backlog->moderation, entry);
  while (backlog->recent.length > INF_CHAT_RECENT_ENTRIES
         || backlog->recent_bytes > INF_CHAT_RECENT_BYTES)
    {
      g_autoptr (InfChatEntry) oldest = g_queue_pop_head (&backlog->recent);

      backlog->recent_bytes -= g_bytes_get_size (oldest->frame);
    }
}

/**
 * inf_chat_backlog_append:
 * @message: (transfer full): a verified message
 *
 * Returns: (transfer full): the new entry, whose time is later than that of all others
 */
InfChatEntry *
inf_chat_backlog_append (InfChatBacklog *backlog, InfChatMessage *message, InfCertificate *author,
                         gint64 now_unix_us)
{
  InfChatEntry *entry = inf_chat_entry_new (
      backlog->last_number + 1, MAX (backlog->last_unix_us + 1, now_unix_us), message, author);

  inf_chat_backlog_add (backlog, entry);
  return entry;
}

/**
 * inf_chat_backlog_merge:
 * @entry: a verified entry from another server of the room
 *
 * Returns: (transfer full) (nullable): a copy of @entry with the next number, or %NULL if the
 *   backlog has its message already
 */
InfChatEntry *
inf_chat_backlog_merge (InfChatBacklog *backlog, const InfChatEntry *entry)
{
  if (inf_chat_backlog_find (backlog, entry->message))
    return NULL;
  /* Guests reject an entry whose number exceeds its time. */
  guint64 number = MIN (backlog->last_number + 1, (guint64)entry->time_unix_us);
  InfChatEntry *copy = inf_chat_entry_new (number, entry->time_unix_us,
                                           inf_record_ref (entry->message), entry->author);
  inf_chat_backlog_add (backlog, copy);
  return copy;
}

/* Returns: (transfer none) (nullable): the recent entry that holds @message */
const InfChatEntry *
inf_chat_backlog_find (const InfChatBacklog *backlog, const InfChatMessage *message)
{
  for (GList *link = backlog->recent.tail; link; link = link->prev)
    {
      const InfChatMessage *other = ((InfChatEntry *)link->data)->message;

      if (other->number == message->number
          && inf_peer_id_equal (&other->author_id, &message->author_id))
        return link->data;
    }
  return NULL;
}

/**
 * inf_chat_backlog_list:
 * @after: the highest entry number that a guest has, or 0
 *
 * Returns: (transfer container) (element-type InfChatEntry): the entries to send to that guest: the
 *   current mutes and removals, however old, and then the recent history
 */
GPtrArray *
inf_chat_backlog_list (InfChatBacklog *backlog, guint64 after)
{
  g_autoptr (GList) moderation = inf_chat_moderation_list (backlog->moderation);
  GPtrArray *entries = g_ptr_array_new ();

  for (GList *link = moderation; link; link = link->next)
    if (((InfChatEntry *)link->data)->number > after
        && !g_queue_find (&backlog->recent, link->data))
      g_ptr_array_add (entries, link->data);
  for (GList *link = backlog->recent.head; link; link = link->next)
    if (((InfChatEntry *)link->data)->number > after)
      g_ptr_array_add (entries, link->data);
  return entries;
}

const InfChatModeration *
inf_chat_backlog_get_moderation (const InfChatBacklog *backlog)
{
  return backlog->moderation;
}
