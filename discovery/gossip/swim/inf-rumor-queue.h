#pragma once

#include <glib.h>

/**
 * InfRumorClass:
 * @INF_RUMOR_LIVENESS: accusations and heartbeats, which are short and urgent
 * @INF_RUMOR_REVOCATIONS: the founder's newest revocation list
 * @INF_RUMOR_RECORDS: peer records
 *
 * Datagrams are filled in this order. Liveness items have a quota so that they cannot starve the
 * other classes. The revocation list changes too rarely to need one.
 */
typedef enum
{
  INF_RUMOR_LIVENESS,
  INF_RUMOR_REVOCATIONS,
  INF_RUMOR_RECORDS,
} InfRumorClass;

#define INF_RUMOR_N_CLASSES 3

/* The first byte of a list of briefs. No other item starts with this value. */
#define INF_RUMOR_BRIEFS 3

/**
 * InfRumor:
 * @subject: the hint of the peer that the rumor is about
 * @key: distinguishes rumors with the same class and subject
 * @full: (nullable): the complete update
 * @brief: (nullable): only the update's version; all briefs of a class have the same size
 * @is_urgent: whether to send extra datagrams for it instead of only piggybacking it
 *
 * An update to disseminate. The first transmissions carry @full. Later ones carry @brief, because
 * most nodes have the update by then and the rest can request it. At least one of the two must be
 * set.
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
 * The dissemination queue. Each rumor is transmitted a limited number of times, and the least
 * transmitted go first.
 */
typedef struct _InfRumorQueue InfRumorQueue;

InfRumorQueue *inf_rumor_queue_new (void);
void inf_rumor_queue_free (InfRumorQueue *rumors);

guint inf_rumor_queue_get_size (const InfRumorQueue *rumors);
guint inf_rumor_queue_count_urgent (const InfRumorQueue *rumors);
guint inf_rumor_queue_count_unsent (const InfRumorQueue *rumors);

void inf_rumor_queue_put (InfRumorQueue *rumors, const InfRumor *rumor);
void inf_rumor_queue_drop (InfRumorQueue *rumors, InfRumorClass class, guint64 subject);
void inf_rumor_queue_drop_subject (InfRumorQueue *rumors, guint64 subject);

guint inf_rumor_queue_take (InfRumorQueue *rumors, guint64 recipient, guint n_live,
                            gsize space_bytes, GPtrArray *lists[INF_RUMOR_N_CLASSES]);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRumorQueue, inf_rumor_queue_free)
