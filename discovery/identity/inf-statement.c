#include "discovery/identity/inf-statement.h"

#include "common/inf-sha256.h"
#include "discovery/identity/inf-signed.h"

#include <string.h>

/* A statement is a message followed by a signature of the message's hash. */
#define CONTEXT "infinity statement"

static void
statement_clear (gpointer record)
{
  InfStatement *statement = record;

  inf_record_unref (statement->certificate);
  g_bytes_unref (statement->bytes);
}

/* Only the recovery key's dismissals may be large. */
static gboolean
check_kept (gpointer record, GError **error)
{
  const InfStatement *statement = record;
  gsize size_bytes = g_bytes_get_size (statement->kept);

  if (size_bytes == 0
      || (statement->kind == INF_STATEMENT_DISMISSAL && size_bytes % sizeof (InfStatementId) == 0))
    return TRUE;
  return inf_field_reject (error, "invalid list of kept statements");
}

static const char *const kind_names[] = { "removal", "appointment", "dismissal", "grant", NULL };

static const InfField statement_fields[] = {
  { "kind", INF_ENUM (InfStatement, kind, kind_names) },
  { "grid", INF_FIXED_BYTES (InfStatement, grid) },
  { "signer", INF_FIXED_BYTES (InfStatement, signer) },
  { "subject", INF_FIXED_BYTES (InfStatement, subject) },
  { "generation", INF_UINT64 (InfStatement, generation) },
  { "amount", INF_UINT64 (InfStatement, amount_ucredits) },
  { "time", INF_INT64 (InfStatement, time_unix_us) },
  { "endorsement", INF_BYTES (InfStatement, endorsement), .flags = INF_FIELD_NULLABLE,
    .max = INF_SIGNATURE_SIZE_BYTES },
  { "kept", INF_BYTES (InfStatement, kept) },
};
static const InfRecordType statement_type
    = { "statement", INF_FIELDS (InfStatement, statement_fields),
        .max_size_bytes = INF_STATEMENT_MAX_SIZE_BYTES, .check = check_kept,
        .clear = statement_clear };

/**
 * inf_statement_sign:
 * @draft: the kind, the subject and the fields of that kind; not an admission
 *
 * Returns: (transfer full): the statement, whether or not @signer has the authority for it
 */
InfStatement *
inf_statement_sign (const InfStatement *draft, const InfGrid *grid, const InfKeypair *signer)
{
  InfStatement fields = *draft;
  InfStatementProof proof;

  fields.grid = grid->id;
  fields.signer = *inf_keypair_get_public_key (signer);
  GByteArray *message = g_bytes_unref_to_array (inf_message_encode (&statement_type, &fields));
  inf_sha256_of_data (message->data, message->len, proof.id.bytes);
  inf_keypair_sign (signer, CONTEXT, &proof.id, sizeof proof.id, proof.signature);
  g_byte_array_append (message, proof.signature, sizeof proof.signature);
  g_autoptr (GBytes) bytes = g_byte_array_free_to_bytes (message);
  return inf_statement_from_bytes (bytes, NULL);
}

static InfStatement *
parse_admission (GBytes *bytes, GError **error)
{
  InfCertificate *certificate = inf_certificate_from_bytes (bytes, error);

  if (!certificate)
    return NULL;
  InfStatement *statement = inf_record_new (&statement_type);
  statement->kind = INF_STATEMENT_ADMISSION;
  statement->signer = certificate->terms.issuer;
  statement->subject = certificate->terms.subject;
  statement->certificate = certificate;
  statement->proof.id = certificate->hash;
  statement->bytes = g_bytes_ref (bytes);
  return statement;
}

/**
 * inf_statement_from_bytes:
 * @bytes: an untrusted statement or certificate
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the statement; see inf_statement_verify()
 */
InfStatement *
inf_statement_from_bytes (GBytes *bytes, GError **error)
{
  gsize size_bytes;
  const guint8 *data = g_bytes_get_data (bytes, &size_bytes);
  /* A reference would keep alive the whole message that @bytes is part of. */
  g_autoptr (GBytes) copy = g_bytes_new (data, size_bytes);

  if (!inf_message_has_type (&statement_type, copy))
    return parse_admission (copy, error);
  g_autoptr (InfStatement) statement = inf_signed_decode (&statement_type, copy, error);
  if (!statement)
    return NULL;
  /* The decoder skips unknown fields, which could inflate a statement. */
  if (size_bytes > INF_CERTIFICATE_MAX_SIZE_BYTES + g_bytes_get_size (statement->kept))
    {
      inf_field_reject (error, "the statement is too large");
      return NULL;
    }
  size_bytes -= INF_SIGNATURE_SIZE_BYTES;
  inf_sha256_of_data (data, size_bytes, statement->proof.id.bytes);
  memcpy (statement->proof.signature, data + size_bytes, INF_SIGNATURE_SIZE_BYTES);
  statement->bytes = g_steal_pointer (&copy);
  return g_steal_pointer (&statement);
}

const char *
inf_statement_get_kind_name (const InfStatement *statement)
{
  return statement->certificate ? "admission" : kind_names[statement->kind];
}

/* Returns: whether the signer made @statement for @grid. Its authority is not checked. */
gboolean
inf_statement_verify (const InfStatement *statement, const InfGrid *grid)
{
  if (statement->certificate)
    return inf_certificate_verify (statement->certificate, grid, NULL);
  return inf_grid_id_equal (&statement->grid, &grid->id)
         && inf_statement_proof_verify (&statement->proof, &statement->signer);
}

gboolean
inf_statement_proof_verify (const InfStatementProof *proof, const InfPublicKey *signer)
{
  return inf_public_key_verify (signer, CONTEXT, &proof->id, sizeof proof->id, proof->signature,
                                sizeof proof->signature);
}
