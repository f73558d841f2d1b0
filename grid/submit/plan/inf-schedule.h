#pragma once

#include "grid/submit/plan/inf-plan.h"

typedef struct _InfSchedule InfSchedule;

/**
 * InfScheduleJob:
 * @request: the job's requirements, with the credit balance from before this scheduler run
 * @expected_us: the estimated running time
 * @can_wait: whether the job stays queued if it cannot start
 * @refusers: (nullable) (element-type InfPeerId gboolean): the hosts that recently refused the job
 *   and are avoided for now, each with whether its owner declined
 * @waits_for_refusers: whether those hosts were probably just full, so that the job keeps its
 *   position on their waitlists
 */
typedef struct
{
  InfPlanRequest request;
  gint64 expected_us;
  gboolean can_wait;
  GHashTable *refusers;
  gboolean waits_for_refusers;
  gpointer user_data;
} InfScheduleJob;

InfSchedule *inf_schedule_new (const InfPlanCandidate *candidates, guint n_candidates);
void inf_schedule_free (InfSchedule *schedule);

void inf_schedule_set_share (InfSchedule *schedule, const InfPeerId *host, guint share);
void inf_schedule_add_lease (InfSchedule *schedule, const InfPeerId *host, guint slots,
                             guint64 memory_bytes, gint64 left_us);
void inf_schedule_add_unreachable_pair (InfSchedule *schedule, const InfPeerId *one,
                                        const InfPeerId *other);

InfPlan *inf_schedule_place (InfSchedule *schedule, const InfScheduleJob *job);
const InfScheduleJob *inf_schedule_get_waiter (InfSchedule *schedule, const InfPeerId *host,
                                               guint *ret_slots);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSchedule, inf_schedule_free)
