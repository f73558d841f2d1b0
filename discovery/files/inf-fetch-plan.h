#pragma once

#include "discovery/files/inf-file-request-message.h"
#include "discovery/files/inf-store.h"
#include "discovery/identity/inf-peer-id.h"

/* One of which nothing came and nothing was hashed for so long is given up. */
#define INF_FETCH_IDLE_US ((gint64)60 * G_USEC_PER_SEC)
/* How long a source is watched before it is judged, and what it has to bring in a second. */
#define INF_FETCH_TRIAL_US ((gint64)10 * G_USEC_PER_SEC)
#define INF_FETCH_TRICKLE_BYTES (64 * 1024)

/* What one request asks for: so many bytes, and what goes beyond them with the last object. */
#define INF_FETCH_MAX_BATCH_BYTES ((guint64)64 * 1024 * 1024)
/* Requests of one source at a time, so that the link is never idle between two; one alone where
 * there are many, as each has a thread. */
#define INF_FETCH_MAX_REQUESTS_OF_ONE 2
#define INF_FETCH_MANY_REQUESTS 16

/**
 * InfFetchPlan:
 *
 * Which object is asked of which peer, without I/O: wants, sources, movement, arrivals, failures
 * and the time go in; requests to be made or given up, and what is over, come out. inf-files.c does
 * what it says.
 */
typedef struct _InfFetchPlan InfFetchPlan;

/**
 * InfFetchActionType:
 * @INF_FETCH_ASK: ask @source for @objects, in this order, as @request
 * @INF_FETCH_STOP: nobody needs @request any more, or nothing comes of it; it is forgotten
 * @INF_FETCH_DONE: every object of @want is here, the last of them from @source; the want is
 *   forgotten
 * @INF_FETCH_FAILED: one of @want can't be had, for @error; the want is forgotten
 */
typedef enum
{
  INF_FETCH_ASK,
  INF_FETCH_STOP,
  INF_FETCH_DONE,
  INF_FETCH_FAILED,
} InfFetchActionType;

/**
 * InfFetchAction:
 * @objects: (element-type InfObject) (nullable)
 *
 * See #InfFetchActionType for which of the others count.
 */
typedef struct
{
  InfFetchActionType type;
  guint request;
  InfPeerId source;
  GArray *objects;
  guint want;
  GError *error;
} InfFetchAction;

/**
 * InfMovement:
 * @got_bytes: that have arrived of what is wanted; where a file has holes, they count
 * @size_bytes: of all that is wanted
 * @rate: bytes a second, over the last five to ten seconds
 * @source: who sends most of it now; all zero for nobody
 * @n_sources: how many send one object at once
 */
typedef struct
{
  guint64 got_bytes;
  guint64 size_bytes;
  guint64 rate;
  InfPeerId source;
  guint n_sources;
} InfMovement;

InfFetchPlan *inf_fetch_plan_new (void);
void inf_fetch_plan_free (InfFetchPlan *plan);

guint inf_fetch_plan_want (InfFetchPlan *plan, const InfObject *objects, guint n_objects,
                           const InfPeerId *source);
void inf_fetch_plan_offer (InfFetchPlan *plan, guint want, const InfPeerId *source);
void inf_fetch_plan_drop (InfFetchPlan *plan, guint want);

void inf_fetch_plan_moved (InfFetchPlan *plan, guint request, guint64 position_bytes,
                           gint64 now_us);
gboolean inf_fetch_plan_arrived (InfFetchPlan *plan, guint request, guint index);
void inf_fetch_plan_missed (InfFetchPlan *plan, guint request, guint index, const GError *error);
void inf_fetch_plan_ended (InfFetchPlan *plan, guint request, const GError *error);

InfFetchAction *inf_fetch_plan_next (InfFetchPlan *plan, gint64 now_us);
void inf_fetch_action_free (InfFetchAction *action);
gboolean inf_fetch_plan_look (const InfFetchPlan *plan, guint want, InfMovement *ret_movement);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFetchPlan, inf_fetch_plan_free)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFetchAction, inf_fetch_action_free)
