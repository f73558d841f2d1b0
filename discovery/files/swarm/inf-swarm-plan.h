#pragma once

#include <glib.h>

#define INF_SWARM_MAX_SOURCES 8
/* A fetcher without a front seat asks the holder after all when it is so far behind a chunk a
 * second. */
#define INF_SWARM_HUNGER_US ((gint64)20 * G_USEC_PER_SEC)

/**
 * InfSwarmPlan:
 *
 * Which chunk of one object is asked of which source, without I/O: sources, what they have, what
 * comes and the time go in; requests come out. A source sends chunks in the order in which it is
 * asked.
 */
typedef struct _InfSwarmPlan InfSwarmPlan;
/* A holder, which has all chunks, or a fellow, which fetches them too. The plan owns it. */
typedef struct _InfSwarmSource InfSwarmSource;

InfSwarmPlan *inf_swarm_plan_new (guint64 size_bytes, const guint8 *is_here, guint32 seed,
                                  gint64 now_us);
void inf_swarm_plan_free (InfSwarmPlan *plan);

InfSwarmSource *inf_swarm_plan_add_source (InfSwarmPlan *plan, gboolean is_holder, gpointer data);
void inf_swarm_plan_remove_source (InfSwarmPlan *plan, InfSwarmSource *source);
void inf_swarm_source_set_seat (InfSwarmSource *holder, guint number);
void inf_swarm_plan_offer (InfSwarmPlan *plan, InfSwarmSource *fellow, guint index);
void inf_swarm_source_moved (InfSwarmSource *source, gsize got_bytes);
gboolean inf_swarm_plan_arrived (InfSwarmPlan *plan, InfSwarmSource *source, gint64 now_us);

gpointer inf_swarm_plan_next (InfSwarmPlan *plan, gint64 now_us, guint *ret_index);

gboolean inf_swarm_plan_is_complete (const InfSwarmPlan *plan);
const guint8 *inf_swarm_plan_get_here (const InfSwarmPlan *plan);
guint64 inf_swarm_plan_count_bytes (const InfSwarmPlan *plan);
gboolean inf_swarm_source_is_asked (const InfSwarmSource *source);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSwarmPlan, inf_swarm_plan_free)
