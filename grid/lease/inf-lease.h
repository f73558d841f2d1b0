#pragma once

#include "discovery/identity/inf-keypair.h"
#include "grid/lease/inf-lease-request.h"

#include <glib.h>

/**
 * InfLeaseTerms:
 * @lease_id: random for a free lease, and otherwise from inf_pair_make_lease_id()
 * @number: rises with each paid lease of this submitter on this host; 0 for a free lease
 * @submitter: the node that pays
 * @host: the node that signs the lease and runs the job
 * @slots: the number of ranks; 0 for a standby lease, see grid/credits/inf-standby-lease.h
 * @memory_bytes: the memory limit for all ranks together
 * @price_ucredits: the rate per second, from inf_price_rate()
 * @advance_us: how far in advance the submitter pays
 * @grace_us: how long the job keeps running after the paid time has ended
 * @signed_unix_us: the time of signing, by the host's clock
 * @expires_unix_us: @signed_unix_us plus the maximum duration; only the difference is used
 * @gpus: the number of whole cards
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  guint64 number;
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  InfPublicKey submitter;
  InfPublicKey host;
  guint slots;
  guint64 memory_bytes;
  guint64 price_ucredits;
  gint64 advance_us;
  gint64 grace_us;
  gint64 signed_unix_us;
  gint64 expires_unix_us;
  guint gpus;
} InfLeaseTerms;

typedef struct _InfLease InfLease;

InfLease *inf_lease_sign (const InfLeaseTerms *terms, const InfKeypair *host);
InfLease *inf_lease_from_bytes (GBytes *bytes, GError **error);
InfLease *inf_lease_ref (InfLease *lease);
void inf_lease_unref (InfLease *lease);

const InfLeaseTerms *inf_lease_get_terms (const InfLease *lease);
GBytes *inf_lease_get_bytes (const InfLease *lease);
gboolean inf_lease_verify (const InfLease *lease, const InfPublicKey *host,
                           const InfPublicKey *submitter, const InfLeaseRequest *request,
                           GError **error);

gint64 inf_lease_get_time_limit_us (const InfLease *lease);
gboolean inf_lease_is_prepaid (const InfLease *lease);
InfLeaseTerms inf_lease_make_extended_terms (const InfLease *lease, gint64 time_limit_us);
gboolean inf_lease_extend (InfLease *lease, const InfLease *extended, gint64 time_limit_us,
                           GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLease, inf_lease_unref)
