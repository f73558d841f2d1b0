#include "discovery/identity/inf-membership-private.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-secret-file.h"

#include <errno.h>
#include <glib/gstdio.h>
#include <string.h>

/* Certificates are never renewed, so they have a long lifetime. To remove a member earlier, the
 * founder revokes its certificate. */
#define CERTIFICATE_LIFETIME_US (G_GINT64_CONSTANT (5) * 365 * 24 * 3600 * G_USEC_PER_SEC)
#define FILE_NAME "membership"

typedef struct
{
  InfGrid grid;
  GBytes *certificate;
  GBytes *revocations;
  guint64 next_serial;
  guint64 grant_ucredits;
  GPtrArray *issued;
  GPtrArray *inviters;
} MembershipFile;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (MembershipFile, inf_record_unref)

static const InfField issued_fields[] = {
  { "serial", INF_UINT64 (InfIssued, serial) },
  { "peer", INF_FIXED_BYTES (InfIssued, peer_id) },
  { "name", INF_STRING (InfIssued, name) },
  { "issued", INF_INT64 (InfIssued, issued_unix_us) },
};
static const InfRecordType issued_type
    = { "issued certificate", INF_FIELDS (InfIssued, issued_fields) };

static const InfField file_fields[] = {
  { "grid", INF_RECORD (MembershipFile, grid, inf_grid_type) },
  { "certificate", INF_BYTES (MembershipFile, certificate) },
  { "revocations", INF_BYTES (MembershipFile, revocations), .flags = INF_FIELD_NULLABLE },
  { "next-serial", INF_UINT64 (MembershipFile, next_serial) },
  { "grant", INF_UINT64 (MembershipFile, grant_ucredits) },
  { "issued", INF_LIST (MembershipFile, issued, issued_type) },
  { "inviters", INF_LIST (MembershipFile, inviters, inf_peer_id_type) },
};
static const InfRecordType file_type
    = { "membership file", INF_FIELDS (MembershipFile, file_fields), .max_size_bytes = 16 << 20 };

static void
member_free (gpointer member)
{
  g_free (((InfMember *)member)->name);
  g_free (member);
}

static void
add_member (const InfMembership *membership, const InfCertificate *certificate)
{
  if (inf_membership_lookup (membership, &certificate->peer_id))
    return;

  InfMember *member = g_new (InfMember, 1);
  *member = (InfMember){ certificate->peer_id, certificate->terms.subject,
                         g_strdup (certificate->terms.name), certificate->terms.grant_ucredits };
  g_hash_table_insert (membership->members, &member->id, member);
}

const InfMember *
inf_membership_lookup (const InfMembership *membership, const InfPeerId *id)
{
  return g_hash_table_lookup (membership->members, id);
}

GPtrArray *
inf_membership_list (const InfMembership *membership)
{
  g_autoptr (GList) values = g_hash_table_get_values (membership->members);
  GPtrArray *members = g_ptr_array_new ();

  for (GList *link = values; link; link = link->next)
    g_ptr_array_add (members, link->data);
  return members;
}

guint64
inf_membership_get_granted (const InfMembership *membership, const InfPeerId *id)
{
  const InfMember *member = inf_membership_lookup (membership, id);

  return member ? member->granted_ucredits : 0;
}

const char *
inf_membership_get_name (const InfMembership *membership, const InfPeerId *id)
{
  const InfMember *member = inf_membership_lookup (membership, id);

  return member ? member->name : NULL;
}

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

static InfMembership *
membership_new (InfKeypair *keypair, const InfGrid *grid)
{
  InfMembership *membership = g_new0 (InfMembership, 1);

  g_atomic_ref_count_init (&membership->ref_count);
  membership->keypair = inf_keypair_ref (keypair);
  membership->grid = inf_record_copy (&inf_grid_type, grid);
  membership->next_serial = 1;
  membership->members
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, member_free);
  g_hook_list_init (&membership->watches, sizeof (GHook));
  membership->issued = inf_record_list_new ();
  membership->inviters = inf_record_list_new ();
  return membership;
}

/**
 * inf_membership_create_grid:
 * @keypair: the founder's key pair
 * @grant_ucredits: the credits that each new member starts with (the welcome grant), including the
 *   founder
 * @error: #INF_ERROR_INVALID if a name is invalid
 *
 * Returns: (transfer full) (nullable): the founder's membership in a new grid, not yet saved
 */
