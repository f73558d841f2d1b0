#pragma once

#include <glib.h>

/**
 * InfRumourClass:
 * @INF_RUMOUR_LIVENESS: who does not answer, and who does: short and urgent
 * @INF_RUMOUR_REVOCATIONS: the founder's list of who was removed, the newest
 * @INF_RUMOUR_RECORDS: what peers say about themselves
 *
 * They go into a datagram in this order. Liveness leaves room where others wait; the list of
 * revocations is told so seldom that it need not.
 */
typedef enum
{
  INF_RUMOUR_LIVENESS,
  INF_RUMOUR_REVOCATIONS,
  INF_RUMOUR_RECORDS,
} InfRumourClass;

#define INF_RUMOUR_N_CLASSES 3

/* The first byte of an item that is a list of briefs; every other begins otherwise. */
#define INF_RUMOUR_BRIEFS 3

/**
 * InfRumour:
 * @class: which share of a datagram it takes
 * @subject: the hint of the peer whom it is about
 * @key: tells the items about one subject apart
 * @full: (nullable): the news itself
 * @brief: (nullable): enough to know whether one has it; all briefs of a class are of one size
 * @is_urgent: whether it is worth datagrams of its own
 *
 * News to be passed on. While it is new, @full is told; to the many who have it already by then,
 * @brief, and who lacks it asks. One of the two may be missing.
 */
typedef struct
{
  InfRumourClass class;
  guint64 subject;
  guint64 key;
  GBytes *full;
  GBytes *brief;
  gboolean is_urgent;
} InfRumour;

/**
 * InfRumourQueue:
 *
 * News that is passed on, each item a limited number of times, the least told first.
 */
typedef struct _InfRumourQueue InfRumourQueue;

InfRumourQueue *inf_rumour_queue_new (void);
void inf_rumour_queue_free (InfRumourQueue *rumours);

guint inf_rumour_queue_get_size (const InfRumourQueue *rumours);
guint inf_rumour_queue_count_urgent (const InfRumourQueue *rumours);
guint inf_rumour_queue_count_untold (const InfRumourQueue *rumours);

void inf_rumour_queue_put (InfRumourQueue *rumours, const InfRumour *rumour);
void inf_rumour_queue_drop (InfRumourQueue *rumours, InfRumourClass class, guint64 subject);
void inf_rumour_queue_forget (InfRumourQueue *rumours, guint64 subject);

guint inf_rumour_queue_take (InfRumourQueue *rumours, guint64 recipient, guint n_live,
                             gsize room_bytes, GPtrArray *lists[INF_RUMOUR_N_CLASSES]);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRumourQueue, inf_rumour_queue_free)
