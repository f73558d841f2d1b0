#pragma once

#include "common/record/inf-record.h"

/* The core time that this node has given to one submitter's jobs of one name. */
typedef struct
{
  const char *submitter_name;
  const char *job_name;
  gint64 given_us;
} InfGivenTimeView;

/* Running time multiplied by slots. A node's jobs on the node itself are in neither sum. */
typedef struct
{
  gint64 given_us;
  gint64 used_us;
  GPtrArray *largest; /* of InfGivenTimeView */
} InfCoreTimeView;

extern const InfRecordType inf_core_time_view_type, inf_given_time_view_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCoreTimeView, inf_record_unref)
