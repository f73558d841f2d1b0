#pragma once

#include "daemon/inf-machine.h"
#include "daemon/inf-settings.h"
#include "daemon/owner/inf-approval.h"
#include "daemon/session/inf-result-writer.h"
#include "daemon/usage/inf-usage-monitor.h"
#include "discovery/files/inf-transfer-queue.h"
#include "discovery/registry/inf-registry.h"
#include "discovery/table/inf-dht.h"
#include "grid/chat/inf-chat.h"
#include "grid/host/inf-lender.h"
#include "grid/sandbox/inf-sandbox-probe.h"
#include "grid/submit/inf-job-queue.h"

#include <gio/gio.h>

/* How long a host that stops waits for its clients to fetch their outputs and to settle. */
#define INF_SESSION_PATIENCE_MS 10000

#define INF_TYPE_SESSION (inf_session_get_type ())
G_DECLARE_FINAL_TYPE (InfSession, inf_session, INF, SESSION, GObject)

/**
 * InfSession:
 *
 * What a node has while it is connected to its grid: the services that are listed in
 * inf-session.c. A new one is a line there.
 *
 * Signals:
 * `peer-changed` (InfPeerId *peer), `peer-gone` (InfPeerId *peer)
 * `capacity-changed`
 */

/**
 * InfSessionParts:
 * @state_dir: the node's state directory
 * @keypair: who it is
 * @membership: its grid
 * @machine: what this machine is
 * @settings: what the owner wants
 * @report: what this machine can do
 * @obstacle: (nullable): why it can't contain a job
 *
 * What outlasts a session: borrowed from the node until the session is closed.
 */
typedef struct
{
  const char *state_dir;
  InfKeypair *keypair;
  InfMembership *membership;
  const InfMachine *machine;
  const InfSettings *settings;
  const InfSandboxReport *report;
  const char *obstacle;
  InfStore *store;
  InfLedger *ledger;
  InfJobStore *job_store;
  InfResultWriter *result_writer;
  InfOwnerFiles *owner_files;
  InfTraffic *traffic;
  InfTransferQueue *transfers;
  InfApproval *requests;
  InfUsageMonitor *resources;
} InfSessionParts;

InfSession *inf_session_new (const InfSessionParts *parts);
gboolean inf_session_start (InfSession *session, GError **error);
void inf_session_stop_async (InfSession *session, const char *why, guint patience_ms,
                             GAsyncReadyCallback callback, gpointer user_data);
void inf_session_close (InfSession *session);

void inf_session_apply (InfSession *session);
void inf_session_set_draining (InfSession *session, gboolean is_draining);
void inf_session_look_at_ledger (InfSession *session);
void inf_session_set_paused (InfSession *session, const char *reason);
gboolean inf_session_is_disowned (InfSession *session);
gboolean inf_session_is_idle (InfSession *session);
guint inf_session_count_leases (InfSession *session);

InfGossip *inf_session_get_gossip (InfSession *session);
InfDht *inf_session_get_table (InfSession *session);
InfLender *inf_session_get_lender (InfSession *session);
InfJobQueue *inf_session_get_jobs (InfSession *session);
InfRegistry *inf_session_get_registry (InfSession *session);
InfJobContext *inf_session_get_context (InfSession *session);
InfChat *inf_session_get_chat (InfSession *session);
guint16 inf_session_get_port (InfSession *session);
