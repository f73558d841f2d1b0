#include "discovery/identity/inf-membership-private.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/identity/inf-identity-kinds.h"
#include "discovery/identity/inf-secret-file.h"

#include <errno.h>
#include <glib/gstdio.h>

/* Loads and saves the membership file. Signatures are verified again on loading. */

#define FILE_NAME "membership"
#define MAX_SIZE_BYTES (16u << 20)

/* Fields: grid, this node's certificate, revocation list, next certificate serial number,
 * starting credits for new members, issued certificates (serial number, peer id, name, time),
 * members that may invite nodes. */
#define FILE_TYPE G_VARIANT_TYPE ("(" INF_GRID_VARIANT_TYPE "ayaytta(taysx)aay)")

static gboolean
read_inviters (InfMembership *membership, GVariant *list)
{
  for (gsize i = 0; i < g_variant_n_children (list); i++)
    {
      g_autoptr (GVariant) child = g_variant_get_child_value (list, i);
      InfPeerId id;
      if (!inf_peer_id_from_variant (child, &id))
        return FALSE;
      g_ptr_array_add (membership->inviters, inf_peer_id_copy (&id));
    }
  return TRUE;
}

static gboolean
read_issued (InfMembership *membership, GVariant *list)
{
  for (gsize i = 0; i < g_variant_n_children (list); i++)
    {
      g_autoptr (GVariant) child = g_variant_get_child_value (list, i);
      g_autoptr (GVariant) peer_id = g_variant_get_child_value (child, 1);
      g_autoptr (InfIssued) issued = g_new0 (InfIssued, 1);
      g_variant_get (child, "(t@aysx)", &issued->serial, NULL, &issued->name,
                     &issued->issued_unix_us);
      if (!inf_peer_id_from_variant (peer_id, &issued->peer_id))
        return FALSE;
      g_ptr_array_add (membership->issued, g_steal_pointer (&issued));
    }
  return TRUE;
}

static InfMembership *
membership_from_file (GVariant *body, InfKeypair *keypair, GError **error)
{
  g_autoptr (GVariant) grid_field = g_variant_get_child_value (body, 0);
  g_autoptr (GVariant) certificate_field = g_variant_get_child_value (body, 1);
  g_autoptr (GVariant) revocations_field = g_variant_get_child_value (body, 2);
  g_autoptr (GVariant) issued_field = g_variant_get_child_value (body, 5);
  g_autoptr (GVariant) inviters_field = g_variant_get_child_value (body, 6);
  g_autoptr (InfGrid) grid = inf_grid_from_variant (grid_field, error);
  if (!grid)
    return NULL;

  g_autoptr (InfMembership) membership = inf_membership_new (keypair, grid);
  g_autoptr (GBytes) certificate = inf_wire_bytes_from_variant (certificate_field);
  g_autoptr (GBytes) revocations = inf_wire_bytes_from_variant (revocations_field);
  g_variant_get_child (body, 3, "t", &membership->next_serial);
  g_variant_get_child (body, 4, "t", &membership->grant_ucredits);
  if (g_bytes_get_size (revocations) > 0
      && !inf_membership_update_revocations (membership, revocations, NULL, error))
    return NULL;
  /* Skip the expiry and revocation checks, so that an expired or removed node can still start
   * and report the problem. */
  membership->certificate = inf_certificate_from_bytes (certificate, error);
  if (!membership->certificate)
    return NULL;
  if (!inf_certificate_verify (membership->certificate, grid, G_MININT64, error))
    return NULL;
  if (!inf_peer_id_equal (inf_certificate_get_peer_id (membership->certificate),
                          inf_keypair_get_peer_id (keypair))
      || !read_issued (membership, issued_field) || !read_inviters (membership, inviters_field))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "the membership file does not belong to this node's identity");
      return NULL;
    }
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
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_MEMBERSHIP_FILE, FILE_TYPE, MAX_SIZE_BYTES, error);
  InfMembership *membership = body ? membership_from_file (body, keypair, error) : NULL;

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
  GVariantBuilder issued_list, inviters;

  g_variant_builder_init (&inviters, G_VARIANT_TYPE ("aay"));
  for (guint i = 0; i < membership->inviters->len; i++)
    g_variant_builder_add_value (&inviters,
                                 inf_peer_id_to_variant (membership->inviters->pdata[i]));
  g_variant_builder_init (&issued_list, G_VARIANT_TYPE ("a(taysx)"));
  for (guint i = 0; i < membership->issued->len; i++)
    {
      const InfIssued *issued = g_ptr_array_index (membership->issued, i);
      g_variant_builder_add (&issued_list, "(t@aysx)", issued->serial,
                             inf_peer_id_to_variant (&issued->peer_id), issued->name,
                             issued->issued_unix_us);
    }
  GBytes *revocations
      = membership->revocations ? inf_revocations_get_bytes (membership->revocations) : NULL;
  GVariant *body = g_variant_new (
      "(@" INF_GRID_VARIANT_TYPE "@ay@aytt@a(taysx)aay)", inf_grid_to_variant (membership->grid),
      inf_wire_variant_from_bytes (inf_certificate_get_bytes (membership->certificate)),
      inf_wire_variant_from_bytes (revocations), membership->next_serial,
      membership->grant_ucredits, g_variant_builder_end (&issued_list), &inviters);
  g_autoptr (GBytes) bytes = inf_wire_encode (INF_KIND_MEMBERSHIP_FILE, body);
  return inf_secret_file_save (state_dir, FILE_NAME, bytes, error);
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
