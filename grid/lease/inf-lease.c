#include "grid/lease/inf-lease.h"

#include "common/inf-error.h"
#include "common/inf-gpu-offer.h"
#include "common/record/inf-message.h"
#include "discovery/identity/inf-signed.h"

#include <string.h>

/* The longest submitter timeout that an owner can set. A submitter waits this long for a silent
 * host, and pays the job's other hosts meanwhile. */
#define MAX_GRACE_US (10 * G_TIME_SPAN_MINUTE)

/* 2200-01-01. Later times are errors or attempts to cause an overflow. */
#define MAX_UNIX_US ((gint64)7258118400 * G_USEC_PER_SEC)

static gboolean
check_terms (gpointer record, GError **error)
{
  const InfLeaseTerms *terms = record;

  if (terms->expires_unix_us <= terms->signed_unix_us)
    return inf_field_reject (error, "it expires before it was signed");
  gboolean is_for_standby = terms->price_ucredits == 0 && terms->memory_bytes == 0
                            && terms->gpus == 0
                            && memcmp (terms->job_id, terms->lease_id, sizeof terms->job_id) == 0;
  if (terms->slots == 0 && !is_for_standby)
    return inf_field_reject (error, "it is for a job, but has no slots");
  return TRUE;
}

static const InfField terms_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfLeaseTerms, lease_id) },
  { "number", INF_UINT64 (InfLeaseTerms, number), .max = G_MAXINT64 },
  { "job-id", INF_FIXED_BYTES (InfLeaseTerms, job_id) },
  { "submitter", INF_FIXED_BYTES (InfLeaseTerms, submitter) },
  { "host", INF_FIXED_BYTES (InfLeaseTerms, host) },
  { "slots", INF_UINT32 (InfLeaseTerms, slots), .max = INF_LEASE_MAX_SLOTS },
  { "memory-bytes", INF_UINT64 (InfLeaseTerms, memory_bytes) },
  { "price-ucredits", INF_UINT64 (InfLeaseTerms, price_ucredits), .max = G_MAXINT64 },
  { "step-us", INF_INT64 (InfLeaseTerms, advance_us), .min = INF_LEASE_MIN_ADVANCE_US,
    .max = INF_LEASE_MAX_ADVANCE_US },
  { "grace-us", INF_INT64 (InfLeaseTerms, grace_us), .min = 0, .max = MAX_GRACE_US },
  { "signed-unix-us", INF_INT64 (InfLeaseTerms, signed_unix_us), .min = 0, .max = MAX_UNIX_US },
  { "expires-unix-us", INF_INT64 (InfLeaseTerms, expires_unix_us), .min = 0, .max = MAX_UNIX_US },
  { "gpus", INF_UINT32 (InfLeaseTerms, gpus), .max = INF_GPU_MAX_CARDS,
    .flags = INF_FIELD_OPTIONAL },
};
static const InfRecordType terms_type = { "lease", INF_FIELDS (InfLeaseTerms, terms_fields),
                                          .max_size_bytes = 1024, .check = check_terms };

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseTerms, inf_record_unref)

struct _InfLease
{
  gatomicrefcount ref_count;
  InfLeaseTerms terms;
  GBytes *bytes;
};

static InfLease *
lease_new (const InfLeaseTerms *terms, GBytes *bytes)
{
  InfLease *lease = g_new0 (InfLease, 1);

  g_atomic_ref_count_init (&lease->ref_count);
  lease->terms = *terms;
  lease->bytes = g_bytes_ref (bytes);
  return lease;
}

/**
 * inf_lease_sign:
 * @terms: the terms to sign, whose `host` field must be the public key of @host
 *
 * Returns: (transfer full): the signed lease
 */
InfLease *
inf_lease_sign (const InfLeaseTerms *terms, const InfKeypair *host)
{
  g_autoptr (GBytes) bytes = inf_signed_encode (&terms_type, terms, host);

  return lease_new (terms, bytes);
}

/**
 * inf_lease_from_bytes:
 * @bytes: untrusted; the lease holds a reference, because the signature covers these exact bytes
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, or #INF_ERROR_CORRUPT for a bad signature
 *
 * Parses a lease and checks that it is signed by the host that it names. Use inf_lease_verify() to
 * check that this is the expected host.
 *
 * Returns: (transfer full) (nullable): the lease
 */
InfLease *
inf_lease_from_bytes (GBytes *bytes, GError **error)
{
  g_autoptr (InfLeaseTerms) terms = inf_signed_decode (&terms_type, bytes, error);

  if (!terms)
    return NULL;
  if (!inf_signed_is_from (&terms_type, bytes, &terms->host))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT, "lease is not signed by its host");
      return NULL;
    }
  return lease_new (terms, bytes);
}

