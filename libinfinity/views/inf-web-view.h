#pragma once

#include "libinfinity/views/inf-file-view.h"

/* A shared file in the HTTP API. */
typedef struct
{
  const char *sha256;
  guint64 size_bytes;
  const char *name;
  gint64 added_unix;
  GPtrArray *found; /* of InfFindingView */
} InfResourceView;

typedef struct
{
  const char *name;
  const char *address;
  const char *state;
  gboolean is_guest;
  gboolean is_supernode;
} InfLiveNodeView;

extern const InfRecordType inf_resource_view_type, inf_live_node_view_type;
