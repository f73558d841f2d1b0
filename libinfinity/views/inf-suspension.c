#include "libinfinity/views/inf-suspension.h"

/* Sums and times that are derived from this cannot overflow. */
#define MAX_LEFT_US (G_MAXINT64 / 4)

const char *const inf_suspension_reason_names[]
    = { "none", "paused", "hours", "battery", "in-use", "asleep", NULL };

static const InfField fields[] = {
  { "reason", INF_ENUM (InfSuspension, reason, inf_suspension_reason_names) },
  { "host-index", INF_UINT32 (InfSuspension, host_index) },
  { "left-us", INF_INT64 (InfSuspension, left_us), .max = MAX_LEFT_US },
};
const InfRecordType inf_suspension_type = { "suspension", INF_FIELDS (InfSuspension, fields) };
