#pragma once

#include "grid/submit/job/inf-sent-files.h"
#include "grid/submit/plan/inf-plan.h"

typedef struct _InfSchedule InfSchedule;

/**
 * InfScheduleJob:
 * @request: the job's requirements, with the credit balance from before this scheduler run
 * @expected_us: the estimated running time
 * @waits_for_hosts: whether the job stays queued even if it could not run on an idle grid
 * @can_defer: whether the decision may be put off until hosts have made their offers
 * @is_array: whether the job takes each slot again as soon as it has freed it
 * @prefers_others: whether the job gets the submitter's slots only if no others are free
 * @refusers: (nullable) (element-type InfPeerId InfError): the hosts that recently refused the job
 *   and are avoided for now, with %INF_ERROR_BUSY or %INF_ERROR_REFUSED
 * @sample: (nullable): from inf_file_sample_encode()
 */
typedef struct
{
  InfPlanRequest request;
  gint64 expected_us;
  gboolean waits_for_hosts;
  gboolean can_defer;
  gboolean is_array;
  gboolean prefers_others;
  GHashTable *refusers;
  GBytes *sample;
  gpointer user_data;
} InfScheduleJob;

InfSchedule *inf_schedule_new (const InfPlanCandidate *candidates, guint n_candidates);
void inf_schedule_free (InfSchedule *schedule);

void inf_schedule_set_sent_files (InfSchedule *schedule, const InfSentFiles *sent_files,
                                  gint64 now_unix_us);
void inf_schedule_set_share (InfSchedule *schedule, const InfPeerId *host, guint share,
                             InfCause *holder);
void inf_schedule_add_lease (InfSchedule *schedule, const InfPeerId *host, guint slots,
                             guint64 memory_bytes, guint gpus, gint64 left_us);
void inf_schedule_yield_lease (InfSchedule *schedule, const InfPeerId *host,
                               const InfScheduleJob *job);
void inf_schedule_add_unreachable_pair (InfSchedule *schedule, const InfPeerId *one,
                                        const InfPeerId *other);

InfPlan *inf_schedule_place (InfSchedule *schedule, const InfScheduleJob *job);
const InfScheduleJob *inf_schedule_get_waiter (InfSchedule *schedule, const InfPeerId *host,
                                               guint *ret_slots);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSchedule, inf_schedule_free)
