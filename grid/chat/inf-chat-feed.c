#include "grid/chat/inf-chat-feed.h"

#include "common/inf-rate-limiter.h"
#include "discovery/identity/inf-node-name.h"

#include <string.h>

/* The number of messages remembered in order to skip duplicates. It must exceed the local history
 * plus the entries that a room sends to a new guest. */
#define MAX_SEEN (5 * INF_CHAT_RECENT_ENTRIES)
/* Merged entries bypass the room's rate limit. Those over this limit can only be searched. */
static const InfRate merged_rate = { .per_s = 5, .burst = INF_CHAT_RECENT_ENTRIES };

typedef struct
{
  InfPeerId author;
  guint64 number;
} Seen;

typedef struct
{
  gint64 time_unix_us;
  GVariant *event;
} HeldEvent;

struct _InfChatFeed
{
  InfChat *chat; /* not owned */
  InfChatDescriptor *room;
  InfChatFeedFunc func;
  gpointer user_data;

  gint64 started_unix_us; /* 0 before inf_chat_feed_start() */
  GArray *held;           /* of HeldEvent: the history, until the feed starts */
  GArray *seen;           /* ring of Seen */
  guint next_seen;        /* the next element of @seen to overwrite */
  gint64 oldest_unix_us;  /* the time of the oldest message reported */
  InfRateLimiter merged_limiter;
  GHashTable *undelivered; /* set of guint64: this node's messages that no other node has */
  InfChatRoster *members;  /* the members that are in the room */
};

static void
held_event_clear (gpointer data)
{
  g_variant_unref (((HeldEvent *)data)->event);
}

/**
 * inf_chat_feed_new:
 * @chat: (transfer none): must not be stopped while events are added
 */
InfChatFeed *
inf_chat_feed_new (InfChat *chat, InfChatDescriptor *room, InfChatFeedFunc func, gpointer user_data)
{
  InfChatFeed *feed = g_new0 (InfChatFeed, 1);

  feed->chat = chat;
  feed->room = inf_record_ref (room);
  feed->func = func;
  feed->user_data = user_data;
  feed->held = g_array_new (FALSE, FALSE, sizeof (HeldEvent));
  g_array_set_clear_func (feed->held, held_event_clear);
  feed->seen = g_array_new (FALSE, TRUE, sizeof (Seen));
  feed->oldest_unix_us = G_MAXINT64;
  feed->undelivered = g_hash_table_new_full (g_int64_hash, g_int64_equal, g_free, NULL);
  feed->members = inf_chat_roster_new ();
  return feed;
}

void
inf_chat_feed_free (InfChatFeed *feed)
{
  inf_record_unref (feed->room);
  g_array_unref (feed->held);
  g_array_unref (feed->seen);
  g_hash_table_unref (feed->undelivered);
  inf_chat_roster_free (feed->members);
  g_free (feed);
}

static const InfPeerId *
own_id (const InfChatFeed *feed)
{
  return inf_keypair_get_peer_id (inf_chat_get_context (feed->chat)->keypair);
}

static int
compare_times (gconstpointer a, gconstpointer b)
{
  gint64 first = ((const HeldEvent *)a)->time_unix_us,
         second = ((const HeldEvent *)b)->time_unix_us;

  return (first > second) - (first < second);
}

static void
flush_held (InfChatFeed *feed)
{
  g_array_sort (feed->held, compare_times);
  for (guint i = 0; i < feed->held->len; i++)
    feed->func (feed->user_data, g_array_index (feed->held, HeldEvent, i).event);
  g_array_set_size (feed->held, 0);
}

static void
report (InfChatFeed *feed, gint64 time_unix_us, GVariant *event)
{
  const HeldEvent held = { time_unix_us, g_variant_ref_sink (event) };

  g_array_append_val (feed->held, held);
  if (feed->started_unix_us || feed->held->len >= MAX_SEEN)
    flush_held (feed);
}

gboolean
inf_chat_feed_has_message (const InfChatFeed *feed, const InfChatMessage *message)
{
  for (guint i = feed->seen->len; i-- > 0;)
    {
      const Seen *seen = &g_array_index (feed->seen, Seen, i);

      if (seen->number == message->number && inf_peer_id_equal (&seen->author, &message->author_id))
        return TRUE;
    }
  return FALSE;
}

static void
await_delivery (InfChatFeed *feed, const InfChatMessage *message)
{
  g_hash_table_add (feed->undelivered, g_memdup2 (&message->number, sizeof message->number));
}

static void
report_entry (InfChatFeed *feed, const InfChatEntry *entry, gboolean is_history)
{
  const InfChatMessage *message = entry->message;
  const Seen seen = { message->author_id, message->number };
  g_autoptr (InfPeerInfo) subject
      = inf_gossip_lookup (inf_chat_get_context (feed->chat)->gossip, &message->subject);
  const InfChatEventView event = { .target_name = subject ? subject->name : NULL,
                                   .is_history = is_history,
                                   .has_history = TRUE };

  if (feed->seen->len < MAX_SEEN)
    g_array_append_val (feed->seen, seen);
  else
    g_array_index (feed->seen, Seen, feed->next_seen++ % MAX_SEEN) = seen;
  if (message->verb == INF_CHAT_MESSAGE)
    feed->oldest_unix_us = MIN (feed->oldest_unix_us, entry->time_unix_us);
  if (inf_peer_id_equal (&message->author_id, own_id (feed)))
    await_delivery (feed, message);
  report (feed, entry->time_unix_us,
          inf_chat_event_new_entry (entry, event, inf_chat_get_membership (feed->chat)));
}

