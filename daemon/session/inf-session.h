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
#include "grid/host/inf-host-service.h"
#include "grid/sandbox/inf-sandbox-probe.h"
#include "grid/submit/inf-job-queue.h"

#include <gio/gio.h>

/* How long a stopping host waits for submitters to download their output files and pay. */
#define INF_SESSION_STOP_TIMEOUT_MS 10000

#define INF_TYPE_SESSION (inf_session_get_type ())
G_DECLARE_FINAL_TYPE (InfSession, inf_session, INF, SESSION, GObject)

/**
 * InfSession:
 *
 * The services that run while a node is connected to its grid. To add one, extend the list in
 * inf-session.c.
 *
 * Signals:
 * `peer-changed` (InfPeerId *peer), `peer-gone` (InfPeerId *peer)
 * `capacity-changed`
 */

/**
 * InfSessionParts:
 * @report: the machine's capabilities
 * @blocked_reason: (nullable): why this node cannot host jobs
 *
 * The objects that a session borrows from the node until it is closed.
 */
typedef struct
{
  const char *state_dir;
  InfKeypair *keypair;
  InfMembership *membership;
  const InfMachine *machine;
  const InfSettings *settings;
  const InfSandboxReport *report;
  const char *blocked_reason;
  InfStore *store;
  InfLedger *ledger;
  InfJobStore *job_store;
  InfSoftwareFinder *software_finder;
  InfSoftwareCache *software_cache;
  InfResultWriter *result_writer;
  InfOwnerFiles *owner_files;
  InfTraffic *traffic;
  InfTransferQueue *transfers;
  InfApproval *requests;
  InfUsageMonitor *resources;
} InfSessionParts;

InfSession *inf_session_new (const InfSessionParts *parts);
gboolean inf_session_start (InfSession *session, GError **error);
void inf_session_stop_async (InfSession *session, const char *cause, guint timeout_ms,
                             GAsyncReadyCallback callback, gpointer user_data);
void inf_session_close (InfSession *session);

void inf_session_apply (InfSession *session);
void inf_session_set_draining (InfSession *session, gboolean is_draining);
void inf_session_ledger_changed (InfSession *session);
void inf_session_set_paused (InfSession *session, const char *reason);
gboolean inf_session_is_removed (InfSession *session);
gboolean inf_session_is_idle (InfSession *session);
guint inf_session_count_leases (InfSession *session);

InfGossip *inf_session_get_gossip (InfSession *session);
InfDht *inf_session_get_table (InfSession *session);
InfHostService *inf_session_get_host_service (InfSession *session);
InfJobQueue *inf_session_get_jobs (InfSession *session);
InfRegistry *inf_session_get_registry (InfSession *session);
InfJobContext *inf_session_get_context (InfSession *session);
InfChat *inf_session_get_chat (InfSession *session);
guint16 inf_session_get_port (InfSession *session);
