#pragma once

#include "libinfinity/client/inf-item.h"
#include "libinfinity/views/inf-lease-view.h"

#define INF_TYPE_LEASE_ITEM (inf_lease_item_get_type ())

G_DECLARE_FINAL_TYPE (InfLeaseItem, inf_lease_item, INF, LEASE_ITEM, InfItem)

/* A current or past job on this node. */
struct _InfLeaseItem
{
  InfItem parent_instance;

  InfLeaseView view;

  gboolean is_active;
  gboolean can_stop;
  double fraction; /* negative if the job runs, but its progress is unknown */
  char *name;
  char *heading;
  char *summary; /* of a past job */
  char *search_text;
  char *status;
  char *end_text; /* empty until the program has ended */
  char *duration_text;
  char *time_limit_text; /* empty in the history */
  char *earned_text;
};

gpointer inf_lease_item_new (GVariant *lease);