InfLease *
inf_lease_ref (InfLease *lease)
{
  g_atomic_ref_count_inc (&lease->ref_count);
  return lease;
}

void
inf_lease_unref (InfLease *lease)
{
  if (!lease || !g_atomic_ref_count_dec (&lease->ref_count))
    return;
  g_bytes_unref (lease->bytes);
  g_free (lease);
}

const InfLeaseTerms *
inf_lease_get_terms (const InfLease *lease)
{
  return &lease->terms;
}

/**
 * inf_lease_get_bytes:
 *
 * Returns: (transfer none): the signed encoding, as it is sent and stored
 */
GBytes *
inf_lease_get_bytes (const InfLease *lease)
{
  return lease->bytes;
}

/* Returns a description of how @terms deviate from @request, or NULL if they don't. It compares
 * durations rather than timestamps, because the clocks of the two nodes may differ by any
 * amount. */
static const char *
find_deviation (const InfLeaseTerms *terms, const InfLeaseRequest *request)
{
  if (memcmp (terms->job_id, request->job_id, sizeof terms->job_id) != 0)
    return "a different job";
  if (terms->slots != request->slots)
    return "a different number of slots";
  if (terms->gpus != request->gpus)
    return "a different number of GPUs";
  if (terms->memory_bytes < request->memory_bytes)
    return "less memory";
  if (terms->price_ucredits > request->max_price_ucredits)
    return "a higher price";
  if (terms->expires_unix_us - terms->signed_unix_us
      < (request->min_duration_us > 0 ? request->min_duration_us + INF_LEASE_MARGIN_US
                                      : request->duration_us))
    return "a shorter duration";
  if (terms->expires_unix_us - terms->signed_unix_us > request->duration_us + INF_LEASE_MARGIN_US)
    return "a longer duration";
  if (terms->advance_us != request->advance_us)
    return "a different payment step";
  return NULL;
}

/**
 * inf_lease_verify:
 * @error: #INF_ERROR_CORRUPT if the lease names other nodes; #INF_ERROR_INVALID if it does not
 *   satisfy @request
 *
 * Checks that @lease was granted by @host to @submitter and provides at least what @request asks
 * for.
 */
gboolean
inf_lease_verify (const InfLease *lease, const InfPublicKey *host, const InfPublicKey *submitter,
                  const InfLeaseRequest *request, GError **error)
{
  const InfLeaseTerms *terms = &lease->terms;

  if (memcmp (&terms->host, host, sizeof *host) != 0
      || memcmp (&terms->submitter, submitter, sizeof *submitter) != 0)
    return inf_error_set (error, INF_ERROR_CORRUPT, "lease names the wrong host or submitter");
  const char *deviation = find_deviation (terms, request);
  if (deviation)
    return inf_error_set (error, INF_ERROR_INVALID, "lease has %s than requested", deviation);
  return TRUE;
}

/* Returns how long the lease's program may run. */
gint64
inf_lease_get_time_limit_us (const InfLease *lease)
{
  return lease->terms.expires_unix_us - lease->terms.signed_unix_us - INF_LEASE_MARGIN_US;
}

/* Returns whether the first voucher covers the whole lease, so that its submitter may leave. */
gboolean
inf_lease_is_prepaid (const InfLease *lease)
{
  return lease->terms.advance_us >= inf_lease_get_time_limit_us (lease);
}

/* Returns the terms of @lease with another time limit. */
InfLeaseTerms
inf_lease_make_extended_terms (const InfLease *lease, gint64 time_limit_us)
{
  InfLeaseTerms terms = lease->terms;

  terms.expires_unix_us = terms.signed_unix_us + time_limit_us + INF_LEASE_MARGIN_US;
  return terms;
}

/**
 * inf_lease_extend:
 * @extended: the lease that the host has signed in place of @lease
 * @error: #INF_ERROR_INVALID unless @extended differs only in having @time_limit_us
 *
 * Replaces the contents of @lease, so that all of its holders see the new expiry.
 */
gboolean
inf_lease_extend (InfLease *lease, const InfLease *extended, gint64 time_limit_us, GError **error)
{
  const InfLeaseTerms terms = inf_lease_make_extended_terms (lease, time_limit_us);
  g_autoptr (GBytes) expected = inf_message_encode (&terms_type, &terms);
  g_autoptr (GBytes) actual = inf_message_encode (&terms_type, &extended->terms);

  if (!g_bytes_equal (expected, actual))
    return inf_error_set (error, INF_ERROR_INVALID, "the extended lease has other terms");
  lease->terms.expires_unix_us = terms.expires_unix_us;
  g_bytes_unref (lease->bytes);
  lease->bytes = g_bytes_ref (extended->bytes);
  return TRUE;
}
