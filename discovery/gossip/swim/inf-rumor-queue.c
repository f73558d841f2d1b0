#include "discovery/gossip/swim/inf-rumor-queue.h"

/* A node sends an update (a rumor) to a few peers at once, then repeats it for a number of
 * rounds that is logarithmic in the grid size (Das, Gupta, Motivala, 2002, section 4.1). The
 * last rounds send only the update's version (a brief).
 *
 * Each class of updates has one queue per transmit count, so the cost of filling a datagram does
 * not depend on the number of queued items. */
#define FIRST_TRANSMITS 4
#define TRANSMITS_PER_ROUND 3
#define MAX_TRANSMITS 48

/* If the number of updates still waiting for their first transmission exceeds this, only the
 * updates' versions (briefs) are sent. Receivers then request the missing updates at their own
 * pace. */
#define MANY_UNSENT 6
/* If a class has more urgent updates than this, for example when 100 nodes join at once, only
 * their versions (briefs) are sent. Full updates would be mostly duplicates and overload the
 * receivers. The limit is per class, so that a burst of failure reports does not affect peer
 * records. */
#define MANY_URGENT 24

/* The space in a datagram that failure reports and their denials may use while other updates are
 * queued too. */
#define LIVENESS_QUOTA_BYTES 370
#define BRIEFS_QUOTA_BYTES 480
#define ITEM_OVERHEAD_BYTES 2
#define MAX_ITEMS 3
#define MAX_LIVENESS_ITEMS 12

/* The limit on queued updates that are skipped while filling a datagram, because they are too
 * large or not meant for the recipient. At this limit, filling stops. */
#define MAX_SKIPPED 16

typedef struct _Item Item;

struct _Item
{
  InfRumor rumor;
  guint n_transmits;
  GList link;
  Item *next_of_subject;
};

typedef struct
{
  GQueue by_transmits[MAX_TRANSMITS];
  GHashTable *by_subject; /* short peer ID → first Item about that peer */
  guint n_items;
  guint n_urgent;
} Lane;

struct _InfRumorQueue
{
  Lane lanes[INF_RUMOR_N_CLASSES];
  guint n_items;
  guint n_urgent;
  guint n_urgent_unsent;
};

static void
item_free (Item *item)
{
  g_clear_pointer (&item->rumor.full, g_bytes_unref);
  g_clear_pointer (&item->rumor.brief, g_bytes_unref);
  g_free (item);
}

InfRumorQueue *
inf_rumor_queue_new (void)
{
  InfRumorQueue *rumors = g_new0 (InfRumorQueue, 1);

  for (guint i = 0; i < INF_RUMOR_N_CLASSES; i++)
    rumors->lanes[i].by_subject = g_hash_table_new (g_int64_hash, g_int64_equal);
  return rumors;
}

void
inf_rumor_queue_free (InfRumorQueue *rumors)
{
  if (!rumors)
    return;
  for (guint i = 0; i < INF_RUMOR_N_CLASSES; i++)
    {
      for (guint sent = 0; sent < MAX_TRANSMITS; sent++)
        for (GList *link = rumors->lanes[i].by_transmits[sent].head, *next; link; link = next)
          {
            next = link->next;
            item_free (link->data);
          }
      g_hash_table_unref (rumors->lanes[i].by_subject);
    }
  g_free (rumors);
}

guint
inf_rumor_queue_get_size (const InfRumorQueue *rumors)
{
  return rumors->n_items;
}

/**
 * inf_rumor_queue_count_urgent:
 *
 * Returns the number of queued updates that need extra datagrams because they cannot wait to be
 * piggybacked on probes.
 */
guint
inf_rumor_queue_count_urgent (const InfRumorQueue *rumors)
{
  return rumors->n_urgent;
}

/**
 * inf_rumor_queue_count_unsent:
 *
 * Returns the number of urgent updates that have not been sent to any peer yet.
 */
guint
inf_rumor_queue_count_unsent (const InfRumorQueue *rumors)
{
  return rumors->n_urgent_unsent;
}

/* Counts @item in the queue's size counters if @by is 1, or removes it from them if @by is -1. */
static void
count (InfRumorQueue *rumors, const Item *item, int by)
{
  Lane *lane = &rumors->lanes[item->rumor.class];

  lane->n_items += by;
  lane->n_urgent += item->rumor.is_urgent ? by : 0;
  rumors->n_items += by;
  rumors->n_urgent += item->rumor.is_urgent ? by : 0;
  rumors->n_urgent_unsent += item->rumor.is_urgent && item->n_transmits == 0 ? by : 0;
}

