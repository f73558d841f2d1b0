#include "discovery/identity/inf-membership.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "discovery/identity/inf-name.h"
#include "discovery/identity/inf-secret-file.h"
#include "discovery/identity/inf-signed.h"
#include "discovery/identity/inf-statement-batch.h"

#include <errno.h>
#include <glib/gstdio.h>
#include <string.h>

struct _InfMembership
{
  InfKeypair *keypair;
  InfGrid *grid;
  InfCertificate *certificate;
  InfStatementSet *statements;
  InfMemberTable *members;
  GHookList watches;
  gatomicrefcount ref_count;
};

typedef struct
{
  GBytes *statement;
  gint64 arrival_unix_us;
} SavedStatement;

typedef struct
{
  InfGrid grid;
  GBytes *certificate;
  GPtrArray *statements;
} MembershipFile;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (MembershipFile, inf_record_unref)

static const InfField saved_fields[] = {
  { "statement", INF_BYTES (SavedStatement, statement) },
  { "arrival", INF_INT64 (SavedStatement, arrival_unix_us) },
};
static const InfRecordType saved_type
    = { "saved statement", INF_FIELDS (SavedStatement, saved_fields) };

static const InfField file_fields[] = {
  { "grid", INF_RECORD (MembershipFile, grid, inf_grid_type) },
  { "certificate", INF_BYTES (MembershipFile, certificate) },
  { "statements", INF_LIST (MembershipFile, statements, saved_type) },
};
static const InfRecordType file_type
    = { "membership file", INF_FIELDS (MembershipFile, file_fields), .max_size_bytes = 256 << 20 };

static void
update_members (InfMembership *membership)
{
  g_clear_pointer (&membership->members, inf_member_table_free);
  membership->members = inf_member_table_new (membership->statements, membership->grid);
  g_hook_list_invoke (&membership->watches, TRUE);
}

static InfMembership *
membership_new (InfKeypair *keypair, const InfGrid *grid)
{
  InfMembership *membership = g_new0 (InfMembership, 1);

  g_atomic_ref_count_init (&membership->ref_count);
  membership->keypair = inf_keypair_ref (keypair);
  membership->grid = inf_record_copy (&inf_grid_type, grid);
  membership->statements = inf_statement_set_new (membership->grid);
  g_hook_list_init (&membership->watches, sizeof (GHook));
  update_members (membership);
  return membership;
}

/**
 * inf_membership_create_grid:
 * @keypair: the founder's key pair
 * @recovery: (nullable): the public half of the recovery key
 * @credits: (nullable): what members receive, including the founder; %NULL for nothing
 * @error: #INF_ERROR_INVALID if a name is invalid
 *
 * Returns: (transfer full) (nullable): the founder's membership in a new grid, not yet saved
 */
InfMembership *
inf_membership_create_grid (InfKeypair *keypair, const InfPublicKey *recovery,
                            const char *grid_name, const char *node_name,
                            const InfGridCredits *credits, gint64 now_unix_us, GError **error)
{
  g_autoptr (InfGrid) grid = inf_grid_create (inf_keypair_get_public_key (keypair), recovery,
                                              grid_name, credits, now_unix_us, error);
  if (!grid)
    return NULL;

  g_autoptr (InfMembership) membership = membership_new (keypair, grid);
  membership->certificate = inf_membership_issue (membership, inf_keypair_get_public_key (keypair),
                                                  node_name, TRUE, now_unix_us, error);
  if (!membership->certificate)
    return NULL;
  return g_steal_pointer (&membership);
}

/* Returns the certificate in @bytes if it is valid and for this node's key, or NULL otherwise. */
static InfCertificate *
check_own (const InfMembership *membership, GBytes *bytes, GError **error)
{
  g_autoptr (InfCertificate) certificate = inf_membership_check (membership, bytes, error);

  if (!certificate)
    return NULL;
  if (!inf_peer_id_equal (&certificate->peer_id, inf_keypair_get_peer_id (membership->keypair)))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_DENIED,
                   "the certificate belongs to another node, '%s'", certificate->terms.name);
      return NULL;
    }
  return g_steal_pointer (&certificate);
}

