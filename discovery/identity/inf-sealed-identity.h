#pragma once

#include "common/record/inf-record.h"
#include "discovery/identity/inf-keypair.h"

#include <glib.h>

#define INF_PASSPHRASE_MIN_CHARS 8
#define INF_PASSPHRASE_MAX_BYTES 1024
/* The size limit for an encrypted identity. It is large because an exported identity includes
 * the grid membership and the credit ledger as well as the key. */
#define INF_SEALED_IDENTITY_MAX_BYTES (64 << 20)
#define INF_SEALED_IDENTITY_FILES_TYPE "a(say)"

/**
 * InfSealedIdentity:
 *
 * A key pair and optional files, encrypted with a passphrase. The name and public key are readable
 * without the passphrase, but are not authenticated until inf_sealed_identity_open() succeeds.
 */
typedef struct _InfSealedIdentity InfSealedIdentity;

InfSealedIdentity *inf_sealed_identity_new (const InfKeypair *keypair, const char *name,
                                            GVariant *files, const char *passphrase,
                                            GError **error);
InfSealedIdentity *inf_sealed_identity_from_bytes (GBytes *bytes, GError **error);

GBytes *inf_sealed_identity_get_bytes (const InfSealedIdentity *sealed);
const char *inf_sealed_identity_get_name (const InfSealedIdentity *sealed);
const InfPublicKey *inf_sealed_identity_get_public_key (const InfSealedIdentity *sealed);

InfKeypair *inf_sealed_identity_open (const InfSealedIdentity *sealed, const char *passphrase,
                                      GVariant **ret_files, GError **error);

gboolean inf_passphrase_check (const char *passphrase, GError **error);
void inf_passphrase_free (char *passphrase);

void inf_sealed_identity_set_test_cost (guint64 n_passes, gsize memory_bytes);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSealedIdentity, inf_record_unref)
