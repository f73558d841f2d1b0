#pragma once

#include "discovery/identity/inf-grid.h"
#include "discovery/identity/inf-keypair.h"

#include <glib.h>

#define INF_CERTIFICATE_MAX_SIZE_BYTES 512

/**
 * InfCertificateTerms:
 * @grid: the grid that @subject belongs to
 * @subject: the node's public key
 * @name: the name that the issuer gave the node; prefer inf_membership_get_name()
 * @generation: starts at 0, and is raised when a removed node is admitted again
 * @issued_unix_us: the time of signing
 * @gives_grant: whether the node gets the grid's welcome grant
 * @issuer: the administrator that signed it; set by inf_certificate_issue()
 * @endorsement: (nullable): see inf_certificate_endorse(); the founder needs none
 * @is_endorsed_by_recovery: whether @endorsement is from the recovery key instead of the founder
 *
 * The signed fields of a certificate.
 */
typedef struct
{
  InfGridId grid;
  InfPublicKey subject;
  const char *name;
  guint32 generation;
  gint64 issued_unix_us;
  gboolean gives_grant;
  InfPublicKey issuer;
  GBytes *endorsement;
  gboolean is_endorsed_by_recovery;
} InfCertificateTerms;

/**
 * InfCertificate:
 *
 * An administrator's signed statement that a key belongs to a grid. It is reference counted and
 * immutable, and stores the exact bytes that were signed. It does not expire: removal revokes it.
 */
typedef struct
{
  InfCertificateTerms terms;
  GBytes *bytes;     /* the signed wire form */
  InfPeerId peer_id; /* of the subject */
  InfPeerId hash;    /* the SHA-256 of @bytes */
} InfCertificate;

GBytes *inf_certificate_endorse (const InfKeypair *appointer, const InfGrid *grid,
                                 const InfPublicKey *issuer);
InfCertificate *inf_certificate_issue (const InfKeypair *issuer, const InfCertificateTerms *terms,
                                       GError **error);
InfCertificate *inf_certificate_from_bytes (GBytes *bytes, GError **error);

gboolean inf_certificate_verify (const InfCertificate *certificate, const InfGrid *grid,
                                 GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCertificate, inf_record_unref)
