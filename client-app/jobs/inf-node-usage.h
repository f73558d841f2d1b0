#pragma once

#include "libinfinity/client/inf-item.h"
#include "libinfinity/views/inf-job-view.h"
#include "widgets/plot/inf-series.h"

#define INF_TYPE_NODE_USAGE (inf_node_usage_get_type ())
G_DECLARE_FINAL_TYPE (InfNodeUsage, inf_node_usage, INF, NODE_USAGE, InfItem)

/**
 * InfNodeUsage:
 *
 * A job's use of one node: an entry of the job's `usage`. The property `history` is an #InfSeries
 * of the number of busy cores.
 */
struct _InfNodeUsage
{
  InfItem parent_instance;

  InfUsageView view;
  InfSeries *history;
  gint64 sampled_us;

  gboolean is_active; /* copied from the job */
  gboolean is_lost;   /* likewise */
  gboolean is_silent; /* likewise */
  double capacity;
  char *processor_label;
  char *memory_label;
  char *network_label;
  gboolean has_traffic;
  char *price_label;
  char *cost_label;
  char **css_classes;
};

InfNodeUsage *inf_node_usage_new (GVariant *usage);
void inf_node_usage_update (InfNodeUsage *self, GVariant *usage);
