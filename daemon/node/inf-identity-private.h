#pragma once

#include "daemon/node/inf-identity.h"
#include "discovery/identity/inf-identity-file.h"
#include "discovery/identity/inf-lockout.h"

struct _InfIdentity
{
  GObject parent;

  char *state_dir;
  InfIdentityFile *file; /* the saved identity; NULL if none was created yet */
  InfKeypair *keypair;   /* NULL unless the identity is unlocked */
  InfKeypair *successor; /* the key that will replace a cloned one, or NULL */
  InfLockout lockout;
  gboolean is_moved;
  gboolean is_cloned;
  gboolean is_busy; /* a passphrase operation is running */
};

gboolean inf_identity_adopt (InfIdentity *identity, InfIdentityFile *file, InfKeypair *keypair,
                             GError **error);
gboolean inf_identity_reclaim (InfIdentity *identity, GError **error);
void inf_identity_open (InfIdentity *identity, InfKeypair *keypair);
void inf_identity_emit_changed (InfIdentity *identity);
