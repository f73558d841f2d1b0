#include "daemon/node/inf-identity-private.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "daemon/node/inf-identity-export.h"
#include "discovery/identity/inf-name.h"

/* A passphrase operation: optionally decrypts an identity, then optionally encrypts it again.
 * Argon2id takes about a second, so this runs in a thread, one operation at a time. */
typedef struct _Work Work;

struct _Work
{
  InfSealedIdentity *sealed; /* identity to decrypt with old_passphrase, or NULL */
  char *old_passphrase;
  InfKeypair *keypair;  /* decrypted from @sealed, or supplied by the caller */
  GVariant *files;      /* exported state files; decrypted or from the caller */
  char *new_passphrase; /* encrypts the result; NULL to skip encryption */
  char *name;
  InfSealedIdentity *made;
  gboolean is_guess; /* a wrong passphrase counts toward the lockout */
  InfLockout lockout_before;
  void (*done) (InfIdentity *self, GTask *task, Work *work);
};

static void
work_free (gpointer data)
{
  Work *work = data;

  g_clear_pointer (&work->sealed, inf_record_unref);
  g_clear_pointer (&work->keypair, inf_keypair_unref);
  g_clear_pointer (&work->files, g_variant_unref);
  g_clear_pointer (&work->made, inf_record_unref);
  inf_passphrase_free (work->old_passphrase);
  inf_passphrase_free (work->new_passphrase);
  g_free (work->name);
  g_free (work);
}

static void
do_work (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Work *work = task_data;
  GError *error = NULL;

  if (work->sealed)
    {
      g_autoptr (GVariant) files = NULL;
      work->keypair = inf_sealed_identity_open (work->sealed, work->old_passphrase, &files, &error);
      if (!work->files)
        work->files = g_steal_pointer (&files);
    }
  if (!error && work->new_passphrase)
    work->made = inf_sealed_identity_new (work->keypair, work->name, work->files,
                                          work->new_passphrase, &error);
  if (error)
    g_task_return_error (task, error);
  else
    g_task_return_boolean (task, TRUE);
}

static void
set_lockout (InfIdentity *self, InfLockout lockout)
{
  g_autoptr (GError) error = NULL;

  self->lockout = lockout;
  if (!inf_lockout_save (&self->lockout, self->state_dir, &error))
    g_warning ("%s", error->message);
}

static void
on_worked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfIdentity *self = INF_IDENTITY (source);
  g_autoptr (GTask) task = user_data;
  Work *work = g_task_get_task_data (G_TASK (result));
  GError *error = NULL;
  gboolean worked = g_task_propagate_boolean (G_TASK (result), &error);

  self->is_busy = FALSE;
  /* Only DENIED means a wrong passphrase. After another error, such as out of memory, the
   * passphrase is unchecked and the attempt does not count. */
  if (work->is_guess && work->keypair)
    set_lockout (self, (InfLockout){ 0 });
  else if (work->is_guess && !g_error_matches (error, INF_ERROR, INF_ERROR_DENIED))
    set_lockout (self, work->lockout_before);
  inf_identity_emit_changed (self);
  if (worked)
    work->done (self, task, work);
  else
    g_task_return_error (task, error);
}

/* Counts the passphrase as wrong before checking it, so that killing infinityd during the check
 * cannot bypass the limit on wrong passphrases. */
static gboolean
begin_guess (InfIdentity *self, Work *work, GError **error)
{
  gint64 now_unix_us = g_get_real_time ();

  if (!inf_lockout_check (&self->lockout, now_unix_us, error))
    return FALSE;
  work->lockout_before = self->lockout;
  inf_lockout_fail (&self->lockout, now_unix_us);
  return inf_lockout_save (&self->lockout, self->state_dir, error);
}

/* Runs @work in a thread and takes ownership of it. If it succeeds, work->done completes @task. */
static void
start_work (InfIdentity *self, GTask *task, Work *work)
{
  GError *error = NULL;

  if (self->is_busy)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_REFUSED,
                         "another passphrase is being checked; try again in a moment");
  else if (work->new_passphrase && !inf_passphrase_check (work->new_passphrase, &error))
    ;
  else if (!work->is_guess || begin_guess (self, work, &error))
    {
      g_autoptr (GTask) worker = g_task_new (self, NULL, on_worked, g_object_ref (task));
      self->is_busy = TRUE;
      g_task_set_task_data (worker, work, work_free);
      g_task_run_in_thread (worker, do_work);
      return;
    }
  work_free (work);
  g_task_return_error (task, error);
}

