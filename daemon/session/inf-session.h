#pragma once

#include "daemon/inf-storage.h"
#include "daemon/session/inf-capacity.h"
#include "daemon/session/inf-enrollment-service.h"
#include "daemon/session/inf-gossip-carrier.h"
#include "daemon/session/inf-reachability.h"
#include "daemon/session/inf-relay-keeper.h"
#include "daemon/usage/inf-usage-monitor.h"
#include "discovery/registry/inf-registry.h"
#include "grid/chat/inf-chat.h"
#include "grid/submit/lease/inf-settlement-sender.h"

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
  InfKeypair *keypair;
  InfMembership *membership;
  InfLedger *ledger;
} InfSessionParts;

#define INF_TYPE_SESSION (inf_session_get_type ())
G_DECLARE_FINAL_TYPE (InfSession, inf_session, INF, SESSION, GObject)

/**
 * InfSession:
 * @context: the objects that leases and jobs share
 * @enrollment: admits new members while this node is an administrator
 * @chat: (nullable): %NULL if chat failed to start
 * @is_removed: whether this node appears to have been removed from the grid: no peer responds, and
 *   the last peer tried rejected this node's certificate
 * @rejected_by: that peer, while @is_removed
 *
 * The services that run while a node is connected to its grid, in start order. Each may use those
 * above it. The fields are read-only, and %NULL once the session is closed.
 *
 * Signals:
 * `peer-changed` (InfPeerId *peer), `peer-gone` (InfPeerId *peer)
 * `capacity-changed`: the capacity was announced to peers
 * `removed-changed`: @is_removed has changed
 */
struct _InfSession
{
  GObject parent;

  InfSessionParts parts;
  InfLinks *links;
  InfGossip *gossip;
  InfGossipCarrier *carrier;
  InfRelayKeeper *relay_keeper;
  InfMembershipSync *membership_sync;
  InfDht *dht;
  InfPairSync *pair_sync;
  InfBalanceChecker *balances;
  InfJobContext *context;
  InfEnrollmentService *enrollment;
  InfHostService *host;
  InfCapacity *capacity;
  InfJobQueue *jobs;
  InfSettlementSender *settlements;
  InfRegistry *registry;
  InfReachability *reachability;
  guint relay_timer;
  InfChat *chat;
  gboolean is_announced; /* gossip has started */
  gboolean is_removed;
  InfPeerId rejected_by;
  gboolean is_cloned;
};

InfSession *inf_session_open (const InfSessionParts *parts, GError **error);
void inf_session_stop_async (InfSession *session, const char *cause, guint timeout_ms,
                             gboolean is_leaving_grid, GAsyncReadyCallback callback,
                             gpointer user_data);
void inf_session_stop_clone_async (InfSession *session, GAsyncReadyCallback callback,
                                   gpointer user_data);
guint inf_session_stop_finish (GAsyncResult *result);
void inf_session_close (InfSession *session);

void inf_session_apply_settings (InfSession *session);
gboolean inf_session_check_not_removed (InfSession *session, GError **error);
void inf_session_forget_rejection (InfSession *session, const InfPeerId *peer);
gboolean inf_session_is_idle (InfSession *session, gboolean counts_detached);
guint inf_session_count_leases (InfSession *session);
