#include "libinfinity/views/inf-core-time-view.h"

static const InfField given_time_fields[] = {
  { "submitter-name", INF_STRING (InfGivenTimeView, submitter_name),
    .help = "The submitter's name" },
  { "job-name", INF_STRING (InfGivenTimeView, job_name),
    .help = "The name of its jobs without their numbers, or else their program" },
  { "given-us", INF_INT64 (InfGivenTimeView, given_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "Their running time on this node, multiplied by their slots" },
};
const InfRecordType inf_given_time_view_type
    = { "given time", INF_FIELDS (InfGivenTimeView, given_time_fields), INF_RECORD_DICTIONARY };

static const InfField core_time_fields[] = {
  { "given-us", INF_INT64 (InfCoreTimeView, given_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "The core time of other nodes' jobs on this node" },
  { "used-us", INF_INT64 (InfCoreTimeView, used_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "The core time of this node's jobs on other nodes" },
  { "largest", INF_LIST (InfCoreTimeView, largest, inf_given_time_view_type),
    .help = "The five largest parts of the given time, in that order" },
};
const InfRecordType inf_core_time_view_type
    = { "core time", INF_FIELDS (InfCoreTimeView, core_time_fields), INF_RECORD_DICTIONARY };
