#pragma once

#include "discovery/identity/inf-membership.h"

/* These functions sign a statement and add it to the membership, which the caller must then save.
 * They sign with @recovery_key, or with this node's key if it is %NULL. They fail with
 * #INF_ERROR_DENIED if the key lacks the authority, #INF_ERROR_NOT_FOUND if @id is not a member, or
 * #INF_ERROR_TOO_LARGE at the limits in inf-statement-set.h. */

gboolean inf_administration_remove (InfMembership *membership, const InfKeypair *recovery_key,
                                    const InfPeerId *id, gint64 now_unix_us, GError **error);
gboolean inf_administration_appoint (InfMembership *membership, const InfKeypair *recovery_key,
                                     const InfPeerId *id, gint64 now_unix_us, GError **error);
gboolean inf_administration_grant (InfMembership *membership, const InfKeypair *recovery_key,
                                   const GList *ids, guint64 amount_ucredits, gint64 now_unix_us,
                                   GError **error);
gboolean inf_administration_dismiss (InfMembership *membership, const InfKeypair *recovery_key,
                                     const InfPeerId *id, const gint64 *since_unix_us,
                                     gint64 now_unix_us, GError **error);
