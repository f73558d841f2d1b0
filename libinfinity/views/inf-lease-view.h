#pragma once

#include "common/record/inf-record.h"
#include "libinfinity/views/inf-cause.h"
#include "libinfinity/views/inf-suspension.h"

/**
 * InfHostLeaseState:
 * @INF_HOST_LEASE_SIGNED: slots are reserved, but no files have arrived
 * @INF_HOST_LEASE_STAGING: the software and the input files are being downloaded
 * @INF_HOST_LEASE_READY: the files are in place; `lease.check` then starts the sandbox
 * @INF_HOST_LEASE_RUNNING: the job's command or the step server has been started
 * @INF_HOST_LEASE_STOPPED: all processes have ended; the submitter can fetch the outputs and the
 *   bill
 * @INF_HOST_LEASE_CLOSED: the lease is settled or abandoned, and can be freed
 */
typedef enum
{
  INF_HOST_LEASE_SIGNED,
  INF_HOST_LEASE_STAGING,
  INF_HOST_LEASE_READY,
  INF_HOST_LEASE_RUNNING,
  INF_HOST_LEASE_STOPPED,
  INF_HOST_LEASE_CLOSED,
} InfHostLeaseState;

/* A current or past job on this host. */
typedef struct
{
  const char *id;
  const char *job;
  const char *job_name;
  const char *node;
  const char *submitter;
  const char *submitter_name;
  gboolean is_submitter_away;
  const char *program;
  const char *title;
  double progress;
  const char *progress_text;
  char **hosts;
  gboolean is_current;
  gboolean is_array;
  guint slots;
  InfHostLeaseState state;
  gint64 since_unix;
  gint64 ended_unix;
  InfCause *end_cause;
  const char *end_reason;
  guint64 price;
  guint64 earned;
  gint64 cpu_milli;
  gint64 memory_used_bytes;
  gint64 network_bytes_s;
  guint64 memory_bytes;
  guint64 time_limit_us;
  guint64 disk_bytes;
  gint64 kept_until_unix;
  guint suspended_slots;
  InfSuspensionReason suspension;
} InfLeaseView;

extern const InfRecordType inf_lease_view_type;

bool inf_lease_view_is_suspended (const InfLeaseView *lease);
const char *inf_lease_view_get_state_name (const InfLeaseView *lease);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseView, inf_record_unref)