static void
return_outcome (GTask *task, gboolean is_done, GError *error)
{
  if (is_done)
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

/* Takes ownership of @file. */
static void
adopt_and_open (InfIdentity *self, GTask *task, Work *work, InfIdentityFile *file)
{
  GError *error = NULL;
  gboolean is_adopted = inf_identity_adopt (self, file, work->keypair, &error);

  if (is_adopted)
    g_signal_emit_by_name (self, "opened");
  return_outcome (task, is_adopted, error);
}

static void
registered (InfIdentity *self, GTask *task, Work *work)
{
  adopt_and_open (self, task, work, inf_identity_file_new_sealed (work->made));
}

/**
 * inf_identity_register_async:
 * @passphrase: encrypts the new identity; "" for no encryption
 *
 * Creates an identity. Calls @callback once it is saved and unlocked.
 */
void
inf_identity_register_async (InfIdentity *identity, const char *name, const char *passphrase,
                             GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (identity, NULL, callback, user_data);
  g_autoptr (InfKeypair) keypair = NULL;
  GError *error = NULL;

  if (identity->file)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_EXISTS, "this node already has an identity");
  else if (!inf_name_is_valid (name))
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_INVALID,
                         "the name must be 1 to 63 bytes long and start with a letter or a digit");
  if (error)
    {
      g_task_return_error (task, error);
      return;
    }
  keypair = inf_keypair_generate ();
  if (!*passphrase)
    {
      InfIdentityFile *file = inf_identity_file_new_plain (keypair, name);
      gboolean is_adopted = inf_identity_adopt (identity, file, keypair, &error);
      return_outcome (task, is_adopted, error);
      return;
    }
  Work *work = g_new0 (Work, 1);
  work->keypair = g_steal_pointer (&keypair);
  work->new_passphrase = g_strdup (passphrase);
  work->name = g_strdup (name);
  work->done = registered;
  start_work (identity, task, work);
}

static void
open_with (InfIdentity *self, GTask *task, InfKeypair *keypair)
{
  GError *error = NULL;
  gboolean is_ours = inf_identity_reclaim (self, &error);

  if (is_ours)
    {
      inf_identity_open (self, keypair);
      g_signal_emit_by_name (self, "opened");
    }
  return_outcome (task, is_ours, error);
}

static void
unlocked (InfIdentity *self, GTask *task, Work *work)
{
  open_with (self, task, work->keypair);
}

/* Creates an operation that decrypts this node's own identity file. */
static Work *
new_guess (InfIdentity *self, const char *passphrase)
{
  Work *work = g_new0 (Work, 1);

  work->sealed = inf_record_ref (self->file->sealed);
  work->old_passphrase = g_strdup (passphrase);
  work->is_guess = TRUE;
  return work;
}

/**
 * inf_identity_unlock_async:
 * @reclaims: whether to take the identity back if it was moved to another machine
 */
void
inf_identity_unlock_async (InfIdentity *identity, const char *passphrase, gboolean reclaims,
                           GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (identity, NULL, callback, user_data);
  GError *error = NULL;

  if (identity->keypair)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_EXISTS, "the identity is already unlocked");
  else if (!identity->file || (identity->is_moved && !reclaims))
    inf_identity_require_unlocked (identity, &error);
  if (error)
    {
      g_task_return_error (task, error);
      return;
    }
  if (!identity->file->sealed)
    {
      open_with (identity, task, identity->file->keypair);
      return;
    }
  Work *work = new_guess (identity, passphrase);
  work->done = unlocked;
  start_work (identity, task, work);
}

/* Creates a passphrase operation on an unlocked identity. If the identity has a passphrase, the
 * operation checks @passphrase against it. */
static Work *
new_proof (InfIdentity *self, const char *passphrase)
{
  Work *work;

  if (self->file->sealed)
    work = new_guess (self, passphrase);
  else
    {
      work = g_new0 (Work, 1);
      work->keypair = inf_keypair_ref (self->keypair);
    }
  work->name = g_strdup (inf_identity_get_name (self));
  return work;
}

static void
changed (InfIdentity *self, GTask *task, Work *work)
{
  GError *error = NULL;
  gboolean is_done
      = inf_identity_require_unlocked (self, &error); /* the identity may be locked by now */

  if (is_done)
    {
      InfIdentityFile *file
          = work->made ? inf_identity_file_new_sealed (work->made)
                       : inf_identity_file_new_plain (work->keypair, inf_identity_get_name (self));
      is_done = inf_identity_adopt (self, file, self->keypair, &error);
    }
  return_outcome (task, is_done, error);
}

/**
 * inf_identity_change_passphrase_async:
 * @identity: an unlocked identity
 * @old_passphrase: the current passphrase; "" if the identity has none
 * @new_passphrase: the new passphrase; "" to remove the passphrase
 */
