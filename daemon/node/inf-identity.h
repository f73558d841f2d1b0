#pragma once

#include "discovery/identity/inf-keypair.h"

#include <gio/gio.h>

/**
 * InfIdentityState:
 *
 * The values of the D-Bus property Identity1.State. Only an unlocked identity can sign.
 */
typedef enum
{
  INF_IDENTITY_UNREGISTERED,
  INF_IDENTITY_LOCKED,
  INF_IDENTITY_MOVED,
  INF_IDENTITY_UNLOCKED,
} InfIdentityState;

#define INF_TYPE_IDENTITY (inf_identity_get_type ())
G_DECLARE_FINAL_TYPE (InfIdentity, inf_identity, INF, IDENTITY, GObject)

/**
 * InfIdentity:
 *
 * This node's key pair, optionally encrypted ("sealed") with a passphrase.
 *
 * Signals:
 * `changed`: the identity, its state or the count of wrong passphrases has changed
 * `opened`: the identity was created, imported or unlocked, so the node can connect
 */

InfIdentity *inf_identity_load (const char *state_dir, GError **error);

InfIdentityState inf_identity_get_state (InfIdentity *identity);
const char *inf_identity_state_to_text (InfIdentityState state);
gboolean inf_identity_is_sealed (InfIdentity *identity);
const char *inf_identity_get_name (InfIdentity *identity);
char *inf_identity_dup_peer_id_text (InfIdentity *identity);
InfKeypair *inf_identity_get_keypair (InfIdentity *identity);
guint inf_identity_get_failures (InfIdentity *identity);
gint64 inf_identity_get_retry_unix_us (InfIdentity *identity);

gboolean inf_identity_ensure (InfIdentity *identity, GError **error);
gboolean inf_identity_require_unlocked (InfIdentity *identity, GError **error);
void inf_identity_lock (InfIdentity *identity);
gboolean inf_identity_mark_moved (InfIdentity *identity, GError **error);
gboolean inf_identity_is_cloned (InfIdentity *identity);
gboolean inf_identity_set_cloned (InfIdentity *identity, gboolean is_cloned, GError **error);
InfKeypair *inf_identity_get_successor (InfIdentity *identity);
gboolean inf_identity_replace_cloned (InfIdentity *identity, InfKeypair *keypair, GError **error);

/* These operations take a passphrase. They are implemented in inf-identity-passphrase.c. */
void inf_identity_register_async (InfIdentity *identity, const char *name, const char *passphrase,
                                  GAsyncReadyCallback callback, gpointer user_data);
void inf_identity_unlock_async (InfIdentity *identity, const char *passphrase, gboolean reclaims,
                                GAsyncReadyCallback callback, gpointer user_data);
void inf_identity_change_passphrase_async (InfIdentity *identity, const char *old_passphrase,
                                           const char *new_passphrase, GAsyncReadyCallback callback,
                                           gpointer user_data);
void inf_identity_import_async (InfIdentity *identity, GBytes *data, const char *passphrase,
                                GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_identity_finish (InfIdentity *identity, GAsyncResult *result, GError **error);
void inf_identity_check_export_async (InfIdentity *identity, const char *passphrase,
                                      GAsyncReadyCallback callback, gpointer user_data);
void inf_identity_export_async (InfIdentity *identity, GVariant *files, const char *passphrase,
                                GAsyncReadyCallback callback, gpointer user_data);
GBytes *inf_identity_export_finish (InfIdentity *identity, GAsyncResult *result, GError **error);
