#include "discovery/gossip/swim/inf-rumor-queue.h"

/* How often one node tells one thing: at once to a few, then in rounds, whose number grows with the
 * logarithm of the grid's size (Das, Gupta, Motivala, 2002, section 4.1). In the last of them
 * nearly everybody has it, and a brief is enough.
 *
 * The items of a class wait in one queue for each number of times that they were told, so that to
 * take some costs no more than what is taken, however many wait. */
#define FIRST_TELLINGS 4
#define TELLINGS_PER_ROUND 3
#define MAX_TELLINGS 48

/* Above so many that nobody was told yet, briefs must do: whoever lacks the news asks for as much
 * of it as it can take. */
#define MANY_UNTOLD 6
/* As when a hundred nodes meet: records in full, to those who have most of them, would be all they
 * have time for. What waits of other classes does not count: a hail of accusations is no reason to
 * have everybody ask for the one record that has changed. */
#define MANY_URGENT 24

/* Of a datagram. Liveness goes first, but not beyond its quota where others wait. */
#define LIVENESS_QUOTA_BYTES 370
#define BRIEFS_QUOTA_BYTES 480
#define ITEM_OVERHEAD_BYTES 2
#define MAX_ITEMS 3
#define MAX_LIVENESS_ITEMS 12

/* How many items that don't fit, or are not for this recipient, are passed over. */
#define MAX_PASSED_OVER 16

typedef struct _Item Item;

struct _Item
{
  InfRumor rumor;
  guint n_told;
  GList link;
  Item *next_of_subject;
};

typedef struct
{
  GQueue by_told[MAX_TELLINGS];
  GHashTable *by_subject; /* guint64 → the first Item about it */
  guint n_items;
  guint n_urgent;
} Lane;

struct _InfRumorQueue
{
  Lane lanes[INF_RUMOr_N_CLASSES];
  guint n_items;
  guint n_urgent;
  guint n_urgent_untold;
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

  for (guint i = 0; i < INF_RUMOr_N_CLASSES; i++)
    rumors->lanes[i].by_subject = g_hash_table_new (g_int64_hash, g_int64_equal);
  return rumors;
}

