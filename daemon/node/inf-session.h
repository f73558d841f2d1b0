#pragma once

#include "daemon/node/inf-capacity.h"
#include "daemon/node/inf-notifier.h"
#include "daemon/node/inf-storage.h"
#include "daemon/node/inf-suspender.h"
#include "daemon/node/usage/inf-usage-monitor.h"
#include "discovery/membership/inf-peer-network.h"
#include "discovery/membership/inf-reachability.h"
#include "discovery/registry/inf-registry.h"
#include "grid/chat/inf-chat.h"
#include "grid/standby/guest/inf-standby-service.h"
#include "grid/standby/submitter/inf-standby-client.h"

/* How long a stopping host waits for submitters to download their output files and pay. */
#define INF_SESSION_STOP_TIMEOUT_MS 10000

/**
 * InfSessionParts:
 *
 * The objects that a session borrows until it is closed.
 */
typedef struct
{
  const InfStorage *storage;
  const InfMachine *machine;
  const InfSettings *settings;
  InfUsageMonitor *resources;
  InfGpuPool *gpus;
  InfKeypair *keypair;
  InfMembership *membership;
  InfLedger *ledger;
} InfSessionParts;

#define INF_TYPE_SESSION (inf_session_get_type ())
G_DECLARE_FINAL_TYPE (InfSession, inf_session, INF, SESSION, GObject)

/**
 * InfSession:
 * @context: the objects that leases and jobs share
 * @chat: (nullable): %NULL if chat failed to start
 *
 * The services that run while a node is connected to its grid, in start order. Each may use those
 * above it. The fields are read-only, and all but @network are %NULL once the session is closed.
 *
 * Signals:
 * `capacity-changed`: the capacity was announced to peers, or a job was suspended or resumed
 * `standby-changed`: inf_session_describe_standby() or inf_session_list_guests() has another result
 */
struct _InfSession
{
  GObject parent;

  InfSessionParts parts;
  InfPeerNetwork *network;
  InfLinks *links;   /* of @network */
  InfGossip *gossip; /* likewise */
  InfDht *dht;
  InfPairSync *pair_sync;
  InfBalanceChecker *balances;
  InfJobContext *context;
  InfHostService *host;
  InfCapacity *capacity;
  InfSuspender *suspender;
  InfJobQueue *jobs;
  InfNotifier *notifier;
  InfSettlementSender *settlements;
  InfStandbyService *guests;
  InfStandbyClient *standby;
  InfRegistry *registry;
  InfReachability *reachability;
  guint relay_timer;
  InfChat *chat;
  gboolean is_cloned;
};

InfSession *inf_session_open (const InfSessionParts *parts, GError **error);
void inf_session_stop_async (InfSession *session, InfCauseCode cause, guint timeout_ms,
                             gboolean is_leaving_grid, GAsyncReadyCallback callback,
                             gpointer user_data);
void inf_session_stop_clone_async (InfSession *session, GAsyncReadyCallback callback,
                                   gpointer user_data);
guint inf_session_stop_finish (GAsyncResult *result);
void inf_session_close (InfSession *session);

void inf_session_apply_settings (InfSession *session);
gboolean inf_session_is_idle (InfSession *session, gboolean counts_detached);
guint inf_session_count_leases (InfSession *session);
InfStandbyView *inf_session_describe_standby (InfSession *session);
GPtrArray *inf_session_list_guests (InfSession *session);
