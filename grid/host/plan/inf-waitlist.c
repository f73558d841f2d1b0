#include "grid/host/plan/inf-waitlist.h"

/* Decides which submitter gets a host's next free slots. It does no I/O. Each submitter has one
 * entry. Entries are ordered by a queue number (ticket) that is the same on every host, not by
 * arrival (Lamport 1974, "A new solution of Dijkstra's concurrent programming problem"). If they
 * were ordered by arrival, hosts could reserve their slots for different jobs, and no job would
 * start.
 *
 *   WAITING ──a slot is free──▶ RESERVED ──1 minute──▶ PASSED OVER ──1 minute──▶ WAITING
 *
 * Reservations expire because they are unpaid, and a job may wait days for its other hosts. A new
 * ticket starts a new reservation, so a submitter is also passed over while its quota is used
 * up.
 *
 * An array refills each slot as it becomes free, so a minute is too short to collect many of them.
 * An entry that is passed over therefore still holds back batches, for one of their slices and a
 * minute. That window opens when the ticket arrives, which is at the same time on all hosts. */

/* A submitter holds back batches for at most one part in this many of the time. */
#define HOLD_DIVISOR 3

typedef struct
{
  gint64 held_us;   /* when it held back the latest batch; 0 if it let that pass */
  gint64 repaid_us; /* when enough time will have passed to make up for its holds */
} Holds;

typedef struct
{
  InfPeerId submitter;
  guint64 ticket;
  guint slots;
  gint64 arrived_us;
  gint64 renewed_us;
  gint64 reserved_until_us; /* when the reservation expires; 0 if none yet */
  gboolean holds_free_slots;
} Entry;

struct _InfWaitlist
{
  GArray *entries;   /* one Entry per submitter, in queue order */
  GHashTable *holds; /* InfPeerId → Holds; it outlasts entries, so new tickets gain nothing */
  InfQuotas *quotas;
  gint64 now_us;
};

/* @quotas must outlive the result. */
InfWaitlist *
inf_waitlist_new (InfQuotas *quotas)
{
  InfWaitlist *list = g_new0 (InfWaitlist, 1);

  list->entries = g_array_new (FALSE, FALSE, sizeof (Entry));
  list->holds = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  list->quotas = quotas;
  return list;
}

void
inf_waitlist_free (InfWaitlist *list)
{
  if (!list)
    return;
  g_array_unref (list->entries);
  g_hash_table_unref (list->holds);
  g_free (list);
}

gboolean
inf_waitlist_is_empty (const InfWaitlist *list)
{
  return list->entries->len == 0;
}

gboolean
inf_waitlist_has_other (const InfWaitlist *list, const InfPeerId *submitter)
{
  for (guint i = 0; i < list->entries->len; i++)
    if (!inf_peer_id_equal (&g_array_index (list->entries, Entry, i).submitter, submitter))
      return TRUE;
  return FALSE;
}

guint64
inf_waitlist_get_last_ticket (const InfWaitlist *list)
{
  guint n = list->entries->len;

  return n > 0 ? g_array_index (list->entries, Entry, n - 1).ticket : 0;
}

static gboolean
is_passed_over (const InfWaitlist *list, const Entry *entry)
{
  return (entry->reserved_until_us > 0 && list->now_us >= entry->reserved_until_us)
         || inf_quotas_get_blocked_us (list->quotas, &entry->submitter, INF_UNPAID_RESERVING,
                                       list->now_us)
                > 0;
}

static void
charge_until (InfWaitlist *list, gint64 now_us)
{
  const InfUsedTime used = { .unpaid_us[INF_UNPAID_RESERVING] = now_us - list->now_us };

  for (guint i = 0; i < list->entries->len; i++)
    {
      const Entry *entry = &g_array_index (list->entries, Entry, i);

      if (entry->holds_free_slots)
        inf_quotas_charge (list->quotas, &entry->submitter, &used, now_us);
    }
  list->now_us = now_us;
}

/**
 * inf_waitlist_count_ahead:
 *
 * Returns: the number of slots wanted by entries ahead of @submitter; a submitter without an entry
 * is last
 */
guint
inf_waitlist_count_ahead (const InfWaitlist *list, const InfPeerId *submitter)
{
  const Holds *holds = g_hash_table_lookup (list->holds, submitter);
  /* It must be able to take the slots that an array behind it has to leave free. */
  gboolean is_holding
      = holds && holds->held_us > 0 && list->now_us < holds->held_us + INF_WAITLIST_TIMEOUT_US;
  guint slots = 0;

  for (guint i = 0; i < list->entries->len; i++)
    {
      const Entry *entry = &g_array_index (list->entries, Entry, i);
      gboolean is_own = inf_peer_id_equal (&entry->submitter, submitter);

      if (is_passed_over (list, entry) && !(is_own && is_holding))
        continue;
      if (is_own)
        break;
      slots += entry->slots;
    }
  return slots;
}

