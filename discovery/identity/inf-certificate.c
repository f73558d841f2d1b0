#include "discovery/identity/inf-certificate.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/identity/inf-identity-kinds.h"
#include "discovery/identity/inf-name.h"
#include "discovery/identity/inf-signed.h"

#define CONTEXT "infinity certificate"

/* The signed fields, as in InfCertificateTerms: grid ID, the node's public key, name, roles,
 * serial number, issue time, expiry time, starting credits. There is no issuer field, because
 * the grid's founder signs every certificate. */
#define TERMS_TYPE G_VARIANT_TYPE ("(ayaysutxxt)")

struct _InfCertificate
{
  gatomicrefcount ref_count;
  GBytes *bytes;
  InfCertificateTerms terms;
  InfPeerId peer_id;
};

static InfCertificate *
certificate_new (GBytes *bytes, const InfCertificateTerms *terms)
{
  InfCertificate *certificate = g_new0 (InfCertificate, 1);

  g_atomic_ref_count_init (&certificate->ref_count);
  certificate->bytes = g_bytes_ref (bytes);
  certificate->terms = *terms;
  certificate->terms.name = g_strdup (terms->name);
  inf_peer_id_of_key (&terms->subject, &certificate->peer_id);
  return certificate;
}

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
  if (!inf_name_is_valid (terms->name))
    {
      g_set_error (
          error, INF_ERROR, INF_ERROR_INVALID,
          "invalid node name: use 1 to %d printable characters, starting with a letter or digit",
          INF_NAME_MAX_BYTES);
      return NULL;
    }

  GVariant *body = g_variant_new ("(@ay@aysutxxt)", inf_grid_id_to_variant (&terms->grid),
                                  inf_public_key_to_variant (&terms->subject), terms->name,
                                  terms->roles, terms->serial, terms->issued_unix_us,
                                  terms->expires_unix_us, terms->grant_ucredits);
  g_autoptr (GBytes) bytes = inf_signed_new (INF_KIND_CERTIFICATE, CONTEXT, issuer, body);
  return certificate_new (bytes, terms);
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
  g_autoptr (GVariant) body = inf_signed_parse (bytes, INF_KIND_CERTIFICATE, TERMS_TYPE,
                                                INF_CERTIFICATE_MAX_SIZE_BYTES, error);
  if (!body)
    return NULL;

  InfCertificateTerms terms;
  g_autoptr (GVariant) grid = NULL;
  g_autoptr (GVariant) subject = NULL;
  g_variant_get (body, "(@ay@ay&sutxxt)", &grid, &subject, &terms.name, &terms.roles, &terms.serial,
                 &terms.issued_unix_us, &terms.expires_unix_us, &terms.grant_ucredits);
  if (!inf_grid_id_from_variant (grid, &terms.grid)
      || !inf_public_key_from_variant (subject, &terms.subject) || !inf_name_is_valid (terms.name))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "malformed certificate");
      return NULL;
    }
  return certificate_new (bytes, &terms);
}

InfCertificate *
inf_certificate_ref (InfCertificate *certificate)
{
  g_atomic_ref_count_inc (&certificate->ref_count);
  return certificate;
}

void
inf_certificate_unref (InfCertificate *certificate)
{
  if (!certificate || !g_atomic_ref_count_dec (&certificate->ref_count))
    return;
  g_bytes_unref (certificate->bytes);
  g_free ((char *)certificate->terms.name);
  g_free (certificate);
}

/**
 * inf_certificate_is_unshared:
 *
 * Returns: whether the caller holds the only reference
 */
gboolean
inf_certificate_is_unshared (const InfCertificate *certificate)
{
  return g_atomic_ref_count_compare ((gatomicrefcount *)&certificate->ref_count, 1);
}

/**
 * inf_certificate_get_bytes:
 *
 * Returns: (transfer none): the signed certificate in wire format
 */
GBytes *
inf_certificate_get_bytes (const InfCertificate *certificate)
{
  return certificate->bytes;
}

const InfCertificateTerms *
inf_certificate_get_terms (const InfCertificate *certificate)
{
  return &certificate->terms;
}

const InfPeerId *
inf_certificate_get_peer_id (const InfCertificate *certificate)
{
  return &certificate->peer_id;
}

const InfPublicKey *
inf_certificate_get_subject (const InfCertificate *certificate)
{
  return &certificate->terms.subject;
}

const char *
inf_certificate_get_name (const InfCertificate *certificate)
{
  return certificate->terms.name;
}

guint64
inf_certificate_get_serial (const InfCertificate *certificate)
{
  return certificate->terms.serial;
}

guint64
inf_certificate_get_grant_ucredits (const InfCertificate *certificate)
{
  return certificate->terms.grant_ucredits;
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

  if (!inf_grid_id_equal (&terms->grid, inf_grid_get_id (grid)))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_DENIED,
                   "the certificate of '%s' is for another grid", terms->name);
      return FALSE;
    }
  if (!inf_signed_verify (certificate->bytes, INF_KIND_CERTIFICATE, CONTEXT,
                          inf_grid_get_founder (grid)))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_CORRUPT,
                   "the certificate of '%s' is not signed by the founder of grid '%s'", terms->name,
                   inf_grid_get_name (grid));
      return FALSE;
    }
  if (now_unix_us >= terms->expires_unix_us)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_EXPIRED,
                   "the certificate of '%s' has expired; join the grid again with a new invite",
                   terms->name);
      return FALSE;
    }
  return TRUE;
}
