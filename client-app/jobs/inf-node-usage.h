#pragma once

#include "libinfinity/inf-item.h"

#define INF_TYPE_NODE_USAGE (inf_node_usage_get_type ())
G_DECLARE_FINAL_TYPE (InfNodeUsage, inf_node_usage, INF, NODE_USAGE, InfItem)

InfNodeUsage *inf_node_usage_new (GVariant *usage);
void inf_node_usage_update (InfNodeUsage *self, GVariant *usage);