static void
unlink_from_subject (Lane *lane, Item *item)
{
  Item *first = g_hash_table_lookup (lane->by_subject, &item->rumor.subject);

  if (first != item)
    {
      while (first->next_of_subject != item)
        first = first->next_of_subject;
      first->next_of_subject = item->next_of_subject;
    }
  else if (item->next_of_subject)
    {
      /* The hash table key points into the item, so the key must be replaced too. */
      Item *next = item->next_of_subject;
      g_hash_table_replace (lane->by_subject, &next->rumor.subject, next);
    }
  else
    g_hash_table_remove (lane->by_subject, &item->rumor.subject);
}

static void
remove_item (InfRumorQueue *rumors, Item *item)
{
  Lane *lane = &rumors->lanes[item->rumor.class];

  unlink_from_subject (lane, item);
  g_queue_unlink (&lane->by_transmits[item->n_transmits], &item->link);
  count (rumors, item, -1);
  item_free (item);
}

static void
remove_same (InfRumorQueue *rumors, const InfRumor *rumor)
{
  Item *item = g_hash_table_lookup (rumors->lanes[rumor->class].by_subject, &rumor->subject);

  while (item && item->rumor.key != rumor->key)
    item = item->next_of_subject;
  if (item)
    remove_item (rumors, item);
}

/**
 * inf_rumor_queue_put:
 *
 * Queues a copy of @rumor, replacing any rumor with the same class, subject and key.
 */
void
inf_rumor_queue_put (InfRumorQueue *rumors, const InfRumor *rumor)
{
  Lane *lane = &rumors->lanes[rumor->class];
  Item *item = g_new0 (Item, 1);

  remove_same (rumors, rumor);
  item->rumor = *rumor;
  item->rumor.full = rumor->full ? g_bytes_ref (rumor->full) : NULL;
  item->rumor.brief = rumor->brief ? g_bytes_ref (rumor->brief) : NULL;
  item->link.data = item;
  item->next_of_subject = g_hash_table_lookup (lane->by_subject, &rumor->subject);
  g_hash_table_replace (lane->by_subject, &item->rumor.subject, item);
  g_queue_push_tail_link (&lane->by_transmits[0], &item->link);
  count (rumors, item, 1);
}

/**
 * inf_rumor_queue_drop:
 *
 * Removes the queued updates of @class about the peer with the short ID @subject.
 */
void
inf_rumor_queue_drop (InfRumorQueue *rumors, InfRumorClass class, guint64 subject)
{
  Item *item;

  while ((item = g_hash_table_lookup (rumors->lanes[class].by_subject, &subject)))
    remove_item (rumors, item);
}

/**
 * inf_rumor_queue_drop_subject:
 *
 * Removes all queued updates about the peer with the short ID @subject.
 */
void
inf_rumor_queue_drop_subject (InfRumorQueue *rumors, guint64 subject)
{
  for (guint i = 0; i < INF_RUMOR_N_CLASSES; i++)
    inf_rumor_queue_drop (rumors, (InfRumorClass)i, subject);
}

static guint
count_bits (guint n)
{
  return n == 0 ? 0 : g_bit_storage (n);
}

static guint
max_transmits (const Item *item, guint n_live)
{
  guint n_bits = count_bits (n_live);

  if (!item->rumor.is_urgent)
    return n_bits + 2;
  return MIN (MAX_TRANSMITS - 1, FIRST_TRANSMITS + TRANSMITS_PER_ROUND * (1 + (n_bits + 2) / 3));
}

static guint
max_full_transmits (guint n_live)
{
  return FIRST_TRANSMITS + TRANSMITS_PER_ROUND * ((count_bits (n_live) + 2) / 4);
}

/* The part of a datagram that is being filled with updates of one InfRumorClass. */
typedef struct
{
  InfRumorClass class;
  guint64 recipient;
  guint max_items;
  guint max_full; /* how many times an update is sent in full */
  gboolean is_crowded;
  gboolean only_briefs;
  GPtrArray *list;
  GByteArray *briefs;
  GPtrArray *sent; /* the Items that were added to the datagram */
  gsize space_bytes;
} Portion;

/* Returns whether @item is worth sending to the recipient. A peer does not need its own record.
 * It does need reports that it has failed, so that it can deny them. */
static gboolean
is_for_recipient (const Portion *portion, const Item *item)
{
  return portion->class == INF_RUMOR_LIVENESS || item->rumor.subject != portion->recipient;
}

static gboolean
add_full (Portion *portion, const Item *item)
{
  gsize size = g_bytes_get_size (item->rumor.full) + ITEM_OVERHEAD_BYTES;

  if (size > portion->space_bytes || portion->list->len >= portion->max_items)
    return FALSE;
  portion->space_bytes -= size;
  g_ptr_array_add (portion->list, g_bytes_ref (item->rumor.full));
  return TRUE;
}