void
inf_identity_change_passphrase_async (InfIdentity *identity, const char *old_passphrase,
                                      const char *new_passphrase, GAsyncReadyCallback callback,
                                      gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (identity, NULL, callback, user_data);
  GError *error = NULL;

  if (!inf_identity_require_unlocked (identity, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  Work *work = new_proof (identity, old_passphrase);
  work->new_passphrase = *new_passphrase ? g_strdup (new_passphrase) : NULL;
  work->done = changed;
  start_work (identity, task, work);
}

/* Completes an import: saves the imported state files (membership, invites, ledgers) first, and
 * the identity last. */
static void
imported (InfIdentity *self, GTask *task, Work *work)
{
  GVariant *files = g_task_get_task_data (task);
  GError *error = NULL;

  if (!inf_identity_export_unpack (files, self->state_dir, &error)
      || !inf_identity_reclaim (self, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  adopt_and_open (self, task, work, inf_identity_file_new_sealed (work->made));
}

/* Encrypts the imported key again, this time without the exported state files (membership,
 * invites, ledgers), which do not belong in the node's identity file. */
static void
opened_import (InfIdentity *self, GTask *task, Work *opened)
{
  Work *work = g_new0 (Work, 1);

  work->keypair = inf_keypair_ref (opened->keypair);
  work->name = g_strdup (opened->name);
  work->new_passphrase = g_strdup (opened->old_passphrase);
  work->done = imported;
  g_task_set_task_data (task, g_variant_ref (opened->files), (GDestroyNotify)g_variant_unref);
  start_work (self, task, work);
}

static gboolean
can_be_replaced (InfIdentity *self)
{
  return !self->file
         || (!self->file->sealed && !self->is_moved
             && !inf_identity_export_has_account (self->state_dir));
}

/**
 * inf_identity_import_async:
 * @identity: the identity of a node that has never been in a grid
 * @data: untrusted output of inf_identity_export_async()
 *
 * Replaces @identity with the exported one, and unlocks it.
 */
void
inf_identity_import_async (InfIdentity *identity, GBytes *data, const char *passphrase,
                           GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (identity, NULL, callback, user_data);
  GError *error = NULL;
  g_autoptr (InfIdentityFile) file = inf_identity_file_parse (data, &error);

  if (file && !file->sealed)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_INVALID,
                         "this is an unencrypted identity file, not an export" INF_HINT
                         "create one with "
                         "'infinity identity export'");
  else if (file && !can_be_replaced (identity))
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_EXISTS,
                         "an identity already exists; set INFINITY_HOME to create a second one");
  if (error)
    {
      g_task_return_error (task, error);
      return;
    }
  Work *work = g_new0 (Work, 1);
  work->sealed = inf_record_ref (file->sealed);
  work->old_passphrase = g_strdup (passphrase);
  work->name = g_strdup (file->name);
  work->done = opened_import;
  start_work (identity, task, work);
}

/**
 * inf_identity_finish:
 * @error: #INF_ERROR_DENIED for a wrong passphrase; #INF_ERROR_REFUSED while another one is being
 *   checked or during a lockout; or the operation's own error
 */
gboolean
inf_identity_finish (InfIdentity *identity, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

static void
checked (InfIdentity *self, GTask *task, Work *work)
{
  g_task_return_boolean (task, TRUE);
}

/**
 * inf_identity_check_export_async:
 * @identity: an unlocked identity
 *
 * Checks that inf_identity_export_async() would accept @passphrase. Finish with
 * inf_identity_finish().
 */
void
inf_identity_check_export_async (InfIdentity *identity, const char *passphrase,
                                 GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (identity, NULL, callback, user_data);
  GError *error = NULL;

  if (!inf_passphrase_check (passphrase, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  Work *work = new_proof (identity, passphrase);
  work->done = checked;
  start_work (identity, task, work);
}

static void
exported (InfIdentity *self, GTask *task, Work *work)
{
  g_autoptr (InfIdentityFile) file = inf_identity_file_new_sealed (work->made);

  g_task_return_pointer (task, inf_identity_file_encode (file), (GDestroyNotify)g_bytes_unref);
}

/**
 * inf_identity_export_async:
 * @identity: an unlocked identity
 * @files: the result of inf_identity_export_pack()
 * @passphrase: the identity's passphrase or, if it has none, a passphrase for the exported file
 */
void
inf_identity_export_async (InfIdentity *identity, GVariant *files, const char *passphrase,
                           GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (identity, NULL, callback, user_data);
  Work *work = new_proof (identity, passphrase);

  work->files = g_variant_ref (files);
  work->new_passphrase = g_strdup (passphrase);
  work->done = exported;
  start_work (identity, task, work);
}

/**
 * inf_identity_export_finish:
 * @error: as inf_identity_finish()
 *
 * Returns: (transfer full) (nullable): the file's content
 */
GBytes *
inf_identity_export_finish (InfIdentity *identity, GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}
