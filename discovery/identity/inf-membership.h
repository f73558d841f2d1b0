#pragma once

#include "discovery/identity/inf-certificate.h"
#include "discovery/identity/inf-grid.h"
#include "discovery/identity/inf-keypair.h"
#include "discovery/identity/inf-revocations.h"

#include <glib.h>

/**
 * InfMembership:
 *
 * A node's view of its grid: the grid, the node's own certificate and the revocation list. On the
 * founder it also lists the issued certificates. It is not thread-safe.
 */
typedef struct _InfMembership InfMembership;

/**
 * InfMember:
 * @name: unique in the grid
 * @granted_ucredits: the welcome grant plus all further grants
 *
 * A node that is or was a member.
 */
typedef struct
{
  InfPeerId id;
  InfPublicKey key;
  char *name;
  guint64 granted_ucredits;
  gboolean is_removed;
} InfMember;

InfMembership *inf_membership_create_grid (InfKeypair *keypair, const char *grid_name,
                                           const char *node_name, guint64 grant_ucredits,
                                           gint64 now_unix_us, GError **error);
InfMembership *inf_membership_join (InfKeypair *keypair, const InfGrid *grid, GBytes *certificate,
                                    GBytes *revocations, gint64 now_unix_us, GError **error);
InfMembership *inf_membership_load (const char *state_dir, InfKeypair *keypair, GError **error);
InfMembership *inf_membership_ref (InfMembership *membership);
void inf_membership_unref (InfMembership *membership);

InfGrid *inf_membership_get_grid (const InfMembership *membership);
InfKeypair *inf_membership_get_keypair (const InfMembership *membership);
InfCertificate *inf_membership_get_certificate (const InfMembership *membership);
InfRevocations *inf_membership_get_revocations (const InfMembership *membership);
guint64 inf_membership_get_revocations_version (const InfMembership *membership);
gboolean inf_membership_is_founder (const InfMembership *membership);
guint64 inf_membership_get_grant_ucredits (const InfMembership *membership);
guint inf_membership_count_issued (const InfMembership *membership);

const InfMember *inf_membership_lookup (const InfMembership *membership, const InfPeerId *id);
GPtrArray *inf_membership_list (const InfMembership *membership);
guint64 inf_membership_get_granted (const InfMembership *membership, const InfPeerId *id);
const char *inf_membership_get_name (const InfMembership *membership, const InfPeerId *id);
gulong inf_membership_watch (InfMembership *membership, GHookFunc changed, gpointer user_data);
void inf_membership_unwatch (InfMembership *membership, gulong watch_id);

gboolean inf_membership_save (const InfMembership *membership, const char *state_dir,
                              GError **error);
gboolean inf_membership_delete (const char *state_dir, GError **error);

InfCertificate *inf_membership_check (const InfMembership *membership, GBytes *certificate,
                                      gint64 now_unix_us, GError **error);
gboolean inf_membership_check_certificate (const InfMembership *membership,
                                           const InfCertificate *certificate, gint64 now_unix_us,
                                           GError **error);
InfCertificate *inf_membership_issue (InfMembership *membership, const InfPublicKey *subject,
                                      const char *node_name, gboolean gives_grant,
                                      gint64 now_unix_us, GError **error);
gboolean inf_membership_revoke (InfMembership *membership, const InfPeerId *peer_id,
                                GError **error);
gboolean inf_membership_update_revocations (InfMembership *membership, GBytes *revocations,
                                            gboolean *ret_changed, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfMembership, inf_membership_unref)
