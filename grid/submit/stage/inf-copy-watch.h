#pragma once

#include "common/inf-copy.h"
#include "grid/submit/lease/inf-lease-clients.h"

/**
 * InfCopyWatch:
 * @copy: for the threads that read the files
 *
 * Reports to a job once a second how much of its files this node has hashed or packed.
 */
typedef struct
{
  InfCopy *copy;

  /*< private >*/
  InfLeaseClients *hosts;
  const char *label;
  guint64 reported_bytes;
  guint timer;
} InfCopyWatch;

InfCopyWatch *inf_copy_watch_new (InfLeaseClients *hosts, const char *label);
void inf_copy_watch_free (InfCopyWatch *watch);
