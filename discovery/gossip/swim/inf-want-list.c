#include "discovery/gossip/swim/inf-want-list.h"

#include "common/inf-backoff.h"

/* A want is a peer record that this node is missing. It goes through these states:
 *
 *   announced ──→ waiting ──→ requested ──→ received, or dropped after MAX_TRIES
 *                    ↑            │ timeout, or another source announces it
 *                    └────────────┘ after the minimum wait
 *
 * The minimum wait doubles with each attempt. This avoids duplicate requests when all nodes are
 * overloaded, because replies then take seconds and many sources announce the same record. */
#define MAX_OUTSTANDING 64
#define RETRY_US (500 * G_GINT64_CONSTANT (1000))
#define MAX_TRIES 5
static const InfBackoff min_wait = { .first_us = 150 * G_TIME_SPAN_MILLISECOND,
                                     .factor = 2,
                                     .max_us = 2400 * G_TIME_SPAN_MILLISECOND };

/* The most missing records that are tracked. Further ones are ignored until a later comparison
 * of peer lists finds them again. */
#define MAX_ITEMS 4096

/* The maximum number of waiting requests that are scanned to build one batch for the same
 * source. */
#define MAX_SCANNED 256

typedef struct
{
  guint64 item;
  guint64 source;
  gboolean is_requested;
  gint64 requested_us;
  guint n_tries;
  GList link;
} Want;

struct _InfWantList
{
  GHashTable *by_item; /* short peer ID (guint64) → Want */
  GQueue waiting;
  GQueue requested; /* Wants that await a reply, oldest request first */
};

InfWantList *
inf_want_list_new (void)
{
  InfWantList *wants = g_new0 (InfWantList, 1);

  wants->by_item = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, g_free);
  return wants;
}

void
inf_want_list_free (InfWantList *wants)
{
  if (!wants)
    return;
  g_hash_table_unref (wants->by_item);
  g_free (wants);
}

guint
inf_want_list_get_size (const InfWantList *wants)
{
  return g_hash_table_size (wants->by_item);
}

/**
 * inf_want_list_get_deadline_us:
 *
 * Returns when to call inf_want_list_take() again after it returned %FALSE, or %G_MAXINT64 if no
 * request is outstanding.
 */
gint64
inf_want_list_get_deadline_us (const InfWantList *wants)
{
  if (wants->requested.length == 0)
    return G_MAXINT64;
  const Want *oldest = wants->requested.head->data;
  return oldest->requested_us + RETRY_US;
}

static void
requeue (InfWantList *wants, Want *want)
{
  g_queue_unlink (&wants->requested, &want->link);
  want->is_requested = FALSE;
  g_queue_push_tail_link (&wants->waiting, &want->link);
}

/**
 * inf_want_list_add:
 *
 * Notes that the record of the peer with the short ID @item is missing, and that it can be
 * requested from the peer @source.
 */
void
inf_want_list_add (InfWantList *wants, guint64 item, guint64 source, gint64 now_us)
{
  Want *want = g_hash_table_lookup (wants->by_item, &item);

  if (want)
    {
      gboolean is_other = want->source != source;
      want->source = source;
      if (is_other && want->is_requested
          && now_us - want->requested_us >= inf_backoff_get_delay_us (&min_wait, want->n_tries - 1))
        requeue (wants, want);
      return;
    }
  if (g_hash_table_size (wants->by_item) >= MAX_ITEMS)
    return;
  want = g_new0 (Want, 1);
  want->item = item;
  want->source = source;
  want->link.data = want;
  g_hash_table_insert (wants->by_item, &want->item, want);
  g_queue_push_tail_link (&wants->waiting, &want->link);
}

/**
 * inf_want_list_remove:
 *
 * Stops requesting the record of the peer @item, because it has arrived or is no longer needed.
 */
void
inf_want_list_remove (InfWantList *wants, guint64 item)
{
  Want *want = g_hash_table_lookup (wants->by_item, &item);

  if (!want)
    return;
  g_queue_unlink (want->is_requested ? &wants->requested : &wants->waiting, &want->link);
  g_hash_table_remove (wants->by_item, &item);
}

static void
expire (InfWantList *wants, gint64 now_us)
{
  while (wants->requested.length > 0)
    {
      Want *oldest = wants->requested.head->data;
      if (now_us - oldest->requested_us < RETRY_US)
        return;
      if (oldest->n_tries >= MAX_TRIES)
        inf_want_list_remove (wants, oldest->item);
      else
        requeue (wants, oldest);
    }
}

/**
 * inf_want_list_take:
 * @ret_source: (out): the peer to send the request to
 * @items: (element-type guint64): filled with the short IDs of up to @max_items peers whose records
 *   to request
 *
 * Takes the next batch of requests. Call this until it returns %FALSE.
 */
gboolean
inf_want_list_take (InfWantList *wants, gint64 now_us, guint max_items, guint64 *ret_source,
                    GArray *items)
{
  guint n_scanned = 0;

  g_array_set_size (items, 0);
  expire (wants, now_us);
  if (wants->waiting.length == 0 || wants->requested.length >= MAX_OUTSTANDING)
    return FALSE;
  guint n_free = MIN (max_items, MAX_OUTSTANDING - wants->requested.length);
  *ret_source = ((const Want *)wants->waiting.head->data)->source;
  for (GList *link = wants->waiting.head, *next; link && items->len < n_free; link = next)
    {
      Want *want = link->data;
      next = link->next;
      if (n_scanned++ == MAX_SCANNED)
        break;
      if (want->source != *ret_source)
        continue;
      g_array_append_val (items, want->item);
      g_queue_unlink (&wants->waiting, link);
      want->is_requested = TRUE;
      want->requested_us = now_us;
      want->n_tries++;
      g_queue_push_tail_link (&wants->requested, link);
    }
  return TRUE;
}