/**
 * inf_membership_join:
 * @keypair: this node's key pair
 * @certificate: this node's certificate, untrusted
 * @batch: (nullable): the grid's statements, untrusted
 * @error: see inf_membership_check() and inf_membership_merge()
 *
 * Returns: (transfer full) (nullable): the verified membership, not yet saved
 */
InfMembership *
inf_membership_join (InfKeypair *keypair, const InfGrid *grid, GBytes *certificate, GBytes *batch,
                     gint64 now_unix_us, GError **error)
{
  g_autoptr (InfMembership) membership = membership_new (keypair, grid);

  if (batch && !inf_membership_merge (membership, batch, now_unix_us, NULL, error))
    return NULL;
  membership->certificate = check_own (membership, certificate, error);
  if (!membership->certificate
      || !inf_membership_merge (membership, certificate, now_unix_us, NULL, error))
    return NULL;
  return g_steal_pointer (&membership);
}

InfMembership *
inf_membership_ref (InfMembership *membership)
{
  g_atomic_ref_count_inc (&membership->ref_count);
  return membership;
}

void
inf_membership_unref (InfMembership *membership)
{
  if (!membership || !g_atomic_ref_count_dec (&membership->ref_count))
    return;
  inf_keypair_unref (membership->keypair);
  inf_record_unref (membership->grid);
  inf_record_unref (membership->certificate);
  inf_member_table_free (membership->members);
  inf_statement_set_free (membership->statements);
  g_hook_list_clear (&membership->watches);
  g_free (membership);
}

InfGrid *
inf_membership_get_grid (const InfMembership *membership)
{
  return membership->grid;
}

InfKeypair *
inf_membership_get_keypair (const InfMembership *membership)
{
  return membership->keypair;
}

/**
 * inf_membership_get_certificate:
 *
 * Returns: (transfer none): this node's own certificate
 */
InfCertificate *
inf_membership_get_certificate (const InfMembership *membership)
{
  return membership->certificate;
}

const InfStatementSet *
inf_membership_get_statements (const InfMembership *membership)
{
  return membership->statements;
}

/* Returns: whether this node created the grid and was not dismissed */
gboolean
inf_membership_is_founder (const InfMembership *membership)
{
  return inf_membership_check_authority (membership, INF_STATEMENT_APPOINTMENT, NULL);
}

/* Checks that this node may sign statements of @kind. Fails with #INF_ERROR_DENIED. */
gboolean
inf_membership_check_authority (const InfMembership *membership, InfStatementKind kind,
                                GError **error)
{
  static const char *const messages[] = {
    [INF_STATEMENT_ADMISSION]
    = "only administrators can invite nodes" INF_HINT "run 'infinity grid members' "
      "to list them, or ask the founder to run 'infinity grid appoint'",
    [INF_STATEMENT_REMOVAL]
    = "only administrators can remove nodes" INF_HINT "run 'infinity grid members' to list them",
    [INF_STATEMENT_APPOINTMENT] = "only the founder can appoint administrators" INF_HINT
                                  "add --recovery to use the recovery key",
    [INF_STATEMENT_GRANT] = "only the founder and administrators appointed with the recovery key "
                            "can grant credits" INF_HINT "add --recovery to use the recovery key",
    [INF_STATEMENT_DISMISSAL] = "only the recovery key can dismiss administrators",
  };

  if (!inf_statement_set_may_sign (membership->statements,
                                   inf_keypair_get_public_key (membership->keypair), kind))
    return inf_error_set (error, INF_ERROR_DENIED, "%s", messages[kind]);
  return TRUE;
}

/* Returns: (nullable): a current or removed member, valid until the membership changes */
const InfMember *
inf_membership_lookup (const InfMembership *membership, const InfPeerId *id)
{
  return inf_member_table_lookup (membership->members, id);
}

/* Returns: (nullable): inf_membership_lookup() for this node. A dismissal can void its admission */
const InfMember *
inf_membership_get_self (const InfMembership *membership)
{
  return inf_membership_lookup (membership, inf_keypair_get_peer_id (membership->keypair));
}

