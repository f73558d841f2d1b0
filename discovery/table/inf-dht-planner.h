#pragma once

#include "discovery/table/inf-dht-epoch.h"

#include <glib.h>

/* Once there are so many, there are never fewer. */
#define INF_DHT_LEAST_MEMBERS 3

/**
 * InfDhtReport:
 * @id: a node
 * @epoch: the number of the epoch that it is in
 * @store: the number of its store
 * @ready: (array length=INF_DHT_N_SHARDS): one bit for each shard that it has taken over in full
 */
typedef struct
{
  InfPeerId id;
  guint64 epoch;
  guint64 store;
  guint8 ready[INF_DHT_N_SHARDS / 8];
} InfDhtReport;

/**
 * InfDhtRecovery:
 * @epoch: the epoch that the founder forces
 * @missing: the members that it goes on without
 * @n_behind: shards of which a minority of the owners is left: their last changes may be lost
 * @n_lost: shards of which no owner is left: all their keys may be lost
 */
typedef struct
{
  InfDhtEpoch epoch;
  InfPeerId missing[INF_DHT_MAX_MEMBERS];
  guint n_missing;
  guint n_behind;
  guint n_lost;
} InfDhtRecovery;

/**
 * InfDhtPlanner:
 *
 * Who should keep the table, from what one node has seen of the others. It only proposes; the
 * epoch's members decide.
 */
typedef struct _InfDhtPlanner InfDhtPlanner;

InfDhtPlanner *inf_dht_planner_new (void);
void inf_dht_planner_free (InfDhtPlanner *planner);

void inf_dht_planner_see (InfDhtPlanner *planner, const InfPeerId *id, gboolean is_there,
                          gint64 now_us);
guint inf_dht_planner_choose (InfDhtPlanner *planner, const InfDhtEpoch *epoch, gint64 now_us,
                              InfPeerId ret_members[INF_DHT_MAX_MEMBERS]);

gboolean inf_dht_reports_show_settled (const InfDhtEpoch *epoch, const GArray *reports);
guint inf_dht_reports_find_members (const InfDhtEpoch *epoch, const GArray *reports,
                                    const InfPeerId *ids, guint n_ids,
                                    InfDhtMember ret_members[INF_DHT_MAX_MEMBERS]);
gboolean inf_dht_reports_plan_recovery (const InfDhtEpoch *epoch, const GArray *reports,
                                        const InfPeerId *founder, InfDhtRecovery *ret);
