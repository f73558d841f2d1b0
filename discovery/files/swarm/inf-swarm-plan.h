#pragma once

#include <glib.h>

#define INF_SWARM_MAX_SOURCES 8
/* A seeder (a peer with the whole object) normally uploads only to its first INF_UPLOAD_SLOTS
 * downloaders. The others get their chunks from other downloaders, and are expected to receive
 * one chunk per second. A downloader that falls this far behind that rate requests from the
 * seeder anyway. */
#define INF_SWARM_STARVATION_US ((gint64)20 * G_USEC_PER_SEC)

/**
 * InfSwarmPlan:
 *
 * Decides which source to request each chunk of an object from. It does no I/O: the inputs are the
 * sources, their chunks, arrivals and the time, and the outputs are requests. Each source sends
 * chunks in the order of the requests.
 */
typedef struct _InfSwarmPlan InfSwarmPlan;
/* A peer to download from: a seeder, which has all chunks, or a leecher, which is still
 * downloading. The plan owns this structure. */
typedef struct _InfSwarmSource InfSwarmSource;

InfSwarmPlan *inf_swarm_plan_new (guint64 size_bytes, const guint8 *is_present, guint32 seed,
                                  gint64 now_us);
void inf_swarm_plan_free (InfSwarmPlan *plan);

InfSwarmSource *inf_swarm_plan_add_source (InfSwarmPlan *plan, gboolean is_seeder, gpointer data);
void inf_swarm_plan_remove_source (InfSwarmPlan *plan, InfSwarmSource *source);
void inf_swarm_source_set_position (InfSwarmSource *seeder, guint number);
void inf_swarm_plan_have (InfSwarmPlan *plan, InfSwarmSource *leecher, guint index);
void inf_swarm_source_set_progress (InfSwarmSource *source, gsize got_bytes);
gboolean inf_swarm_plan_arrived (InfSwarmPlan *plan, InfSwarmSource *source, gint64 now_us);

gpointer inf_swarm_plan_next (InfSwarmPlan *plan, gint64 now_us, guint *ret_index);

gboolean inf_swarm_plan_is_complete (const InfSwarmPlan *plan);
const guint8 *inf_swarm_plan_get_present (const InfSwarmPlan *plan);
guint64 inf_swarm_plan_count_bytes (const InfSwarmPlan *plan);
gboolean inf_swarm_source_is_busy (const InfSwarmSource *source);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSwarmPlan, inf_swarm_plan_free)