/* Returns: (transfer container) (element-type InfMember): all current and removed members, valid
 *   until the membership changes */
GPtrArray *
inf_membership_list (const InfMembership *membership)
{
  return inf_member_table_list (membership->members);
}

/* Returns: all grants and allowances of @id in microcredits. A dismissal can lower the total. */
guint64
inf_membership_get_granted (const InfMembership *membership, const InfPeerId *id,
                            gint64 now_unix_us)
{
  const InfMember *member = inf_membership_lookup (membership, id);

  return member ? member->granted_ucredits + inf_member_sum_allowances (member, now_unix_us) : 0;
}

/* Returns: (nullable): the unique name of @id, valid until the membership changes */
const char *
inf_membership_get_name (const InfMembership *membership, const InfPeerId *id)
{
  const InfMember *member = inf_membership_lookup (membership, id);

  return member ? member->name : NULL;
}

/* Calls @changed after each change. Returns: the id for inf_membership_unwatch() */
gulong
inf_membership_watch (InfMembership *membership, GHookFunc changed, gpointer user_data)
{
  GHook *hook = g_hook_alloc (&membership->watches);

  hook->func = changed;
  hook->data = user_data;
  g_hook_append (&membership->watches, hook);
  return hook->hook_id;
}

void
inf_membership_unwatch (InfMembership *membership, gulong watch_id)
{
  g_hook_destroy (&membership->watches, watch_id);
}

/**
 * inf_membership_check:
 * @certificate: an untrusted certificate
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_CORRUPT (forged)
 *   or #INF_ERROR_DENIED (another grid, or revoked)
 *
 * Returns: (transfer full) (nullable): the parsed certificate, if its subject is a current member
 */
InfCertificate *
inf_membership_check (const InfMembership *membership, GBytes *certificate, GError **error)
{
  g_autoptr (InfCertificate) parsed = inf_certificate_from_bytes (certificate, error);

  if (!parsed || !inf_membership_check_certificate (membership, parsed, error))
    return NULL;
  return g_steal_pointer (&parsed);
}

/**
 * inf_membership_check_certificate:
 * @error: see inf_membership_check()
 *
 * Checks an already parsed certificate, which may have been revoked since its last check.
 *
 * Returns: whether the subject of @certificate is a current member
 */
gboolean
inf_membership_check_certificate (const InfMembership *membership,
                                  const InfCertificate *certificate, GError **error)
{
  gboolean is_verified = inf_statement_set_contains (membership->statements, &certificate->hash);

  if (!is_verified && !inf_certificate_verify (certificate, membership->grid, error))
    return FALSE;
  if (inf_membership_is_revoked (membership, certificate))
    return inf_error_set (error, INF_ERROR_DENIED, "'%s' was removed from grid '%s'",
                          certificate->terms.name, membership->grid->name);
  return TRUE;
}

/* Returns: whether a removal or a dismissal has invalidated the verified @certificate */
gboolean
inf_membership_is_revoked (const InfMembership *membership, const InfCertificate *certificate)
{
  return !inf_statement_set_trusts_issuer (membership->statements, certificate)
         || inf_member_table_is_revoked (membership->members, certificate);
}

/**
 * inf_membership_issue:
 * @subject: the new member's key
 * @node_name: gets a suffix if it belongs to another node
 * @gives_grant: whether the new member gets the welcome grant, which counts once per key
 * @error: #INF_ERROR_DENIED if this node is not an administrator or @subject was removed
 *   permanently, #INF_ERROR_INVALID if @node_name is invalid, or #INF_ERROR_TOO_LARGE
 *
 * Issues a certificate and records it in @membership. Save @membership before sending the
 * certificate.
 *
 * Returns: (transfer full) (nullable): the certificate
 */
