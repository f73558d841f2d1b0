#pragma once

#include "libinfinity/client/inf-service.h"

typedef enum
{
  INF_ACTIVITY_JOB,      /* from a job's submitter to one of its hosts */
  INF_ACTIVITY_TRANSFER, /* from the sender of a file to its recipient */
} InfActivityKind;

#define INF_TYPE_GRID_ACTIVITY (inf_grid_activity_get_type ())

/**
 * InfGridActivity:
 *
 * Follows the jobs and file transfers that this node takes part in, as links between nodes. Emits
 * "changed" when the links change. It polls during uploads, so create it only for a visible widget.
 */
G_DECLARE_FINAL_TYPE (InfGridActivity, inf_grid_activity, INF, GRID_ACTIVITY, GObject)

InfGridActivity *inf_grid_activity_new (InfService *service);
GVariant *inf_grid_activity_list_links (InfGridActivity *self);
