#pragma once

#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-store.h"
#include "discovery/identity/inf-peer-id.h"

/* A transfer fails if no data is received or hashed for this long. */
#define INF_FETCH_IDLE_TIMEOUT_US ((gint64)60 * G_USEC_PER_SEC)
/* A peer that we download from counts as slow if, after the trial period, it sends fewer than
 * INF_FETCH_MIN_RATE bytes per second. */
#define INF_FETCH_TRIAL_US ((gint64)10 * G_USEC_PER_SEC)
#define INF_FETCH_MIN_RATE (64 * 1024)

/* Small objects are batched into one download request until their total size reaches this limit. */
#define INF_FETCH_MAX_BATCH_BYTES ((guint64)64 * 1024 * 1024)
/* Two concurrent requests per source peer keep the link busy. Each request needs a thread, so
 * the limit drops to one once INF_FETCH_MANY_REQUESTS are active. */
#define INF_FETCH_MAX_REQUESTS_PER_SOURCE 2
#define INF_FETCH_MANY_REQUESTS 16

/**
 * InfFetchPlan:
 *
 * Decides which peer to request each object from. A "want" is a set of objects that one caller
 * needs, and a "source" is a peer that claims to have them.
 *
 * The plan does no I/O. Its inputs are wants, sources, progress, results and the time. Its outputs
 * are actions, which inf-files.c performs.
 */
typedef struct _InfFetchPlan InfFetchPlan;

/**
 * InfFetchActionType:
 * @INF_FETCH_REQUEST: request @objects from the peer @source, in order; @request is the id of the
 *   request
 * @INF_FETCH_STOP: cancel @request, which is unneeded or too slow
 * @INF_FETCH_DONE: all objects of the set @want have arrived, the last one from @source
 * @INF_FETCH_FAILED: an object of the set @want is unavailable; see @error
 *
 * What the caller must do next. The plan has already dropped a stopped request, and a set of wanted
 * objects that is done or has failed.
 */
typedef enum
{
  INF_FETCH_REQUEST,
  INF_FETCH_STOP,
  INF_FETCH_DONE,
  INF_FETCH_FAILED,
} InfFetchActionType;

/**
 * InfFetchAction:
 * @objects: (element-type InfObject) (nullable): the objects to request
 *
 * An instruction from the plan to its caller. #InfFetchActionType says which fields are valid for
 * each type.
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
 * InfFetchProgress:
 * @got_bytes: bytes received so far, including holes in sparse files
 * @size_bytes: total size of the objects to download
 * @rate: bytes per second over the last five to ten seconds
 * @source: the peer that is currently sending fastest, or all zeros if there is none
 * @n_sources: the number of peers that are sending the same object
 */
typedef struct
{
  guint64 got_bytes;
  guint64 size_bytes;
  guint64 rate;
  InfPeerId source;
  guint n_sources;
} InfFetchProgress;

/* Returns: (transfer full): the name of @source for error messages */
typedef char *(*InfFetchNameFunc) (const InfPeerId *source, gpointer user_data);

InfFetchPlan *inf_fetch_plan_new (InfFetchNameFunc dup_name, gpointer user_data);
void inf_fetch_plan_free (InfFetchPlan *plan);

guint inf_fetch_plan_want (InfFetchPlan *plan, const InfObject *objects, guint n_objects,
                           const InfPeerId *source);
void inf_fetch_plan_add_source (InfFetchPlan *plan, guint want, const InfPeerId *source);
void inf_fetch_plan_drop (InfFetchPlan *plan, guint want);

void inf_fetch_plan_set_position (InfFetchPlan *plan, guint request, guint64 position_bytes,
                                  gint64 now_us);
gboolean inf_fetch_plan_arrived (InfFetchPlan *plan, guint request, guint index);
void inf_fetch_plan_missed (InfFetchPlan *plan, guint request, guint index, const GError *error);
void inf_fetch_plan_ended (InfFetchPlan *plan, guint request, const GError *error);

InfFetchAction *inf_fetch_plan_next (InfFetchPlan *plan, gint64 now_us);
void inf_fetch_action_free (InfFetchAction *action);
gboolean inf_fetch_plan_get_progress (const InfFetchPlan *plan, guint want,
                                      InfFetchProgress *ret_progress);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFetchPlan, inf_fetch_plan_free)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFetchAction, inf_fetch_action_free)