InfMembership *
inf_membership_create_grid (InfKeypair *keypair, const char *grid_name, const char *node_name,
                            guint64 grant_ucredits, gint64 now_unix_us, GError **error)
{
  g_autoptr (InfGrid) grid
      = inf_grid_create (inf_keypair_get_public_key (keypair), grid_name, error);
  if (!grid)
    return NULL;

  g_autoptr (InfMembership) membership = membership_new (keypair, grid);
  membership->grant_ucredits = grant_ucredits;
  membership->certificate = inf_membership_issue (membership, inf_keypair_get_public_key (keypair),
                                                  node_name, TRUE, now_unix_us, error);
  if (!membership->certificate)
    return NULL;
  return g_steal_pointer (&membership);
}

/* Returns the certificate in @bytes if it is valid and for this node's key, or NULL otherwise. */
static InfCertificate *
check_own (const InfMembership *membership, GBytes *bytes, gint64 now_unix_us, GError **error)
{
  g_autoptr (InfCertificate) certificate
      = inf_membership_check (membership, bytes, now_unix_us, error);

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
 * @revocations: (nullable): the revocation list, untrusted
 * @error: see inf_membership_check() and inf_revocations_from_bytes()
 *
 * Returns: (transfer full) (nullable): the verified membership, not yet saved
 */
InfMembership *
inf_membership_join (InfKeypair *keypair, const InfGrid *grid, GBytes *certificate,
                     GBytes *revocations, gint64 now_unix_us, GError **error)
{
  g_autoptr (InfMembership) membership = membership_new (keypair, grid);

  if (revocations && !inf_membership_update_revocations (membership, revocations, NULL, error))
    return NULL;
  membership->certificate = check_own (membership, certificate, now_unix_us, error);
  if (!membership->certificate)
    return NULL;
  membership->grant_ucredits = membership->certificate->terms.grant_ucredits;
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
  inf_record_unref (membership->revocations);
  g_ptr_array_unref (membership->issued);
  g_ptr_array_unref (membership->inviters);
  g_hash_table_unref (membership->members);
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

/**
 * inf_membership_get_revocations:
 *
 * Returns: (transfer none) (nullable): the revocation list, or %NULL if no member has been removed
 */
InfRevocations *
inf_membership_get_revocations (const InfMembership *membership)
{
  return membership->revocations;
}

guint64
inf_membership_get_revocations_version (const InfMembership *membership)
{
  return membership->revocations ? inf_revocations_get_version (membership->revocations) : 0;
}

gboolean
inf_membership_is_founder (const InfMembership *membership)
{
  return memcmp (inf_keypair_get_public_key (membership->keypair), &membership->grid->founder,
                 sizeof (InfPublicKey))
         == 0;
}

guint64
inf_membership_get_grant_ucredits (const InfMembership *membership)
{
  return membership->grant_ucredits;
}

/* Returns: how many certificates this node has issued, including its own and revoked ones */
guint
inf_membership_count_issued (const InfMembership *membership)
{
  return membership->issued->len;
}

/**
 * inf_membership_check:
 * @certificate: an untrusted certificate
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_CORRUPT (forged), #INF_ERROR_EXPIRED
 *   or #INF_ERROR_DENIED (another grid, or revoked)
 *
 * Returns: (transfer full) (nullable): the parsed certificate, if its subject is a current member
 */
InfCertificate *
inf_membership_check (const InfMembership *membership, GBytes *certificate, gint64 now_unix_us,
                      GError **error)
{
  g_autoptr (InfCertificate) parsed = inf_certificate_from_bytes (certificate, error);

  if (!parsed || !inf_membership_check_certificate (membership, parsed, now_unix_us, error))
    return NULL;
  return g_steal_pointer (&parsed);
}

/**
 * inf_membership_check_certificate:
 * @error: see inf_membership_check()
 *
 * Checks an already parsed certificate, which may have expired or been revoked since its last
 * check.
 *
 * Returns: whether the subject of @certificate is a member at @now_unix_us
 */
gboolean
inf_membership_check_certificate (const InfMembership *membership,
                                  const InfCertificate *certificate, gint64 now_unix_us,
                                  GError **error)
{
  if (!inf_certificate_verify (certificate, membership->grid, now_unix_us, error))
    return FALSE;
  add_member (membership, certificate);
  if (membership->revocations
      && inf_revocations_contains (membership->revocations, certificate->terms.serial))
    return inf_error_set (error, INF_ERROR_DENIED, "'%s' was removed from grid '%s'",
                          certificate->terms.name, membership->grid->name);
  return TRUE;
}

static gboolean
require_founder (const InfMembership *membership, GError **error)
{
  if (inf_membership_is_founder (membership))
    return TRUE;
  return inf_error_set (error, INF_ERROR_DENIED,
                        "only the founder of grid '%s' can do this; run the command on that node",
                        membership->grid->name);
}

/**
 * inf_membership_issue:
 * @subject: the new member's key
 * @gives_grant: whether the new member gets the grid's starting credits (the welcome grant)
 * @error: #INF_ERROR_DENIED if this node is not the founder, or #INF_ERROR_INVALID if @node_name is
 *   invalid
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
  if (!require_founder (membership, error))
    return NULL;

  gboolean is_own = memcmp (subject, &membership->grid->founder, sizeof *subject) == 0;
  const InfCertificateTerms terms = {
    .grid = membership->grid->id,
    .subject = *subject,
    .name = node_name,
    .roles = is_own ? INF_ROLE_FOUNDER : INF_ROLES_NONE,
    .serial = membership->next_serial,
    .issued_unix_us = now_unix_us,
    .expires_unix_us = now_unix_us + CERTIFICATE_LIFETIME_US,
    .grant_ucredits = gives_grant ? membership->grant_ucredits : 0,
  };
  InfCertificate *certificate = inf_certificate_issue (membership->keypair, &terms, error);
  if (!certificate)
    return NULL;

  add_member (membership, certificate);
  const InfIssued issued
      = { membership->next_serial++, certificate->peer_id, node_name, now_unix_us };
  g_ptr_array_add (membership->issued, inf_record_copy (&issued_type, &issued));
  return certificate;
}

/**
 * inf_membership_revoke:
 * @error: #INF_ERROR_DENIED if this node is not the founder or @peer_id is the founder,
 *   #INF_ERROR_NOT_FOUND or #INF_ERROR_TOO_LARGE
 *
 * Revokes all certificates issued to @peer_id. The node can be invited again later. On success, the
 * caller must save the membership and gossip the new revocation list.
 */
gboolean
inf_membership_revoke (InfMembership *membership, const InfPeerId *peer_id, GError **error)
{
  g_autoptr (InfRevocations) list
      = membership->revocations ? inf_record_ref (membership->revocations) : NULL;
  gboolean is_known = FALSE;

  if (!require_founder (membership, error))
    return FALSE;
  if (inf_peer_id_equal (peer_id, inf_keypair_get_peer_id (membership->keypair)))
    return inf_error_set (error, INF_ERROR_DENIED, "cannot remove the founder from its own grid");
  for (guint i = 0; i < membership->issued->len; i++)
    {
      const InfIssued *issued = g_ptr_array_index (membership->issued, i);
      if (!inf_peer_id_equal (&issued->peer_id, peer_id))
        continue;
      is_known = TRUE;
      if (list && inf_revocations_contains (list, issued->serial))
        continue;
      InfRevocations *next = inf_revocations_add (list, membership->keypair, membership->grid,
                                                  issued->serial, error);
      if (!next)
        return FALSE;
      g_clear_pointer (&list, inf_record_unref);
      list = next;
    }
  if (!is_known)
    {
      g_autofree char *short_id = inf_peer_id_to_short (peer_id);
      return inf_error_set (error, INF_ERROR_NOT_FOUND, "node %s is not a member of grid '%s'",
                            short_id, membership->grid->name);
    }
  g_clear_pointer (&membership->revocations, inf_record_unref);
  membership->revocations = g_steal_pointer (&list);
  return TRUE;
}

/**
 * inf_membership_update_revocations:
 * @revocations: an untrusted revocation list
 * @ret_changed: (out) (optional): whether it replaced the current list
 * @error: see inf_revocations_from_bytes()
 *
 * Replaces the current revocation list if @revocations is newer.
 *
 * Returns: whether @revocations is valid and signed by the founder
 */
gboolean
inf_membership_update_revocations (InfMembership *membership, GBytes *revocations,
                                   gboolean *ret_changed, GError **error)
{
  g_autoptr (InfRevocations) list
      = inf_revocations_from_bytes (revocations, membership->grid, error);
  if (!list)
    return FALSE;

  gboolean is_newer
      = inf_revocations_get_version (list) > inf_membership_get_revocations_version (membership);
  if (is_newer)
    {
      g_clear_pointer (&membership->revocations, inf_record_unref);
      membership->revocations = g_steal_pointer (&list);
    }
  if (ret_changed)
    *ret_changed = is_newer;
  return TRUE;
}

/* Verifies the signatures again, but skips the expiry and revocation checks, so that an expired or
 * removed node can still start and report the problem. */
static InfMembership *
membership_from_file (MembershipFile *file, InfKeypair *keypair, GError **error)
{
  g_autoptr (InfMembership) membership = membership_new (keypair, &file->grid);

  membership->next_serial = file->next_serial;
  membership->grant_ucredits = file->grant_ucredits;
  g_ptr_array_extend_and_steal (membership->issued, g_steal_pointer (&file->issued));
  g_ptr_array_extend_and_steal (membership->inviters, g_steal_pointer (&file->inviters));
  if (file->revocations
      && !inf_membership_update_revocations (membership, file->revocations, NULL, error))
    return NULL;
  membership->certificate = inf_certificate_from_bytes (file->certificate, error);
  if (!membership->certificate
      || !inf_certificate_verify (membership->certificate, &file->grid, G_MININT64, error))
    return NULL;
  if (!inf_peer_id_equal (&membership->certificate->peer_id, inf_keypair_get_peer_id (keypair)))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "the membership file does not belong to this node's identity");
      return NULL;
    }
  add_member (membership, membership->certificate);
  return g_steal_pointer (&membership);
}

