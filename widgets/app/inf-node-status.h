#pragma once

#include "libinfinity/client/inf-item.h"
#include "libinfinity/client/inf-service.h"
#include "libinfinity/client/inf-warning.h"

#define INF_TYPE_NODE_STATUS (inf_node_status_get_type ())

G_DECLARE_FINAL_TYPE (InfNodeStatus, inf_node_status, INF, NODE_STATUS, InfItem)

/**
 * InfNodeStatus:
 *
 * This node's name, connection state, standby and warnings, as properties for the main window.
 *
 * The port is tested when the node connects and when it finds its first peer. After a failed test,
 * it is tested again whenever the number of peers changes.
 */
struct _InfNodeStatus
{
  InfItem parent_instance;

  InfService *service;
  GCancellable *checking; /* NULL unless a test is running */
  InfWarning *disk_warning;
  InfWarning *port_warning;
  guint n_peers_at_check;
  gboolean has_checked;

  GPtrArray *warnings; /* of InfWarning, the serious ones first */
  char *name;
  char *summary;
  char *state_text;
  char *standby_text; /* whether the user can switch off; empty without unfinished jobs */
  gboolean has_standby_text;
  char **dot_classes;
  gboolean is_offline;
  gboolean has_warnings;
  char *warnings_label;
  char *serious_warning; /* the title of the first serious warning, or empty */
};

void inf_node_status_follow (InfNodeStatus *self, InfService *service);
void inf_node_status_refresh (InfNodeStatus *self);
