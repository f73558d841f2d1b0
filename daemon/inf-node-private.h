#pragma once

#include "daemon/inf-absence.h"
#include "daemon/inf-connection.h"
#include "daemon/inf-departure.h"
#include "daemon/inf-node.h"
#include "daemon/inf-suspend-inhibitor.h"
#include "daemon/owner/inf-owner.h"
#include "daemon/session/inf-result-writer.h"
#include "daemon/session/inf-session.h"

struct _InfNode
{
  GObject parent;

  char *state_dir;
  InfSettings settings;
  InfMachine machine;
  InfIdentity *identity;
  InfStore *store;
  InfMembership *membership; /* NULL while locked or not in a grid */
  InfLedger *ledger;         /* this node's credit ledger for the current grid */
  InfJobStore *job_store;
  InfSoftwareFinder *software_finder;
  InfSoftwareCache *software_cache;
  InfTaskCatalog *tasks;
  InfSharedFolders *folders;
  InfTraffic *traffic;
  InfOwnerFiles *owner_files; /* the files that the owner added to @store */
  InfTransferQueue *transfers;
  InfCopyTracker *copies; /* file copies in progress for D-Bus clients */
  InfResults *results;
  InfResultWriter *result_writer;
  InfSandboxReport *report; /* which sandbox features work; NULL until started */
  char *blocked_reason;     /* why this node cannot host jobs, or NULL */
  InfSession *session;      /* NULL while disconnected or not in a grid */

  InfOwner *owner; /* applies the owner's rules for when to host jobs */
  InfUsageMonitor *resources;
  InfAbsence *absence;
  InfApproval *requests; /* lease requests that await the owner's approval */
  InfSuspendInhibitor *inhibitor;

  InfConnection connection;
  InfDeparture *departure; /* the disconnect in progress, or NULL */
  guint state_timer;
};

/* Implemented in inf-node-files.c. */
void inf_node_init_files (InfNode *node);
void inf_node_clear_files (InfNode *node);

/* Implemented in inf-node.c. */
gboolean inf_node_enter_grid (InfNode *node, InfMembership *membership, GError **error);
gboolean inf_node_take_membership (InfNode *node, InfMembership *membership, GError **error);
gboolean inf_node_load_membership (InfNode *node, GError **error);
void inf_node_drop_membership (InfNode *node);
gboolean inf_node_open_session (InfNode *node, GError **error);
void inf_node_close_session (InfNode *node);
void inf_node_emit_state_changed (InfNode *node);
void inf_node_emit_capacity_changed (InfNode *node);

/* Implemented in inf-node-connection.c. */
void inf_node_update_state (InfNode *node);
void inf_node_update_state_soon (InfNode *node);
void inf_node_session_started (InfNode *node);
void inf_node_go_down_async (InfNode *node, const char *mode, GAsyncReadyCallback callback,
                             gpointer user_data);
void inf_node_clear_connection (InfNode *node);

/* Implemented in inf-node-sharing.c. */
void inf_node_init_sharing (InfNode *node);
void inf_node_apply_verdict (InfNode *node);
void inf_node_apply_limits (InfNode *node);

/* Implemented in inf-node-grid.c. */
gboolean inf_node_is_only_member (InfNode *self);
