#include "grid/lease/inf-lease.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/identity/inf-signed.h"
#include "grid/lease/inf-market-kinds.h"

#include <string.h>

/* The fields of an encoded lease: lease id, job id, submitter, host, slots, memory, price,
 * payment interval, grace period, signing time, expiry time. */
#define LEASE_TYPE G_VARIANT_TYPE ("(ayayayayuttxxxx)")
#define LEASE_CONTEXT "infinity lease"
#define MAX_SIZE_BYTES 1024

/* The shortest allowed interval between payments. Paying more often would cost more in messages
 * than it saves in financial risk. */
#define MIN_STEP_US ((gint64)100 * 1000)
#define MAX_STEP_US ((gint64)3600 * G_USEC_PER_SEC)

/* 2200-01-01. Later times are errors or attempts to cause an overflow. */
#define MAX_UNIX_US ((gint64)7258118400 * G_USEC_PER_SEC)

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

static GVariant *
terms_to_variant (const InfLeaseTerms *terms)
{
  return g_variant_new (
      "(@ay@ay@ay@ayuttxxxx)", inf_wire_variant_from_data (terms->lease_id, sizeof terms->lease_id),
      inf_wire_variant_from_data (terms->job_id, sizeof terms->job_id),
      inf_public_key_to_variant (&terms->submitter), inf_public_key_to_variant (&terms->host),
      terms->slots, terms->memory_bytes, terms->price_ucredits, terms->step_us, terms->grace_us,
      terms->signed_unix_us, terms->expires_unix_us);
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
  g_autoptr (GBytes) bytes
      = inf_signed_new (INF_KIND_LEASE, LEASE_CONTEXT, host, terms_to_variant (terms));

  return lease_new (terms, bytes);
}

static gboolean
copy_id (GVariant *value, guint8 *ret_id, gsize id_size)
{
  gsize size;
  const void *data = g_variant_get_fixed_array (value, &size, 1);

  if (size != id_size)
    return FALSE;
  memcpy (ret_id, data, id_size);
  return TRUE;
}

static gboolean
are_sane (const InfLeaseTerms *terms)
{
  return terms->slots >= 1 && terms->slots <= INF_LEASE_MAX_SLOTS && terms->step_us >= MIN_STEP_US
         && terms->step_us <= MAX_STEP_US && terms->grace_us >= 0 && terms->grace_us <= MAX_STEP_US
         && terms->price_ucredits <= G_MAXINT64 && terms->signed_unix_us >= 0
         && terms->expires_unix_us > terms->signed_unix_us && terms->expires_unix_us <= MAX_UNIX_US;
}

static gboolean
terms_from_variant (InfLeaseTerms *ret_terms, GVariant *body, GError **error)
{
  InfLeaseTerms terms;
  g_autoptr (GVariant) lease_id = NULL, job_id = NULL, submitter = NULL, host = NULL;

  g_variant_get (body, "(@ay@ay@ay@ayuttxxxx)", &lease_id, &job_id, &submitter, &host, &terms.slots,
                 &terms.memory_bytes, &terms.price_ucredits, &terms.step_us, &terms.grace_us,
                 &terms.signed_unix_us, &terms.expires_unix_us);
  if (!copy_id (lease_id, terms.lease_id, sizeof terms.lease_id)
      || !copy_id (job_id, terms.job_id, sizeof terms.job_id)
      || !inf_public_key_from_variant (submitter, &terms.submitter)
      || !inf_public_key_from_variant (host, &terms.host))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "lease has an id or key of the wrong length");
      return FALSE;
    }
  if (!are_sane (&terms))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "lease has slots, price, step or times out of range");
      return FALSE;
    }
  *ret_terms = terms;
  return TRUE;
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
  g_autoptr (GVariant) body
      = inf_signed_parse (bytes, INF_KIND_LEASE, LEASE_TYPE, MAX_SIZE_BYTES, error);
  InfLeaseTerms terms;

  if (!body || !terms_from_variant (&terms, body, error))
    return NULL;
  if (!inf_signed_verify (bytes, INF_KIND_LEASE, LEASE_CONTEXT, &terms.host))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT, "lease is not signed by its host");
      return NULL;
    }
  return lease_new (&terms, bytes);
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

/* Returns a description of how @terms fall short of @request, or NULL if they don't. It compares
 * durations rather than timestamps, because the clocks of the two nodes may differ by any
 * amount. */
static const char *
find_deviation (const InfLeaseTerms *terms, const InfLeaseRequest *request)
{
  if (memcmp (terms->job_id, request->job_id, sizeof terms->job_id) != 0)
    return "a different job";
  if (terms->slots != request->slots)
    return "a different number of slots";
  if (terms->memory_bytes < request->memory_bytes)
    return "less memory";
  if (request->max_price_ucredits > 0 && terms->price_ucredits > request->max_price_ucredits)
    return "a higher price";
  if (terms->expires_unix_us - terms->signed_unix_us < request->duration_us)
    return "a shorter duration";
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
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT,
                           "lease names the wrong host or submitter");
      return FALSE;
    }
  const char *deviation = find_deviation (terms, request);
  if (deviation)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "lease has %s than requested", deviation);
      return FALSE;
    }
  return TRUE;
}
