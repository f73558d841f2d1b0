#include "daemon/node/inf-identity-private.h"

#include "common/inf-damaged-file.h"
#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "daemon/node/inf-identity-export.h"
#include "discovery/identity/inf-secret-file.h"

#include <errno.h>
#include <glib/gstdio.h>

/* The states of an identity:
 *
 *                                                              unlock
 *  UNREGISTERED ──register, import, or the first grid──▶ UNLOCKED ◀──────▶ LOCKED
 *                                                           ▲      lock, restart
 *                                            export to move │ reclaim
 *                                                           ▼
 *                                                         MOVED */

#define FILE_NAME "identity"
/* This file exists while the identity is moved to another machine. */
#define MOVED_NAME "identity.moved"
/* This file exists once the node has found that it is a copy of another node. */
#define CLONED_NAME "identity.cloned"

G_DEFINE_FINAL_TYPE (InfIdentity, inf_identity, G_TYPE_OBJECT)

static void
inf_identity_finalize (GObject *object)
{
  InfIdentity *self = INF_IDENTITY (object);

  g_clear_pointer (&self->keypair, inf_keypair_unref);
  g_clear_pointer (&self->file, inf_identity_file_free);
  g_clear_pointer (&self->successor, inf_keypair_unref);
  g_free (self->state_dir);
  G_OBJECT_CLASS (inf_identity_parent_class)->finalize (object);
}

