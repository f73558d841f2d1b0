#include "libinfinity/views/inf-lease-view.h"

#include "libinfinity/views/inf-job-view.h"

static const char *const state_names[]
    = { "leased", "staging", "ready", "running", "stopped", "closed", NULL };

static const InfField lease_fields[] = {
  { "id", INF_STRING (InfLeaseView, id),
    .help = "The lease id. The leases of an array are summed up under one id" },
  { "job", INF_STRING (InfLeaseView, job), .help = "The submitter's job id" },
  { "job-name", INF_STRING (InfLeaseView, job_name), .max = 256,
    .flags = INF_FIELD_OPTIONAL | INF_FIELD_SANITIZED, .help = "The job's name, if it is known" },
  { "node", INF_STRING (InfLeaseView, node), .flags = INF_FIELD_OPTIONAL,
    .help = "The host's name; only in a remote reply" },
  { "submitter", INF_STRING (InfLeaseView, submitter), .help = "The submitter's peer id" },
  { "submitter-name", INF_STRING (InfLeaseView, submitter_name), .help = "The submitter's name" },
  { "submitter-away", INF_BOOLEAN (InfLeaseView, is_submitter_away),
    .help = "Whether the submitter is offline or asleep; false in the history" },
  { "program", INF_STRING (InfLeaseView, program), .help = "The program that it runs" },
  { "title", INF_STRING (InfLeaseView, title),
    .help = "The display name of a built-in task, else the program" },
  { "progress", INF_DOUBLE (InfLeaseView, progress), .initial = -1,
    .help = "The job's progress as reported by the submitter, 0 to 1; -1 if unknown" },
  { "progress-text", INF_STRING (InfLeaseView, progress_text),
    .help = "The program's progress message, or empty" },
  { "hosts", INF_STRV (InfLeaseView, hosts), INF_PRESENCE (InfLeaseView, is_current),
    .help
    = "The peer ids of all the job's hosts; empty while 'leased', and missing in the history" },
  { "array", INF_BOOLEAN (InfLeaseView, is_array), INF_PRESENCE (InfLeaseView, is_current),
    .help = "Whether the job is an array; missing in the history" },
  { "slots", INF_UINT32 (InfLeaseView, slots), .help = "The number of ranks" },
  { "state", INF_ENUM (InfLeaseView, state, state_names) },
  { "since-unix", INF_INT64 (InfLeaseView, since_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When it was signed" },
  { "ended-unix", INF_INT64 (InfLeaseView, ended_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When it ended, or 0" },
  { "end-cause", INF_SHOWN_CAUSE (InfLeaseView, end_cause),
    .help = "The machine-readable 'end-reason'; may be empty" },
  { "end-reason", INF_STRING (InfLeaseView, end_reason),
    .help = "Why this host ended it, or empty" },
  { "price", INF_UINT64 (InfLeaseView, price), .unit = INF_UNIT_MICROCREDITS,
    .help = "Its price per second" },
  { "earned", INF_UINT64 (InfLeaseView, earned), .unit = INF_UNIT_MICROCREDITS,
    .help = "The amount earned so far" },
  { "cpu-milli", INF_INT64 (InfLeaseView, cpu_milli), .initial = -1,
    .help = "The cores in use, times 1000; -1 if unknown" },
  { "memory-used", INF_INT64 (InfLeaseView, memory_used_bytes), .initial = -1,
    .unit = INF_UNIT_BYTES, .help = "The memory in use; -1 if unknown" },
  { "network-rate", INF_INT64 (InfLeaseView, network_bytes_s), .initial = -1,
    .unit = INF_UNIT_BYTES_PER_SECOND,
    .help = "The traffic to and from the job's other hosts; -1 if unknown" },
  { "memory-bytes", INF_UINT64 (InfLeaseView, memory_bytes),
    INF_PRESENCE (InfLeaseView, is_current), .unit = INF_UNIT_BYTES,
    .help = "Its memory limit; missing in the history" },
  { "time-limit-us", INF_UINT64 (InfLeaseView, time_limit_us),
    INF_PRESENCE (InfLeaseView, is_current), .unit = INF_UNIT_MICROSECONDS,
    .help = "How long its program may run; 0 for an array, and missing in the history" },
  { "disk-bytes", INF_UINT64 (InfLeaseView, disk_bytes), .unit = INF_UNIT_BYTES,
    .help = "The disk space that its files use" },
  { "kept-until-unix", INF_INT64 (InfLeaseView, kept_until_unix),
    .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When its results become the first to be deleted for space; 0 unless 'stopped'" },
  { "suspended-slots", INF_UINT32 (InfLeaseView, suspended_slots),
    .help = "How many of its slots are suspended, or will be when they start" },
  { "suspension", INF_ENUM (InfLeaseView, suspension, inf_suspension_reason_names),
    .help = "This host's reason for that; 'none' if the job only waits for another host" },
};
const InfRecordType inf_lease_view_type
    = { "lease view", INF_FIELDS (InfLeaseView, lease_fields), INF_RECORD_DICTIONARY };

/* Returns whether all slots of @lease are suspended. */
bool
inf_lease_view_is_suspended (const InfLeaseView *lease)
{
  return lease->suspended_slots > 0 && lease->suspended_slots >= lease->slots;
}

/* Returns: the state as screens show it */
const char *
inf_lease_view_get_state_name (const InfLeaseView *lease)
{
  if (inf_lease_view_is_suspended (lease))
    return inf_job_condition_names[INF_JOB_CONDITION_SUSPENDED];
  return state_names[lease->state];
}
