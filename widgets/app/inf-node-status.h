#pragma once

#include "libinfinity/inf-item.h"
#include "libinfinity/inf-service.h"

#define INF_TYPE_NODE_STATUS (inf_node_status_get_type ())

G_DECLARE_FINAL_TYPE (InfNodeStatus, inf_node_status, INF, NODE_STATUS, InfItem)

void inf_node_status_follow (InfNodeStatus *self, InfService *service);
void inf_node_status_refresh (InfNodeStatus *self);
