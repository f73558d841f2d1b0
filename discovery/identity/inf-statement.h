#pragma once

#include "discovery/identity/inf-certificate.h"

#define INF_STATEMENT_MAX_SIZE_BYTES (512 << 10)

/**
 * InfStatementKind:
 * @INF_STATEMENT_REMOVAL: revokes the subject's certificates below a generation
 * @INF_STATEMENT_APPOINTMENT: makes the subject an administrator
 * @INF_STATEMENT_DISMISSAL: voids all statements that the subject signs, except the listed ones
 * @INF_STATEMENT_GRANT: gives credits to the subject
 * @INF_STATEMENT_ADMISSION: a certificate, which has its own encoding
 */
typedef enum
{
  INF_STATEMENT_REMOVAL,
  INF_STATEMENT_APPOINTMENT,
  INF_STATEMENT_DISMISSAL,
  INF_STATEMENT_GRANT,
  INF_STATEMENT_ADMISSION,
} InfStatementKind;

/* The SHA-256 of a statement. It has the size of a peer id, and shares its hash table functions. */
typedef InfPeerId InfStatementId;

/* Proves that a key has signed a statement, without the statement's contents. */
typedef struct
{
  InfStatementId id;
  guint8 signature[INF_SIGNATURE_SIZE_BYTES];
} InfStatementProof;

/**
 * InfStatement:
 * @generation: of a removal, the lowest certificate generation that stays valid; of a dismissal,
 *   its rank among the subject's dismissals; of a grant, a random number that makes it unique
 * @time_unix_us: of a removal, when the subject's allowance ends
 * @endorsement: (nullable): of an appointment; see inf_certificate_endorse()
 * @kept: of a dismissal, an array of #InfStatementId
 * @certificate: (nullable): of an admission, whose @proof has only the id
 *
 * One signed change to the membership of a grid. It is a record, and immutable.
 */
typedef struct
{
  InfStatementKind kind;
  InfGridId grid;
  InfPublicKey signer;
  InfPublicKey subject;
  guint64 generation;
  guint64 amount_ucredits;
  gint64 time_unix_us;
  GBytes *endorsement;
  GBytes *kept;

  InfCertificate *certificate;
  InfStatementProof proof;
  GBytes *bytes; /* the signed wire form */
} InfStatement;

InfStatement *inf_statement_sign (const InfStatement *draft, const InfGrid *grid,
                                  const InfKeypair *signer);
InfStatement *inf_statement_from_bytes (GBytes *bytes, GError **error);
const char *inf_statement_get_kind_name (const InfStatement *statement);
gboolean inf_statement_verify (const InfStatement *statement, const InfGrid *grid);
gboolean inf_statement_proof_verify (const InfStatementProof *proof, const InfPublicKey *signer);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfStatement, inf_record_unref)