static gboolean
try_hold (InfWaitlist *list, const Entry *entry, gint64 slice_us)
{
  gint64 window_us = slice_us + INF_WAITLIST_TIMEOUT_US, period_us = INF_WAITLIST_TIMEOUT_US;
  Holds *holds = g_hash_table_lookup (list->holds, &entry->submitter);

  if (!holds)
    {
      holds = g_new0 (Holds, 1);
      g_hash_table_insert (list->holds, inf_peer_id_copy (&entry->submitter), holds);
    }
  /* Rounding keeps the later windows in place while the estimated slice changes. */
  while (period_us < HOLD_DIVISOR * window_us)
    period_us *= 2;
  if (holds->held_us > 0)
    holds->repaid_us
        = MAX (holds->repaid_us, holds->held_us)
          + HOLD_DIVISOR * MIN (list->now_us - holds->held_us, INF_WAITLIST_TIMEOUT_US);
  gboolean is_open = (list->now_us - entry->arrived_us) % period_us < window_us
                     && holds->repaid_us - list->now_us < 2 * HOLD_DIVISOR * window_us;
  holds->held_us = is_open ? list->now_us : 0;
  return is_open;
}

/**
 * inf_waitlist_hold_back_batch:
 * @slice_us: how long a batch of the array keeps its slots
 *
 * Like inf_waitlist_count_ahead(), for the lease request of a batch. Charges the entries that count
 * only because it is a batch.
 */
guint
inf_waitlist_hold_back_batch (InfWaitlist *list, const InfPeerId *submitter, gint64 slice_us)
{
  guint slots = inf_waitlist_count_ahead (list, submitter);

  for (guint i = 0; i < list->entries->len; i++)
    {
      const Entry *entry = &g_array_index (list->entries, Entry, i);

      if (inf_peer_id_equal (&entry->submitter, submitter))
        break;
      if (is_passed_over (list, entry) && try_hold (list, entry, slice_us))
        slots += entry->slots;
    }
  return slots;
}

static int
compare_entries (gconstpointer a, gconstpointer b)
{
  const Entry *left = a, *right = b;

  if (left->ticket != right->ticket)
    return left->ticket < right->ticket ? -1 : 1;
  return inf_peer_id_compare (&left->submitter, &right->submitter);
}

/**
 * inf_waitlist_put:
 * @slots: the number of slots that @submitter is waiting for, at most the host's total; 0 removes
 *   the submitter from the list
 * @now_us: the current monotonic time
 */
void
inf_waitlist_put (InfWaitlist *list, const InfPeerId *submitter, guint64 ticket, guint slots,
                  gint64 now_us)
{
  Entry entry = { .submitter = *submitter,
                  .ticket = ticket,
                  .slots = slots,
                  .arrived_us = now_us,
                  .renewed_us = now_us };

  charge_until (list, now_us);
  for (guint i = 0; i < list->entries->len; i++)
    {
      const Entry *old = &g_array_index (list->entries, Entry, i);

      if (!inf_peer_id_equal (&old->submitter, submitter))
        continue;
      if (old->ticket == ticket)
        {
          entry.arrived_us = old->arrived_us;
          entry.reserved_until_us = old->reserved_until_us;
        }
      g_array_remove_index (list->entries, i);
      break;
    }
  if (slots > 0)
    g_array_append_val (list->entries, entry);
  g_array_sort (list->entries, compare_entries);
}

/**
 * inf_waitlist_advance:
 * @slots_free: slots that no lease holds
 * @now_us: monotonic time
 *
 * Updates the reservations. Call this when slots or entries change, and every few seconds.
 */
void
inf_waitlist_advance (InfWaitlist *list, guint slots_free, gint64 now_us)
{
  charge_until (list, now_us);
  for (guint i = list->entries->len; i-- > 0;)
    if (now_us >= g_array_index (list->entries, Entry, i).renewed_us + INF_WAITLIST_TIMEOUT_US)
      g_array_remove_index (list->entries, i);
  for (guint i = 0; i < list->entries->len; i++)
    {
      Entry *entry = &g_array_index (list->entries, Entry, i);

      if (now_us >= entry->reserved_until_us + INF_WAITLIST_TIMEOUT_US)
        entry->reserved_until_us = 0;
      if (entry->reserved_until_us == 0 && slots_free > 0)
        entry->reserved_until_us = now_us + INF_WAITLIST_TIMEOUT_US;
      entry->holds_free_slots = slots_free > 0 && !is_passed_over (list, entry);
      if (entry->holds_free_slots)
        slots_free -= MIN (slots_free, entry->slots);
    }
}
