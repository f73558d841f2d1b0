#pragma once

#include <glib.h>

/**
 * InfRumorClass:
 * @INF_RUMOR_LIVENESS: failure reports (accusations) and their denials (heartbeats), which are
 *   short and urgent
 * @INF_RUMOR_STATEMENT: the newest change to the grid's membership
 * @INF_RUMOR_RECORDS: the peers' signed descriptions of themselves
 *
 * The classes of updates (rumors) that gossip spreads. Datagrams are filled in this order. Liveness
 * items have a quota so that they cannot starve the other classes. The membership changes too
 * rarely to need a quota.
 */
typedef enum
{
  INF_RUMOR_LIVENESS,
  INF_RUMOR_STATEMENT,
  INF_RUMOR_RECORDS,
} InfRumorClass;

#define INF_RUMOR_N_CLASSES 3

/* The first byte of a list of briefs, which announce only the versions of updates. No other item
 * starts with this value. */
#define INF_RUMOR_BRIEFS 3

/**
 * InfRumor:
 * @subject: the short ID (hint) of the peer that the update is about
 * @key: distinguishes updates with the same class and subject
 * @full: (nullable): the complete update
 * @brief: (nullable): only the update's version; all briefs of a class have the same size
 * @is_urgent: whether to send extra datagrams for the update instead of only piggybacking it
 *
 * An update to spread through the grid (a rumor). The first transmissions carry @full. Later ones
 * carry @brief, because most nodes have the update by then and the rest can request it. At least
 * one of the two must be set.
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
 * The queue of updates (rumors) that this node passes on to its peers. Each update is sent a
 * limited number of times, and the updates that were sent least often go first.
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