static void
inf_identity_class_init (InfIdentityClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_identity_finalize;
  g_signal_new ("changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("opened", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_identity_init (InfIdentity *self)
{
}

void
inf_identity_emit_changed (InfIdentity *self)
{
  g_signal_emit_by_name (self, "changed");
}

static char *
path_of (InfIdentity *self, const char *name)
{
  return g_build_filename (self->state_dir, name, NULL);
}

/**
 * inf_identity_load:
 *
 * Loads the identity from @state_dir. It is unregistered if there is no file, and unlocked if it
 * has no passphrase.
 *
 * Returns: (transfer full) (nullable): the identity
 */
InfIdentity *
inf_identity_load (const char *state_dir, GError **error)
{
  g_autoptr (InfIdentity) self = g_object_new (INF_TYPE_IDENTITY, NULL);
  g_autoptr (GError) local_error = NULL;

  self->state_dir = g_strdup (state_dir);
  g_autofree char *path = path_of (self, FILE_NAME);
  g_autofree char *moved = path_of (self, MOVED_NAME);
  g_autofree char *cloned = path_of (self, CLONED_NAME);
  if (!inf_lockout_load (&self->lockout, state_dir, error))
    return NULL;
  self->file = inf_identity_file_load (path, &local_error);
  if (inf_error_is_malformed (local_error))
    {
      if (!inf_damaged_file_quarantine (path, local_error->message, error))
        return NULL;
    }
  else if (!self->file && !inf_error_is_not_found (local_error))
    {
      g_propagate_error (error, g_steal_pointer (&local_error));
      return NULL;
    }
  self->is_cloned = g_file_test (cloned, G_FILE_TEST_EXISTS);
  self->is_moved = g_file_test (moved, G_FILE_TEST_EXISTS);
  if (self->file && self->file->keypair && !self->is_moved)
    self->keypair = inf_keypair_ref (self->file->keypair);
  return g_steal_pointer (&self);
}

InfIdentityState
inf_identity_get_state (InfIdentity *identity)
{
  if (!identity->file)
    return INF_IDENTITY_UNREGISTERED;
  if (identity->is_moved)
    return INF_IDENTITY_MOVED;
  return identity->keypair ? INF_IDENTITY_UNLOCKED : INF_IDENTITY_LOCKED;
}

const char *
inf_identity_state_to_text (InfIdentityState state)
{
  static const char *const texts[] = { "unregistered", "locked", "moved", "unlocked" };

  return texts[state];
}

gboolean
inf_identity_is_sealed (InfIdentity *identity)
{
  return identity->file && identity->file->sealed;
}

/**
 * inf_identity_get_name:
 *
 * Returns: (transfer none): the name given at registration, or ""
 */
const char *
inf_identity_get_name (InfIdentity *identity)
{
  return identity->file ? identity->file->name : "";
}

/**
 * inf_identity_dup_peer_id_text:
 *
 * Returns: (transfer full): the peer id, even while locked; "" if unregistered
 */
char *
inf_identity_dup_peer_id_text (InfIdentity *identity)
{
  InfPeerId id;

  if (!identity->file)
    return g_strdup ("");
  inf_peer_id_of_key (&identity->file->public_key, &id);
  return inf_peer_id_to_text (&id);
}

/**
 * inf_identity_get_keypair:
 *
 * Returns: (transfer none) (nullable): the key pair, or %NULL unless the identity is unlocked
 */
InfKeypair *
inf_identity_get_keypair (InfIdentity *identity)
{
  return identity->keypair;
}

guint
inf_identity_get_failures (InfIdentity *identity)
{
  return identity->lockout.failures;
}

gint64
inf_identity_get_retry_unix_us (InfIdentity *identity)
{
  return inf_lockout_get_retry_unix_us (&identity->lockout, g_get_real_time ());
}

void
inf_identity_open (InfIdentity *self, InfKeypair *keypair)
{
  inf_keypair_ref (keypair);
  g_clear_pointer (&self->keypair, inf_keypair_unref);
  self->keypair = keypair;
  inf_keypair_lock_memory (keypair);
  inf_identity_emit_changed (self);
}

/* Makes @file the node's identity, unlocked with @keypair. Saves @file first, so that the node
 * never uses an identity that is not on disk. Takes ownership of @file. */
gboolean
inf_identity_adopt (InfIdentity *self, InfIdentityFile *file, InfKeypair *keypair, GError **error)
{
  g_autofree char *path = path_of (self, FILE_NAME);

  if (!inf_identity_file_save (file, path, error))
    {
      inf_identity_file_free (file);
      return FALSE;
    }
  g_clear_pointer (&self->file, inf_identity_file_free);
  self->file = file;
  inf_identity_open (self, keypair);
  return TRUE;
}

/**
 * inf_identity_ensure:
 * @error: the same errors as inf_identity_require_unlocked()
 *
 * Creates an identity without a passphrase if the node never had one. A lost identity is not
 * replaced automatically, because the grid membership and the credits belong to it.
 */
gboolean
inf_identity_ensure (InfIdentity *identity, GError **error)
{
  if (identity->file)
    return inf_identity_require_unlocked (identity, error);
  if (inf_damaged_file_exists (identity->state_dir, FILE_NAME)
      || inf_identity_export_has_account (identity->state_dir))
    return inf_error_set (error, INF_ERROR_NOT_FOUND,
                          "this node's identity is damaged or missing; restore %s/" FILE_NAME
                          " from a backup, or import or create an identity" INF_HINT
                          "run 'infinity identity import' or 'infinity identity create'",
                          identity->state_dir);
  g_autoptr (InfKeypair) keypair = inf_keypair_generate ();
  return inf_identity_adopt (identity, inf_identity_file_new_plain (keypair, ""), keypair, error);
}

/**
 * inf_identity_require_unlocked:
 * @error: #INF_ERROR_NOT_FOUND if there is no identity; #INF_ERROR_DENIED if it is locked or moved
 */
gboolean
inf_identity_require_unlocked (InfIdentity *identity, GError **error)
{
  if (identity->keypair)
    return TRUE;
  if (!identity->file)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                         "this node has no identity yet" INF_HINT "run 'infinity identity create'");
  else if (identity->is_moved)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED,
                         "this identity was moved to another machine" INF_HINT
                         "to use it here again, run "
                         "'infinity identity unlock --reclaim'");
  else
    g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED,
                         "the identity is locked" INF_HINT "run 'infinity identity unlock'");
  return FALSE;
}

/**
 * inf_identity_lock:
 *
 * Removes the key from memory. The caller must first stop everything that uses it.
 */
void
inf_identity_lock (InfIdentity *identity)
{
  g_clear_pointer (&identity->keypair, inf_keypair_unref);
  inf_identity_emit_changed (identity);
}