void
inf_rumor_queue_free (InfRumorQueue *rumors)
{
  if (!rumors)
    return;
  for (guint i = 0; i < INF_RUMOr_N_CLASSES; i++)
    {
      for (guint told = 0; told < MAX_TELLINGS; told++)
        for (GList *link = rumors->lanes[i].by_told[told].head, *next; link; link = next)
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
 * Returns: how many items should not wait for what is sent anyway
 */
guint
inf_rumor_queue_count_urgent (const InfRumorQueue *rumors)
{
  return rumors->n_urgent;
}

/**
 * inf_rumor_queue_count_untold:
 *
 * Returns: how many of them nobody was told yet
 */
guint
inf_rumor_queue_count_untold (const InfRumorQueue *rumors)
{
  return rumors->n_urgent_untold;
}

/* Counts @item in (@by is 1) or out (-1), as it stands. */
static void
count (InfRumorQueue *rumors, const Item *item, int by)
{
  Lane *lane = &rumors->lanes[item->rumor.class];

  lane->n_items += by;
  lane->n_urgent += item->rumor.is_urgent ? by : 0;
  rumors->n_items += by;
  rumors->n_urgent += item->rumor.is_urgent ? by : 0;
  rumors->n_urgent_untold += item->rumor.is_urgent && item->n_told == 0 ? by : 0;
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
      /* The table's key lies in the item that it leads to. */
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
  g_queue_unlink (&lane->by_told[item->n_told], &item->link);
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
 * @rumor: (transfer none): news; replaces what has the same class, subject and key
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
  g_queue_push_tail_link (&lane->by_told[0], &item->link);
  count (rumors, item, 1);
}

/**
 * inf_rumor_queue_drop:
 * @class: which news
 * @subject: whom nothing of this class is told about any more
 */
void
inf_rumor_queue_drop (InfRumorQueue *rumors, InfRumorClass class, guint64 subject)
{
  Item *item;

  while ((item = g_hash_table_lookup (rumors->lanes[class].by_subject, &subject)))
    remove_item (rumors, item);
}

/**
 * inf_rumor_queue_forget:
 * @subject: whom nothing is told about any more
 */
void
inf_rumor_queue_forget (InfRumorQueue *rumors, guint64 subject)
{
  for (guint i = 0; i < INF_RUMOr_N_CLASSES; i++)
    inf_rumor_queue_drop (rumors, (InfRumorClass)i, subject);
}

static guint
count_bits (guint n)
{
  return n == 0 ? 0 : g_bit_storage (n);
}

static guint
max_tellings (const Item *item, guint n_live)
{
  guint n_bits = count_bits (n_live);

  if (!item->rumor.is_urgent)
    return n_bits + 2;
  return MIN (MAX_TELLINGS - 1, FIRST_TELLINGS + TELLINGS_PER_ROUND * (1 + (n_bits + 2) / 3));
}

static guint
max_full_tellings (guint n_live)
{
  return FIRST_TELLINGS + TELLINGS_PER_ROUND * ((count_bits (n_live) + 2) / 4);
}

/* One class's part of one datagram. */
typedef struct
{
  InfRumorClass class;
  guint64 recipient;
  guint max_items;
  guint max_full; /* tellings */
  gboolean is_crowded;
  gboolean only_briefs;
  GPtrArray *list;
  GByteArray *briefs;
  GPtrArray *told; /* the Items in either */
  gsize room_bytes;
} Portion;

/* Nobody needs its own word, but whoever is accused must hear of it, to object. */
static gboolean
is_for_recipient (const Portion *portion, const Item *item)
{
  return portion->class == INF_RUMOr_LIVENESS || item->rumor.subject != portion->recipient;
}

static gboolean
tell_full (Portion *portion, const Item *item)
{
  gsize size = g_bytes_get_size (item->rumor.full) + ITEM_OVERHEAD_BYTES;

  if (size > portion->room_bytes || portion->list->len >= portion->max_items)
    return FALSE;
  portion->room_bytes -= size;
  g_ptr_array_add (portion->list, g_bytes_ref (item->rumor.full));
  return TRUE;
}

static gboolean
tell_brief (Portion *portion, const Item *item)
{
  gsize size;
  const guint8 *data = g_bytes_get_data (item->rumor.brief, &size);
  gsize needed = size + (portion->briefs->len == 0 ? ITEM_OVERHEAD_BYTES + 1 : 0);

  if (needed > portion->room_bytes || portion->briefs->len + size > BRIEFS_QUOTA_BYTES)
    return FALSE;
  if (portion->briefs->len == 0)
    g_byte_array_append (portion->briefs, &(guint8){ INF_RUMOr_BRIEFS }, 1);
  g_byte_array_append (portion->briefs, data, (guint)size);
  portion->room_bytes -= needed;
  return TRUE;
}

static gboolean
add_to_portion (Portion *portion, const Item *item)
{
  const InfRumor *rumor = &item->rumor;
  gboolean wants_full = rumor->full && item->n_told < portion->max_full && !portion->only_briefs;

  if (!is_for_recipient (portion, item))
    return FALSE;
  if (wants_full || !rumor->brief)
    return tell_full (portion, item);
  return tell_brief (portion, item);
}

static void
fill_portion (const Lane *lane, Portion *portion)
{
  guint n_passed_over = 0;

  portion->only_briefs = portion->is_crowded || lane->by_told[0].length > MANY_UNTOLD;
  for (guint told = 0; told < MAX_TELLINGS; told++)
    for (const GList *link = lane->by_told[told].head; link; link = link->next)
      {
        if (add_to_portion (portion, link->data))
          g_ptr_array_add (portion->told, link->data);
        else if (++n_passed_over == MAX_PASSED_OVER)
          return;
      }
}

static void
count_tellings (InfRumorQueue *rumors, const Portion *portion, guint n_live)
{
  Lane *lane = &rumors->lanes[portion->class];

  for (guint i = 0; i < portion->told->len; i++)
    {
      Item *item = g_ptr_array_index (portion->told, i);
      if (item->n_told + 1 >= max_tellings (item, n_live))
        {
          remove_item (rumors, item);
          continue;
        }
      g_queue_unlink (&lane->by_told[item->n_told], &item->link);
      count (rumors, item, -1);
      item->n_told++;
      count (rumors, item, 1);
      g_queue_push_tail_link (&lane->by_told[item->n_told], &item->link);
    }
}

/* Tells what fits in @room_bytes; returns how much of them is left. */
static gsize
take_class (InfRumorQueue *rumors, InfRumorClass class, guint64 recipient, guint n_live,
            gsize room_bytes, GPtrArray *list)
{
  g_autoptr (GByteArray) briefs = g_byte_array_new ();
  g_autoptr (GPtrArray) told = g_ptr_array_new ();
  Portion portion = {
    .class = class,
    .recipient = recipient,
    .max_items = class == INF_RUMOr_LIVENESS ? MAX_LIVENESS_ITEMS : MAX_ITEMS,
    .max_full = max_full_tellings (n_live),
    .is_crowded = rumors->lanes[class].n_urgent > MANY_URGENT,
    .list = list,
    .briefs = briefs,
    .told = told,
    .room_bytes = room_bytes,
  };

  fill_portion (&rumors->lanes[class], &portion);
  count_tellings (rumors, &portion, n_live);
  if (briefs->len > 0)
    g_ptr_array_add (list, g_bytes_new (briefs->data, briefs->len));
  return portion.room_bytes;
}

/**
 * inf_rumor_queue_take:
 * @rumors: rumors; what was told often enough is dropped
 * @recipient: who is told; nothing is told to the one it is about, except of liveness
 * @n_live: how many nodes are live
 * @room_bytes: how much fits
 * @lists: (element-type GBytes): for each class, where its news is added
 *
 * Returns: how many items were added
 */
guint
inf_rumor_queue_take (InfRumorQueue *rumors, guint64 recipient, guint n_live, gsize room_bytes,
                       GPtrArray *lists[INF_RUMOr_N_CLASSES])
{
  guint n_before = 0, n_after = 0;

  if (rumors->n_items == 0)
    return 0;
  for (guint i = 0; i < INF_RUMOr_N_CLASSES; i++)
    n_before += lists[i]->len;
  gboolean has_others = rumors->n_items > rumors->lanes[INF_RUMOr_LIVENESS].n_items;
  gsize quota = has_others ? MIN (room_bytes, LIVENESS_QUOTA_BYTES) : room_bytes;
  gsize unused = take_class (rumors, INF_RUMOr_LIVENESS, recipient, n_live, quota,
                             lists[INF_RUMOr_LIVENESS]);
  room_bytes -= quota - unused;
  room_bytes = take_class (rumors, INF_RUMOr_REVOCATIONS, recipient, n_live, room_bytes,
                           lists[INF_RUMOr_REVOCATIONS]);
  take_class (rumors, INF_RUMOr_RECORDS, recipient, n_live, room_bytes,
              lists[INF_RUMOr_RECORDS]);
  for (guint i = 0; i < INF_RUMOr_N_CLASSES; i++)
    n_after += lists[i]->len;
  return n_after - n_before;
}
