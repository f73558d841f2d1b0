#pragma once

#include <glib.h>

/**
 * InfRumorClass:
 * @INF_RUMOr_LIVENESS: who does not answer, and who does: short and urgent
 * @INF_RUMOr_REVOCATIONS: the founder's list of who was removed, the newest
 * @INF_RUMOr_RECORDS: what peers say about themselves
 *
 * They go into a datagram in this order. Liveness leaves room where others wait; the list of
 * revocations is told so seldom that it need not.
 */
typedef enum
{
  INF_RUMOr_LIVENESS,
  INF_RUMOr_REVOCATIONS,
  INF_RUMOr_RECORDS,
} InfRumorClass;

#define INF_RUMOr_N_CLASSES 3

/* The first byte of an item that is a list of briefs; every other begins otherwise. */
#define INF_RUMOr_BRIEFS 3

/**
 * InfRumor:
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
  InfRumorClass class;
  guint64 subject;
  guint64 key;
  GBytes *full;
  GBytes *brief;
  gboolean is_urgent;
} InfRumor;

/**
 * InfRumorQueue:
 *
 * News that is passed on, each item a limited number of times, the least told first.
 */
typedef struct _InfRumorQueue InfRumorQueue;

InfRumorQueue *inf_rumor_queue_new (void);
void inf_rumor_queue_free (InfRumorQueue *rumors);

guint inf_rumor_queue_get_size (const InfRumorQueue *rumors);
guint inf_rumor_queue_count_urgent (const InfRumorQueue *rumors);
guint inf_rumor_queue_count_untold (const InfRumorQueue *rumors);

void inf_rumor_queue_put (InfRumorQueue *rumors, const InfRumor *rumor);
void inf_rumor_queue_drop (InfRumorQueue *rumors, InfRumorClass class, guint64 subject);
void inf_rumor_queue_forget (InfRumorQueue *rumors, guint64 subject);

guint inf_rumor_queue_take (InfRumorQueue *rumors, guint64 recipient, guint n_live,
                             gsize room_bytes, GPtrArray *lists[INF_RUMOr_N_CLASSES]);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRumorQueue, inf_rumor_queue_free)