/**
 * inf_identity_mark_moved:
 * @error: #INF_ERROR_FAILED
 *
 * Marks the identity as moved to another machine. It stays locked here until the user takes it back
 * with `infinity identity unlock --reclaim`.
 */
gboolean
inf_identity_mark_moved (InfIdentity *identity, GError **error)
{
  g_autofree char *moved = path_of (identity, MOVED_NAME);
  g_autoptr (GError) local_error = NULL;

  if (!g_file_set_contents_full (moved, "", 0,
                                 G_FILE_SET_CONTENTS_CONSISTENT | G_FILE_SET_CONTENTS_DURABLE, 0600,
                                 &local_error))
    return inf_error_set (error, INF_ERROR_FAILED, "%s: %s", moved, local_error->message);
  identity->is_moved = TRUE;
  inf_identity_lock (identity);
  return TRUE;
}

/* Makes an identity that was moved to another machine usable here again, by removing the marker
 * file. */
gboolean
inf_identity_reclaim (InfIdentity *self, GError **error)
{
  g_autofree char *moved = path_of (self, MOVED_NAME);

  if (!self->is_moved)
    return TRUE;
  if (g_unlink (moved) != 0 && errno != ENOENT)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", moved);
  self->is_moved = FALSE;
  return TRUE;
}

/* Returns whether this node has found that it is a copy of another node. */
gboolean
inf_identity_is_cloned (InfIdentity *identity)
{
  return identity->is_cloned;
}

/**
 * inf_identity_set_cloned:
 * @error: #INF_ERROR_FAILED; the change then lasts only until infinityd exits
 */
gboolean
inf_identity_set_cloned (InfIdentity *identity, gboolean is_cloned, GError **error)
{
  g_autofree char *path = path_of (identity, CLONED_NAME);
  g_autoptr (GBytes) empty = g_bytes_new_static ("", 0);

  if (identity->is_cloned == is_cloned)
    return TRUE;
  identity->is_cloned = is_cloned;
  g_clear_pointer (&identity->successor, inf_keypair_unref);
  if (is_cloned)
    return inf_secret_file_save (identity->state_dir, CLONED_NAME, empty, error);
  if (g_unlink (path) != 0 && errno != ENOENT)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot remove '%s'", path);
  return TRUE;
}

/* Returns: (transfer none): the new key with which a clone enrolls. Every attempt uses the same
 * key, so that a lost reply does not use up the invite. */
InfKeypair *
inf_identity_get_successor (InfIdentity *identity)
{
  if (!identity->successor)
    identity->successor = inf_keypair_generate ();
  return identity->successor;
}

/**
 * inf_identity_replace_cloned:
 * @identity: a cloned identity whose membership and ledger are closed
 * @error: #INF_ERROR_FAILED
 *
 * Adopts @keypair, without a passphrase. The files that belong to the copied key are moved to a new
 * folder, `cloned-XXXXXX`, in case the original no longer exists.
 */
gboolean
inf_identity_replace_cloned (InfIdentity *identity, InfKeypair *keypair, GError **error)
{
  /* The key is last, so that an interrupted replacement can be repeated. */
  static const char *const patterns[]
      = { "membership*", "invites", "gossip", "ledger-*", "dht-*", "chat.db*", FILE_NAME };
  g_autofree char *backup = path_of (identity, "cloned-XXXXXX");
  g_autoptr (GDir) dir = g_dir_open (identity->state_dir, 0, NULL);
  const char *name;

  if (!dir || !g_mkdtemp (backup))
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", backup);
  inf_db_wait_closed ();
  for (guint i = 0; i < G_N_ELEMENTS (patterns); i++)
    for (g_dir_rewind (dir); (name = g_dir_read_name (dir));)
      {
        g_autofree char *from = path_of (identity, name);
        g_autofree char *to = g_build_filename (backup, name, NULL);

        if (g_pattern_match_simple (patterns[i], name) && g_rename (from, to) != 0
            && errno != ENOENT)
          return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot back up '%s'", from);
      }
  return inf_identity_adopt (identity, inf_identity_file_new_plain (keypair, ""), keypair, error)
         && inf_identity_set_cloned (identity, FALSE, error);
}
