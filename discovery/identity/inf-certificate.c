#include "discovery/identity/inf-certificate.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-identity-kinds.h"
#include "discovery/identity/inf-name.h"
#include "discovery/identity/inf-signed.h"

#define CONTEXT "infinity certificate"

static void
certificate_clear (gpointer record)
{
  g_bytes_unref (((InfCertificate *)record)->bytes);
}

/* There is no issuer field, because the grid's founder signs every certificate. */
static const InfField certificate_fields[] = {
  { "grid", INF_FIXED_BYTES (InfCertificate, terms.grid) },
  { "subject", INF_FIXED_BYTES (InfCertificate, terms.subject) },
  { "name", INF_STRING (InfCertificate, terms.name), .is_valid = inf_name_is_valid },
  { "roles", INF_UINT32 (InfCertificate, terms.roles) },
  { "serial", INF_UINT64 (InfCertificate, terms.serial) },
  { "issued", INF_INT64 (InfCertificate, terms.issued_unix_us) },
  { "expires", INF_INT64 (InfCertificate, terms.expires_unix_us) },
  { "grant", INF_UINT64 (InfCertificate, terms.grant_ucredits) },
};
static const InfRecordType certificate_type
    = { "certificate", INF_FIELDS (InfCertificate, certificate_fields),
        .max_size_bytes = INF_CERTIFICATE_MAX_SIZE_BYTES, .clear = certificate_clear };

/**
 * inf_certificate_issue:
 * @issuer: the founder's key pair
 * @error: #INF_ERROR_INVALID if the name is invalid
 *
 * Returns: (transfer full) (nullable): a new signed certificate with a copy of @terms
 */
InfCertificate *
inf_certificate_issue (const InfKeypair *issuer, const InfCertificateTerms *terms, GError **error)
{
  if (!inf_name_check (terms->name, "node", error))
    return NULL;

  GVariant *body = inf_record_to_variant (&certificate_type, &(InfCertificate){ *terms });
  g_autoptr (GBytes) bytes = inf_signed_new (INF_KIND_CERTIFICATE, CONTEXT, issuer, body);
  return inf_certificate_from_bytes (bytes, error);
}

/**
 * inf_certificate_from_bytes:
 * @bytes: an untrusted certificate
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Parses a certificate. Do not trust its fields until inf_certificate_verify() succeeds.
 *
 * Returns: (transfer full) (nullable): the certificate
 */
InfCertificate *
inf_certificate_from_bytes (GBytes *bytes, GError **error)
{
  InfCertificate *certificate
      = inf_signed_parse_record (bytes, INF_KIND_CERTIFICATE, &certificate_type, error);

  if (!certificate)
    return NULL;
  certificate->bytes = g_bytes_ref (bytes);
  inf_peer_id_of_key (&certificate->terms.subject, &certificate->peer_id);
  return certificate;
}

/**
 * inf_certificate_verify:
 * @error: #INF_ERROR_DENIED if it is for another grid, #INF_ERROR_CORRUPT if the founder did not
 *   sign it, or #INF_ERROR_EXPIRED
 *
 * Verifies the grid, signature and expiry of an untrusted certificate. Most callers should use
 * inf_membership_check(), which also checks for revocation.
 *
 * An issue time in the future is accepted, because volunteers' clocks are often wrong and rejecting
 * it would add no security.
 */
gboolean
inf_certificate_verify (const InfCertificate *certificate, const InfGrid *grid, gint64 now_unix_us,
                        GError **error)
{
  const InfCertificateTerms *terms = &certificate->terms;

  if (!inf_grid_id_equal (&terms->grid, &grid->id))
    return inf_error_set (error, INF_ERROR_DENIED, "the certificate of '%s' is for another grid",
                          terms->name);
  if (!inf_signed_verify (certificate->bytes, INF_KIND_CERTIFICATE, CONTEXT, &grid->founder))
    return inf_error_set (error, INF_ERROR_CORRUPT,
                          "the certificate of '%s' is not signed by the founder of grid '%s'",
                          terms->name, grid->name);
  if (now_unix_us >= terms->expires_unix_us)
    return inf_error_set (
        error, INF_ERROR_EXPIRED,
        "the certificate of '%s' has expired; join the grid again with a new invite", terms->name);
  return TRUE;
}