InfCertificate *
inf_membership_issue (InfMembership *membership, const InfPublicKey *subject, const char *node_name,
                      gboolean gives_grant, gint64 now_unix_us, GError **error)
{
  InfPeerId id;

  if (!inf_membership_check_authority (membership, INF_STATEMENT_ADMISSION, error)
      || !inf_name_check (node_name, "node", error))
    return NULL;
  inf_peer_id_of_key (subject, &id);
  g_autofree char *name = inf_member_table_choose_name (membership->members, &id, node_name);
  const InfStatement *appointment = inf_statement_set_get_appointment (
      membership->statements, inf_keypair_get_public_key (membership->keypair));
  const InfCertificateTerms terms = {
    .grid = membership->grid->id,
    .subject = *subject,
    .name = name,
    .generation = (guint32)inf_member_table_get_min_generation (membership->members, &id),
    .issued_unix_us = now_unix_us,
    .gives_grant = gives_grant,
    .endorsement = appointment ? appointment->endorsement : NULL,
    .is_endorsed_by_recovery
    = appointment && inf_public_key_equal (&appointment->signer, &membership->grid->recovery),
  };
  g_autoptr (InfCertificate) certificate
      = inf_certificate_issue (membership->keypair, &terms, error);
  /* The endorsement is another node's work, and may be invalid. */
  if (!certificate || !inf_certificate_verify (certificate, membership->grid, error))
    return NULL;
  if (inf_member_table_is_revoked (membership->members, certificate))
    {
      inf_error_set (error, INF_ERROR_DENIED,
                     "'%s' was removed permanently; it needs a new identity to join", name);
      return NULL;
    }
  g_autoptr (InfStatement) admission = inf_statement_from_bytes (certificate->bytes, NULL);
  if (!inf_membership_add (membership, &admission, 1, now_unix_us, error))
    return NULL;
  return g_steal_pointer (&certificate);
}

/**
 * inf_membership_add:
 * @statements: (transfer none): one statement, or several new grants, that one key has signed on
 *   this node with authority
 * @error: #INF_ERROR_TOO_LARGE; none is added then
 */
gboolean
inf_membership_add (InfMembership *membership, InfStatement **statements, guint n_statements,
                    gint64 now_unix_us, GError **error)
{
  if (n_statements == 0
      || inf_statement_set_contains (membership->statements, &statements[0]->proof.id))
    return TRUE;
  if (!inf_statement_set_accepts (membership->statements, statements[0])
      || !inf_statement_set_has_space (membership->statements, &statements[0]->signer,
                                       statements[0]->kind, n_statements))
    return inf_error_set (error, INF_ERROR_TOO_LARGE,
                          "this administrator has reached its limit of %d changes or %d "
                          "appointments; use another administrator or the recovery key",
                          INF_MAX_STATEMENTS_PER_SIGNER, INF_MAX_FOUNDER_APPOINTMENTS);
  for (guint i = 0; i < n_statements; i++)
    inf_statement_set_add (membership->statements, statements[i], now_unix_us);
  update_members (membership);
  return TRUE;
}

/**
 * inf_membership_merge:
 * @batch: untrusted; see inf_statement_batch_decode()
 * @ret_changed: (out) (optional): whether a statement was added; also set on failure
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, or #INF_ERROR_CORRUPT for a forgery
 *
 * Adds new statements, up to the first forged one. Statements without authority are skipped,
 * because an honest sender may not know of a dismissal yet.
 */
gboolean
inf_membership_merge (InfMembership *membership, GBytes *batch, gint64 now_unix_us,
                      gboolean *ret_changed, GError **error)
{
  g_autoptr (GPtrArray) statements = inf_statement_batch_decode (batch, error);
  gboolean is_valid = statements != NULL, has_changed = FALSE;

  for (guint i = 0; is_valid && i < statements->len; i++)
    {
      InfStatement *statement = statements->pdata[i];
      if (!inf_statement_set_accepts (membership->statements, statement))
        continue;
      is_valid = inf_statement_verify (statement, membership->grid);
      if (!is_valid)
        {
          inf_error_set (error, INF_ERROR_CORRUPT, "a membership statement is forged");
          break;
        }
      inf_statement_set_add (membership->statements, statement, now_unix_us);
      has_changed = TRUE;
    }
  if (has_changed)
    update_members (membership);
  if (ret_changed)
    *ret_changed = has_changed;
  return is_valid;
}

