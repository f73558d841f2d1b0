#include "discovery/identity/inf-certificate.h"

#include "common/inf-error.h"
#include "common/inf-sha256.h"
#include "discovery/identity/inf-identity-kinds.h"
#include "discovery/identity/inf-name.h"
#include "discovery/identity/inf-signed.h"

#define CONTEXT "infinity certificate"
#define ENDORSEMENT_CONTEXT "infinity endorsement"

typedef struct
{
  InfGridId grid;
  InfPublicKey issuer;
} Endorsed;

static void
certificate_clear (gpointer record)
{
  g_bytes_unref (((InfCertificate *)record)->bytes);
}

/* A certificate and a peer record must fit in one gossip datagram. */
static const InfField certificate_fields[] = {
  { "grid", INF_FIXED_BYTES (InfCertificate, terms.grid) },
  { "subject", INF_FIXED_BYTES (InfCertificate, terms.subject) },
  { "name", INF_STRING (InfCertificate, terms.name), .is_valid = inf_name_is_valid },
  { "issued", INF_INT64 (InfCertificate, terms.issued_unix_us) },
  { "generation", INF_UINT32 (InfCertificate, terms.generation) },
  { "gives-grant", INF_BOOLEAN (InfCertificate, terms.gives_grant) },
  { "issuer", INF_FIXED_BYTES (InfCertificate, terms.issuer) },
  { "endorsed-by-recovery", INF_BOOLEAN (InfCertificate, terms.is_endorsed_by_recovery) },
  { "endorsement", INF_BYTES (InfCertificate, terms.endorsement), .flags = INF_FIELD_NULLABLE,
    .max = INF_SIGNATURE_SIZE_BYTES },
};
static const InfRecordType certificate_type
    = { "certificate", INF_FIELDS (InfCertificate, certificate_fields),
        .max_size_bytes = INF_CERTIFICATE_MAX_SIZE_BYTES, .clear = certificate_clear };

/**
 * inf_certificate_endorse:
 * @appointer: the founder's key pair or the recovery key
 *
 * Returns: (transfer full): a signature that @issuer copies into its certificates, so that nodes
 *   can verify them before they have received its appointment
 */
GBytes *
inf_certificate_endorse (const InfKeypair *appointer, const InfGrid *grid,
                         const InfPublicKey *issuer)
{
  const Endorsed endorsed = { grid->id, *issuer };
  guint8 signature[INF_SIGNATURE_SIZE_BYTES];

  inf_keypair_sign (appointer, ENDORSEMENT_CONTEXT, &endorsed, sizeof endorsed, signature);
  return g_bytes_new (signature, sizeof signature);
}

static gboolean
is_issuer_endorsed (const InfCertificateTerms *terms, const InfGrid *grid)
{
  const Endorsed endorsed = { grid->id, terms->issuer };

  if (!terms->endorsement)
    return inf_public_key_equal (&terms->issuer, &grid->founder);
  return inf_public_key_verify (terms->is_endorsed_by_recovery ? &grid->recovery : &grid->founder,
                                ENDORSEMENT_CONTEXT, &endorsed, sizeof endorsed,
                                g_bytes_get_data (terms->endorsement, NULL),
                                g_bytes_get_size (terms->endorsement));
}

/**
 * inf_certificate_issue:
 * @issuer: an administrator's key pair
 * @error: #INF_ERROR_INVALID if the name is invalid
 *
 * Returns: (transfer full) (nullable): a new signed certificate with a copy of @terms
 */
InfCertificate *
inf_certificate_issue (const InfKeypair *issuer, const InfCertificateTerms *terms, GError **error)
{
  if (!inf_name_check (terms->name, "node", error))
    return NULL;

  InfCertificate draft = { *terms };
  draft.terms.issuer = *inf_keypair_get_public_key (issuer);
  GVariant *body = inf_record_to_variant (&certificate_type, &draft);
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
  inf_sha256_of_data (g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes),
                      certificate->hash.bytes);
  return certificate;
}

/**
 * inf_certificate_verify:
 * @error: #INF_ERROR_DENIED if it is for another grid, or #INF_ERROR_CORRUPT if no administrator
 *   signed it
 *
 * Verifies the grid and signature of an untrusted certificate. Most callers should use
 * inf_membership_check(), which also checks for removals and dismissals.
 *
 * An issue time in the future is accepted, because volunteers' clocks are often wrong and rejecting
 * it would add no security.
 */
gboolean
inf_certificate_verify (const InfCertificate *certificate, const InfGrid *grid, GError **error)
{
  const InfCertificateTerms *terms = &certificate->terms;

  if (!inf_grid_id_equal (&terms->grid, &grid->id))
    return inf_error_set (error, INF_ERROR_DENIED, "the certificate of '%s' is for another grid",
                          terms->name);
  if (!inf_signed_verify (certificate->bytes, INF_KIND_CERTIFICATE, CONTEXT, &terms->issuer)
      || !is_issuer_endorsed (terms, grid))
    return inf_error_set (error, INF_ERROR_CORRUPT,
                          "the certificate of '%s' is not signed by an administrator of grid '%s'",
                          terms->name, grid->name);
  return TRUE;
}
