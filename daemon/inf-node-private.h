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
  InfMembership *membership; /* NULL while locked, or in no grid */
  InfLedger *ledger;         /* of the grid */
  InfJobStore *job_store;
  InfTaskCatalog *tasks;
  InfSharedFolders *folders;
  InfTraffic *traffic;
  InfOwnerFiles *owner_files; /* what its owner keeps in the store */
  InfTransferQueue *transfers;
  InfCopyTracker *copies; /* what clients have copied */
  InfResults *results;
  InfResultWriter *result_writer;
  InfSandboxReport *report; /* NULL before the start */
  char *obstacle;           /* NULL when jobs can be contained */
  InfSession *session;      /* NULL while disconnected, or in no grid */

  InfOwner *owner;            /* when the machine is lent */
  InfUsageMonitor *resources; /* what it is used for */
  InfAbsence *absence;        /* when it is not here */
  InfApproval *requests;      /* what its owner is asked */
  InfSuspendInhibitor *inhibitor;

  InfConnection connection; /* how it stands with its grid */
  InfDeparture *departure;  /* NULL unless it is disconnecting */
  guint state_timer;
};

/* inf-node-files.c */
void inf_node_init_files (InfNode *node);
void inf_node_clear_files (InfNode *node);

/* inf-node.c */
gboolean inf_node_enter_grid (InfNode *node, InfMembership *membership, GError **error);
gboolean inf_node_take_membership (InfNode *node, InfMembership *membership, GError **error);
gboolean inf_node_load_membership (InfNode *node, GError **error);
void inf_node_drop_membership (InfNode *node);
gboolean inf_node_open_session (InfNode *node, GError **error);
void inf_node_close_session (InfNode *node);
void inf_node_emit_state_changed (InfNode *node);
void inf_node_emit_capacity_changed (InfNode *node);

/* inf-node-connection.c */
void inf_node_update_state (InfNode *node);
void inf_node_update_state_soon (InfNode *node);
void inf_node_came_up (InfNode *node);
void inf_node_go_down_async (InfNode *node, const char *how, GAsyncReadyCallback callback,
                             gpointer user_data);
void inf_node_clear_connection (InfNode *node);

/* inf-node-sharing.c */
void inf_node_init_sharing (InfNode *node);
void inf_node_apply_verdict (InfNode *node);
void inf_node_apply_limits (InfNode *node);

/* inf-node-grid.c */
gboolean inf_node_is_only_member (InfNode *self);
