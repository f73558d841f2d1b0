#pragma once

#include "views/host/inf-host-views.h"
#include "libinfinity/inf-item.h"

#define INF_TYPE_REQUEST_ITEM (inf_request_item_get_type ())

G_DECLARE_FINAL_TYPE (InfRequestItem, inf_request_item, INF, REQUEST_ITEM, InfItem)

/* A submitter's request to run a job on this node. The members are read-only. */
struct _InfRequestItem
{
  InfItem parent_instance;

  InfRequestView view;
  char *heading;
  char *terms;
};

gpointer inf_request_item_new (GVariant *request);