/* Reports a verified @entry, unless it was reported before. */
void
inf_chat_feed_add_entry (InfChatFeed *feed, const InfChatEntry *entry)
{
  if (!inf_chat_feed_has_message (feed, entry->message))
    report_entry (feed, entry, !feed->started_unix_us);
}

/* Reports those @entries from another replica that belong to the recent history. */
void
inf_chat_feed_add_merged (InfChatFeed *feed, GPtrArray *entries)
{
  for (guint i = 0; i < entries->len; i++)
    {
      const InfChatEntry *entry = entries->pdata[i];
      const InfChatMessage *message = entry->message;
      gboolean is_own = inf_peer_id_equal (&message->author_id, own_id (feed));
      /* A client waits for its own message, so judge that by this node's clock. */
      gint64 time_unix_us = is_own ? (gint64)message->number : entry->time_unix_us;
      gboolean is_history = !feed->started_unix_us || time_unix_us < feed->started_unix_us;

      if (feed->seen->len >= INF_CHAT_RECENT_ENTRIES && entry->time_unix_us < feed->oldest_unix_us)
        continue;
      if (!inf_chat_feed_has_message (feed, message)
          && ((is_own && !is_history)
              || inf_rate_limiter_take (&feed->merged_limiter, merged_rate, 1,
                                        g_get_monotonic_time ())))
        report_entry (feed, entry, is_history);
      if (is_own)
        inf_chat_feed_mark_delivered (feed, message->number, NULL);
    }
}

/* Reports that another node has this node's message @number. @transport may be NULL. */
void
inf_chat_feed_mark_delivered (InfChatFeed *feed, guint64 number, const char *transport)
{
  if (g_hash_table_remove (feed->undelivered, &number))
    report (feed, G_MAXINT64,
            inf_chat_event_new ((InfChatEventView){ INF_CHAT_EVENT_DELIVERED, .number = number,
                                                    .transport = transport }));
}

/* Reports a direct message. The caller marks an incoming one as read. */
void
inf_chat_feed_add_mail (InfChatFeed *feed, const InfChatMail *mail)
{
  InfChatEventView event = { .time_unix = mail->time_unix_us, .has_history = TRUE };

  event.is_history = !feed->started_unix_us && (mail->is_outgoing || !mail->is_pending);
  if (mail->is_outgoing)
    {
      event.target = mail->peer_name;
      event.is_away = feed->started_unix_us && !inf_chat_roster_get (feed->members, &mail->peer);
      await_delivery (feed, mail->message);
    }
  else
    event.name = mail->peer_name;
  /* Unread messages come last, where the user sees them. */
  report (feed, event.is_history ? mail->time_unix_us : G_MAXINT64,
          inf_chat_event_new_message (mail->message, event, own_id (feed)));
  if (mail->is_outgoing && !mail->is_pending)
    inf_chat_feed_mark_delivered (feed, mail->message->number, NULL);
}

/* Reports the history and the unread direct messages. Later events are reported at once. */
void
inf_chat_feed_start (InfChatFeed *feed)
{
  InfChatMailbox *mailbox = inf_chat_direct_get_mailbox (inf_chat_get_direct (feed->chat));
  g_autoptr (GPtrArray) mails = inf_chat_mailbox_list (mailbox, feed->room);

  for (guint i = 0; i < mails->len; i++)
    inf_chat_feed_add_mail (feed, mails->pdata[i]);
  feed->started_unix_us = g_get_real_time ();
  flush_held (feed);
  for (guint i = 0; i < mails->len; i++)
    {
      const InfChatMail *mail = mails->pdata[i];

      if (mail->is_pending && !mail->is_outgoing)
        inf_chat_mailbox_complete (mailbox, mail);
    }
}

const InfChatRoster *
inf_chat_feed_get_members (const InfChatFeed *feed)
{
  return feed->members;
}

/* Reports that @member is in the room, unless that and its display name are known. */
void
inf_chat_feed_add_member (InfChatFeed *feed, const InfChatMember *member)
{
  const InfChatMember *known = inf_chat_roster_get (feed->members, &member->id);
  gboolean is_new = !known || g_strcmp0 (known->display_name, member->display_name) != 0;

  inf_chat_roster_put (feed->members, &member->id, member->name, member->display_name,
                       member->since_unix_us);
  if (is_new)
    report (feed, G_MAXINT64,
            inf_chat_event_new_member (member, INF_CHAT_EVENT_PRESENT, own_id (feed)));
}

void
inf_chat_feed_remove_member (InfChatFeed *feed, const InfPeerId *id)
{
  const InfChatMember *member = inf_chat_roster_get (feed->members, id);

  if (!member)
    return;
  report (feed, G_MAXINT64, inf_chat_event_new_member (member, INF_CHAT_EVENT_LEFT, own_id (feed)));
  inf_chat_roster_remove (feed->members, id);
}

/**
 * inf_chat_feed_find_node:
 * @text: a node's name or id; display names are not unique, and never match
 * @error: as for inf_node_name_resolve()
 *
 * Returns: (transfer full) (nullable): the node's name
 */
char *
inf_chat_feed_find_node (const InfChatFeed *feed, const char *text, InfPeerId *ret_id,
                         GError **error)
{
  const InfMembership *membership = inf_chat_get_membership (feed->chat);

  if (!inf_node_name_resolve (membership, text, ret_id, error))
    return NULL;
  const char *name = inf_membership_get_name (membership, ret_id);
  return name ? g_strdup (name) : inf_peer_id_to_short (ret_id);
}
