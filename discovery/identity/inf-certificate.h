#pragma once

#include "discovery/identity/inf-grid.h"
#include "discovery/identity/inf-keypair.h"

#include <glib.h>

#define INF_CERTIFICATE_MAX_SIZE_BYTES 512

/**
 * InfRoles:
 * @INF_ROLES_NONE: an ordinary member
 * @INF_ROLE_FOUNDER: created the grid; signs certificates and revocation lists
 *
 * The privileges that a certificate grants in addition to membership. Unknown bits are preserved
 * and ignored.
 */
typedef enum
{
  INF_ROLES_NONE = 0,
  INF_ROLE_FOUNDER = 1 << 0,
} InfRoles;

/**
 * InfCertificateTerms:
 * @grid: the grid that @subject belongs to
 * @subject: the node's public key
 * @name: the node's name, not necessarily unique; see inf_name_is_valid()
 * @roles: a set of #InfRoles
 * @serial: a number that is unique within the grid; revocation lists refer to it
 * @issued_unix_us: the time of signing
 * @expires_unix_us: the expiry time
 * @grant_ucredits: the credits that the node starts with (the welcome grant), in microcredits
 *
 * The signed fields of a certificate.
 */
typedef struct
{
  InfGridId grid;
  InfPublicKey subject;
  const char *name;
  guint32 roles;
  guint64 serial;
  gint64 issued_unix_us;
  gint64 expires_unix_us;
  guint64 grant_ucredits;
} InfCertificateTerms;

/**
 * InfCertificate:
 *
 * The founder's signed statement that a key belongs to a grid. It is reference counted and
 * immutable, and stores the exact bytes that were signed.
 */
typedef struct
{
  InfCertificateTerms terms;
  GBytes *bytes;     /* the signed wire form */
  InfPeerId peer_id; /* of the subject */
} InfCertificate;

InfCertificate *inf_certificate_issue (const InfKeypair *issuer, const InfCertificateTerms *terms,
                                       GError **error);
InfCertificate *inf_certificate_from_bytes (GBytes *bytes, GError **error);

gboolean inf_certificate_verify (const InfCertificate *certificate, const InfGrid *grid,
                                 gint64 now_unix_us, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCertificate, inf_record_unref)