static gboolean
add_brief (Portion *portion, const Item *item)
{
  gsize size;
  const guint8 *data = g_bytes_get_data (item->rumor.brief, &size);
  gsize needed = size + (portion->briefs->len == 0 ? ITEM_OVERHEAD_BYTES + 1 : 0);

  if (needed > portion->space_bytes || portion->briefs->len + size > BRIEFS_QUOTA_BYTES)
    return FALSE;
  if (portion->briefs->len == 0)
    g_byte_array_append (portion->briefs, &(guint8){ INF_RUMOR_BRIEFS }, 1);
  g_byte_array_append (portion->briefs, data, (guint)size);
  portion->space_bytes -= needed;
  return TRUE;
}

static gboolean
add_to_portion (Portion *portion, const Item *item)
{
  const InfRumor *rumor = &item->rumor;
  gboolean wants_full
      = rumor->full && item->n_transmits < portion->max_full && !portion->only_briefs;

  if (!is_for_recipient (portion, item))
    return FALSE;
  if (wants_full || !rumor->brief)
    return add_full (portion, item);
  return add_brief (portion, item);
}

static void
fill_portion (const Lane *lane, Portion *portion)
{
  guint n_skipped = 0;

  portion->only_briefs = portion->is_crowded || lane->by_transmits[0].length > MANY_UNSENT;
  for (guint sent = 0; sent < MAX_TRANSMITS; sent++)
    for (const GList *link = lane->by_transmits[sent].head; link; link = link->next)
      {
        if (add_to_portion (portion, link->data))
          g_ptr_array_add (portion->sent, link->data);
        else if (++n_skipped == MAX_SKIPPED)
          return;
      }
}

static void
count_transmits (InfRumorQueue *rumors, const Portion *portion, guint n_live)
{
  Lane *lane = &rumors->lanes[portion->class];

  for (guint i = 0; i < portion->sent->len; i++)
    {
      Item *item = g_ptr_array_index (portion->sent, i);
      if (item->n_transmits + 1 >= max_transmits (item, n_live))
        {
          remove_item (rumors, item);
          continue;
        }
      g_queue_unlink (&lane->by_transmits[item->n_transmits], &item->link);
      count (rumors, item, -1);
      item->n_transmits++;
      count (rumors, item, 1);
      g_queue_push_tail_link (&lane->by_transmits[item->n_transmits], &item->link);
    }
}

/* Adds the items of @class that fit in @space_bytes, and returns the remaining space. */
static gsize
take_class (InfRumorQueue *rumors, InfRumorClass class, guint64 recipient, guint n_live,
            gsize space_bytes, GPtrArray *list)
{
  g_autoptr (GByteArray) briefs = g_byte_array_new ();
  g_autoptr (GPtrArray) sent = g_ptr_array_new ();
  Portion portion = {
    .class = class,
    .recipient = recipient,
    .max_items = class == INF_RUMOR_LIVENESS ? MAX_LIVENESS_ITEMS : MAX_ITEMS,
    .max_full = max_full_transmits (n_live),
    .is_crowded = rumors->lanes[class].n_urgent > MANY_URGENT,
    .list = list,
    .briefs = briefs,
    .sent = sent,
    .space_bytes = space_bytes,
  };

  fill_portion (&rumors->lanes[class], &portion);
  count_transmits (rumors, &portion, n_live);
  if (briefs->len > 0)
    g_ptr_array_add (list, g_bytes_new (briefs->data, briefs->len));
  return portion.space_bytes;
}

/**
 * inf_rumor_queue_take:
 * @recipient: the recipient's short ID; updates about the recipient are skipped, except those of
 *   class %INF_RUMOR_LIVENESS
 * @lists: (element-type GBytes): the output list for each class
 *
 * Selects up to @space_bytes of updates for one datagram. Updates that have now been sent often
 * enough are removed from the queue.
 *
 * Returns: the number of items added
 */
guint
inf_rumor_queue_take (InfRumorQueue *rumors, guint64 recipient, guint n_live, gsize space_bytes,
                      GPtrArray *lists[INF_RUMOR_N_CLASSES])
{
  guint n_before = 0, n_after = 0;

  if (rumors->n_items == 0)
    return 0;
  for (guint i = 0; i < INF_RUMOR_N_CLASSES; i++)
    n_before += lists[i]->len;
  gboolean has_others = rumors->n_items > rumors->lanes[INF_RUMOR_LIVENESS].n_items;
  gsize quota = has_others ? MIN (space_bytes, LIVENESS_QUOTA_BYTES) : space_bytes;
  gsize unused = take_class (rumors, INF_RUMOR_LIVENESS, recipient, n_live, quota,
                             lists[INF_RUMOR_LIVENESS]);
  space_bytes -= quota - unused;
  space_bytes = take_class (rumors, INF_RUMOR_STATEMENT, recipient, n_live, space_bytes,
                            lists[INF_RUMOR_STATEMENT]);
  take_class (rumors, INF_RUMOR_RECORDS, recipient, n_live, space_bytes, lists[INF_RUMOR_RECORDS]);
  for (guint i = 0; i < INF_RUMOR_N_CLASSES; i++)
    n_after += lists[i]->len;
  return n_after - n_before;
}
