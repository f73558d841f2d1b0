#pragma once

#include "libinfinity/views/host/inf-settings.h"
#include "libinfinity/views/inf-lease-view.h"
#include "libinfinity/views/inf-node-view.h"

/* The records of Host1.CallNodes, which are also the messages between the nodes. */

#define INF_REMOTE_ALL "all"

typedef enum
{
  INF_REMOTE_JOBS, /* the only one that needs neither an administrator nor the owner's consent */
  INF_REMOTE_LEASES,
  INF_REMOTE_STATUS,
  INF_REMOTE_SHOW,
  INF_REMOTE_SET,
  INF_REMOTE_PAUSE,
  INF_REMOTE_RESUME,
  INF_REMOTE_STOP_LEASE,
} InfRemoteAction;

typedef struct
{
  InfRemoteAction action;
  GVariant *policy;
  const char *until;
  guint seconds;
  const char *running;
  const char *lease;
} InfRemoteRequest;

typedef enum
{
  INF_REMOTE_DONE,
  INF_REMOTE_SKIPPED,
  INF_REMOTE_FAILED,
  INF_REMOTE_NO_RESPONSE,
} InfRemoteOutcome;

typedef struct
{
  char *node;
  InfRemoteOutcome outcome;
  char *error;
  GPtrArray *leases; /* of InfLeaseView */
  gboolean has_status;
  InfNodeView status;
  InfSettings settings;
  guint configured_port;
  guint64 results_bytes;
  guint64 jobs_bytes;
  guint64 disk_bytes;
} InfRemoteReply;

extern const InfRecordType inf_remote_request_type, inf_remote_reply_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRemoteRequest, inf_record_unref)