/* The node signs its own file, so that it need not verify every statement at each start. */
static InfMembership *
decode_file (GBytes *bytes, InfKeypair *keypair, GError **error)
{
  g_autoptr (MembershipFile) file = inf_signed_decode (&file_type, bytes, error);

  if (!file)
    return NULL;
  if (!inf_signed_is_from (&file_type, bytes, inf_keypair_get_public_key (keypair)))
    {
      inf_error_set (error, INF_ERROR_INVALID,
                     "the membership file is damaged or does not belong to this node's identity");
      return NULL;
    }
  g_autoptr (InfMembership) membership = membership_new (keypair, &file->grid);
  for (guint i = 0; i < file->statements->len; i++)
    {
      const SavedStatement *saved = file->statements->pdata[i];
      g_autoptr (InfStatement) statement = inf_statement_from_bytes (saved->statement, error);
      if (!statement)
        return NULL;
      inf_statement_set_add (membership->statements, statement, saved->arrival_unix_us);
    }
  update_members (membership);
  membership->certificate = inf_certificate_from_bytes (file->certificate, error);
  return membership->certificate ? g_steal_pointer (&membership) : NULL;
}

/**
 * inf_membership_load:
 * @error: #INF_ERROR_NOT_FOUND if the node is not in a grid, #INF_ERROR_INVALID, #INF_ERROR_CORRUPT
 *   or #INF_ERROR_FAILED
 *
 * Loads the membership even if it was revoked. Use
 * inf_membership_check_certificate() to detect that.
 *
 * Returns: (transfer full) (nullable): the membership
 */
InfMembership *
inf_membership_load (const char *state_dir, InfKeypair *keypair, GError **error)
{
  g_autoptr (GBytes) bytes = inf_secret_file_load (state_dir, INF_MEMBERSHIP_FILE_NAME, error);
  if (!bytes)
    return NULL;
  InfMembership *membership = decode_file (bytes, keypair, error);

  if (!membership)
    g_prefix_error (error, "%s/" INF_MEMBERSHIP_FILE_NAME ": ", state_dir);
  return membership;
}

/* Returns: (transfer full): the contents of the file %INF_MEMBERSHIP_FILE_NAME */
GBytes *
inf_membership_encode (const InfMembership *membership)
{
  const InfStatementSet *set = membership->statements;
  g_autoptr (GPtrArray) statements = inf_record_list_new ();
  const MembershipFile file = { *membership->grid, membership->certificate->bytes, statements };

  for (guint i = 0; i < inf_statement_set_get_size (set); i++)
    {
      SavedStatement *saved = inf_record_new (&saved_type);
      g_bytes_unref (saved->statement);
      saved->statement = g_bytes_ref (inf_statement_set_get (set, i)->bytes);
      saved->arrival_unix_us = inf_statement_set_get_arrival_unix_us (set, i);
      g_ptr_array_add (statements, saved);
    }
  return inf_signed_encode (&file_type, &file, membership->keypair);
}

/**
 * inf_membership_save:
 * @error: #INF_ERROR_FAILED
 *
 * Saves the membership atomically, with mode 0600. Call this after every change, and before sending
 * a newly issued certificate.
 */
gboolean
inf_membership_save (const InfMembership *membership, const char *state_dir, GError **error)
{
  g_autoptr (GBytes) bytes = inf_membership_encode (membership);

  return inf_secret_file_save (state_dir, INF_MEMBERSHIP_FILE_NAME, bytes, error);
}

/**
 * inf_membership_delete:
 * @error: #INF_ERROR_FAILED
 *
 * Deletes the membership file when the node leaves its grid permanently.
 *
 * Returns: %TRUE if the file was deleted or did not exist
 */
gboolean
inf_membership_delete (const char *state_dir, GError **error)
{
  g_autofree char *path = g_build_filename (state_dir, INF_MEMBERSHIP_FILE_NAME, NULL);

  if (g_unlink (path) == 0 || errno == ENOENT)
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
}
