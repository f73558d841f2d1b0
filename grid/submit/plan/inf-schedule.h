#pragma once

#include "grid/submit/plan/inf-plan.h"

typedef struct _InfSchedule InfSchedule;

/**
 * InfScheduleJob:
 * @request: what it needs; its balance is that before this schedule
 * @expected_us: how long it will probably run
 * @can_wait: whether it stays in the queue when it can't start
 * @refusers: (nullable) (element-type InfPeerId): a set of hosts that it must not go to now
 * @waits_for_refusers: whether they were probably just full, so that it keeps its turn there
 * @user_data: the caller's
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
void inf_schedule_keep_apart (InfSchedule *schedule, const InfPeerId *one, const InfPeerId *other);

InfPlan *inf_schedule_place (InfSchedule *schedule, const InfScheduleJob *job);
const InfScheduleJob *inf_schedule_get_waiter (InfSchedule *schedule, const InfPeerId *host,
                                               guint *ret_slots);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSchedule, inf_schedule_free)
