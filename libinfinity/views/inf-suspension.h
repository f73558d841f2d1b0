#pragma once

#include "common/record/inf-record.h"

/* An attempt that has been suspended for this long in total is ended, as if by an owner. */
#define INF_SUSPENSION_MAX_US G_TIME_SPAN_DAY

/* Why a host has suspended a job. Submitters see this, so it says little about the owner. */
typedef enum
{
  INF_SUSPENSION_NONE,
  INF_SUSPENSION_PAUSED, /* by hand, or for a reason that is not listed */
  INF_SUSPENSION_HOURS,
  INF_SUSPENSION_BATTERY,
  INF_SUSPENSION_IN_USE, /* the owner is at the machine, or needs its cores */
  INF_SUSPENSION_ASLEEP,
} InfSuspensionReason;

/**
 * InfSuspension:
 * @host_index: the host that has @reason, by its index in the job's network. The job's other hosts
 *   only wait for that one
 * @left_us: how much longer the suspension is expected to last at least; 0 if unknown
 *
 * Why a job is frozen. It is all zero while the job runs.
 */
typedef struct
{
  InfSuspensionReason reason;
  guint host_index;
  gint64 left_us;
} InfSuspension;

extern const char *const inf_suspension_reason_names[];
extern const InfRecordType inf_suspension_type;
