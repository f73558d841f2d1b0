#pragma once

#include "grid/lease/inf-lease-protocol.h"

/**
 * InfDeletedLease:
 * @stopped: the reply to `lease.stop`, with the bill
 * @cause: when and why the files were deleted
 * @reader: may get the bill too, if @has_reader; it is not saved
 *
 * A lease that this host deleted before its submitter had closed it.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  InfPeerId submitter;
  InfLeaseStopped stopped;
  InfCause *cause;

  gboolean has_reader;
  InfPeerId reader;
} InfDeletedLease;

/* The most recently deleted leases, which are saved in one file. This is a record. */
typedef struct _InfDeletedLeases InfDeletedLeases;

InfDeletedLeases *inf_deleted_leases_load (const char *state_dir);
void inf_deleted_leases_add (InfDeletedLeases *self, const char *state_dir,
                             const InfDeletedLease *lease);
const InfDeletedLease *inf_deleted_leases_lookup (InfDeletedLeases *self, const guint8 *lease_id,
                                                  const InfPeerId *caller);
gboolean inf_deleted_leases_admit (InfDeletedLeases *self, const guint8 *lease_id,
                                   const InfPeerId *payer, const InfPeerId *reader);
char *inf_deleted_lease_explain (const InfDeletedLease *lease);
