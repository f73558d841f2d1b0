#pragma once

#include "discovery/identity/inf-sealed-identity.h"

#include <glib.h>

/**
 * InfIdentityFile:
 * @name: the node's name, or "" if the owner has not chosen one
 * @keypair: (nullable): the key pair, if the identity has no passphrase
 * @sealed: (nullable): the encrypted key pair, if the identity has a passphrase
 *
 * The contents of the file `identity` in the state directory. Exactly one of @keypair and @sealed
 * is set.
 */
typedef struct
{
  char *name;
  InfPublicKey public_key;
  InfKeypair *keypair;
  InfSealedIdentity *sealed;
} InfIdentityFile;

InfIdentityFile *inf_identity_file_new_plain (InfKeypair *keypair, const char *name);
InfIdentityFile *inf_identity_file_new_sealed (InfSealedIdentity *sealed);
void inf_identity_file_free (InfIdentityFile *file);

InfIdentityFile *inf_identity_file_parse (GBytes *bytes, GError **error);
GBytes *inf_identity_file_encode (const InfIdentityFile *file);
InfIdentityFile *inf_identity_file_load (const char *path, GError **error);
gboolean inf_identity_file_save (const InfIdentityFile *file, const char *path, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfIdentityFile, inf_identity_file_free)