/**
 * inf_membership_load:
 * @error: #INF_ERROR_NOT_FOUND if the node is not in a grid, #INF_ERROR_INVALID, #INF_ERROR_CORRUPT
 *   or #INF_ERROR_FAILED
 *
 * Loads the membership even if it has expired or was revoked. Use
 * inf_membership_check_certificate() to detect that.
 *
 * Returns: (transfer full) (nullable): the membership
 */
InfMembership *
inf_membership_load (const char *state_dir, InfKeypair *keypair, GError **error)
{
  g_autoptr (GBytes) bytes = inf_secret_file_load (state_dir, FILE_NAME, error);
  if (!bytes)
    return NULL;
  g_autoptr (MembershipFile) file = inf_message_decode (&file_type, bytes, error);
  InfMembership *membership = file ? membership_from_file (file, keypair, error) : NULL;

  /* A damaged certificate can fail with any verification error, so report it as corruption. */
  if (!membership && error && !inf_error_is_malformed (*error))
    (*error)->code = INF_ERROR_CORRUPT;
  if (!membership)
    g_prefix_error (error, "%s/" FILE_NAME ": ", state_dir);
  return membership;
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
  const MembershipFile file = {
    .grid = *membership->grid,
    .certificate = membership->certificate->bytes,
    .revocations
    = membership->revocations ? inf_revocations_get_bytes (membership->revocations) : NULL,
    .next_serial = membership->next_serial,
    .grant_ucredits = membership->grant_ucredits,
    .issued = membership->issued,
    .inviters = membership->inviters,
  };

  return inf_secret_file_save_record (state_dir, FILE_NAME, &file_type, &file, error);
}

/**
 * inf_membership_delete:
 * @error: #INF_ERROR_FAILED
 *
 * Deletes the membership file when the node leaves its grid permanently. If the founder does this,
 * the grid can no longer issue or revoke certificates.
 *
 * Returns: %TRUE if the file was deleted or did not exist
 */
gboolean
inf_membership_delete (const char *state_dir, GError **error)
{
  g_autofree char *path = g_build_filename (state_dir, FILE_NAME, NULL);

  if (g_unlink (path) == 0 || errno == ENOENT)
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
}
