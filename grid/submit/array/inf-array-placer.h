#pragma once

#include "grid/submit/array/inf-bad-hosts.h"
#include "grid/submit/array/inf-task-pool.h"
#include "grid/submit/plan/inf-schedule.h"

/**
 * InfArrayPlacer:
 * @mean_us: the mean running time of the tasks that have ended, or 0
 * @longest_us: the longest one, or 0
 * @setback: (nullable): why the last batch that committed no task has failed
 * @n_failures: how often in a row transfers or checks have failed
 *
 * Chooses the hosts of an array's batches, and divides its credits among them.
 */
typedef struct
{
  gint64 mean_us;
  gint64 longest_us;
  InfCause *setback;
  guint n_failures;
  InfBadHosts *bad_hosts;

  /*< private >*/
  InfJob *array;
  GPtrArray *batches;
  GHashTable *refusals; /* InfPeerId → Refusal */
  gint64 unfunded_us;   /* how long a task had run when the credits ran out */
} InfArrayPlacer;

void inf_array_placer_init (InfArrayPlacer *self, InfJob *array, GPtrArray *batches);
void inf_array_placer_clear (InfArrayPlacer *self);
void inf_array_placer_note_end (InfArrayPlacer *self, const InfBatch *batch);

GPtrArray *inf_array_placer_place (InfArrayPlacer *self, InfSchedule *schedule, InfScheduleJob *job,
                                   const InfTaskPool *pool, InfPlan **ret_refusal);
gboolean inf_array_placer_share (InfArrayPlacer *self, const InfJobContext *context,
                                 GPtrArray *plans, InfTaskPool *pool);
gboolean inf_array_plan_is_own (const InfPlan *plan, const InfPeerId *submitter);
gint64 inf_array_placer_fund (InfArrayPlacer *self, GPtrArray *plans, guint index, guint n_tasks,
                              guint64 balance_ucredits);
gint64 inf_array_get_task_lease_us (const InfJobSpec *spec);

guint64 inf_array_placer_get_space_bytes (InfArrayPlacer *self, InfGossip *gossip,
                                          const InfPlan *plan);
void inf_array_estimate_absence (const InfJobContext *context, const InfJobSpec *spec,
                                 const InfJobFindings *findings, InfPlan *plan);
