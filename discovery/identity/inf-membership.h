#pragma once

#include "discovery/identity/inf-member-table.h"

#include <glib.h>

#define INF_MEMBERSHIP_FILE_NAME "membership"

/**
 * InfMembership:
 *
 * A node's view of its grid: the grid, the node's own certificate and the signed statements that
 * say who its members are. It is not thread-safe.
 */
typedef struct _InfMembership InfMembership;

InfMembership *inf_membership_create_grid (InfKeypair *keypair, const InfPublicKey *recovery,
                                           const char *grid_name, const char *node_name,
                                           const InfGridCredits *credits, gint64 now_unix_us,
                                           GError **error);
InfMembership *inf_membership_join (InfKeypair *keypair, const InfGrid *grid, GBytes *certificate,
                                    GBytes *batch, gint64 now_unix_us, GError **error);
InfMembership *inf_membership_load (const char *state_dir, InfKeypair *keypair, GError **error);
InfMembership *inf_membership_ref (InfMembership *membership);
void inf_membership_unref (InfMembership *membership);

InfGrid *inf_membership_get_grid (const InfMembership *membership);
InfKeypair *inf_membership_get_keypair (const InfMembership *membership);
InfCertificate *inf_membership_get_certificate (const InfMembership *membership);
const InfStatementSet *inf_membership_get_statements (const InfMembership *membership);
gboolean inf_membership_is_founder (const InfMembership *membership);
gboolean inf_membership_check_authority (const InfMembership *membership, InfStatementKind kind,
                                         GError **error);

const InfMember *inf_membership_lookup (const InfMembership *membership, const InfPeerId *id);
const InfMember *inf_membership_get_self (const InfMembership *membership);
GPtrArray *inf_membership_list (const InfMembership *membership);
guint64 inf_membership_get_granted (const InfMembership *membership, const InfPeerId *id,
                                    gint64 now_unix_us);
const char *inf_membership_get_name (const InfMembership *membership, const InfPeerId *id);
gulong inf_membership_watch (InfMembership *membership, GHookFunc changed, gpointer user_data);
void inf_membership_unwatch (InfMembership *membership, gulong watch_id);

GBytes *inf_membership_encode (const InfMembership *membership);
gboolean inf_membership_save (const InfMembership *membership, const char *state_dir,
                              GError **error);
gboolean inf_membership_delete (const char *state_dir, GError **error);

InfCertificate *inf_membership_check (const InfMembership *membership, GBytes *certificate,
                                      GError **error);
gboolean inf_membership_check_certificate (const InfMembership *membership,
                                           const InfCertificate *certificate, GError **error);
gboolean inf_membership_is_revoked (const InfMembership *membership,
                                    const InfCertificate *certificate);

InfCertificate *inf_membership_issue (InfMembership *membership, const InfPublicKey *subject,
                                      const char *node_name, gboolean gives_grant,
                                      gint64 now_unix_us, GError **error);
gboolean inf_membership_add (InfMembership *membership, InfStatement **statements,
                             guint n_statements, gint64 now_unix_us, GError **error);
gboolean inf_membership_merge (InfMembership *membership, GBytes *batch, gint64 now_unix_us,
                               gboolean *ret_changed, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfMembership, inf_membership_unref)
