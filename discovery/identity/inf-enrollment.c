#include "discovery/identity/inf-enrollment.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-name.h"
#include "discovery/identity/inf-signed.h"
#include "discovery/identity/inf-statement-batch.h"

#include <string.h>

/* Enrollment makes a node a member of a grid. The joining node connects to the node that issued
 * its invite, and the connection has already verified the issuer's key:
 *
 *   joiner                                         issuer
 *     signed request: grid, key, name, secret  →   verifies it, redeems the secret, saves
 *     verifies certificate and grid id, saves  ←   reply: grid (with its key), certificate
 *                                                  and statements
 *
 * The signature proves that the joiner owns the key to be certified. It covers the grid id, so
 * the request cannot be replayed in another grid. If the reply is lost, the same key can retry. */

/* The signed part of a request. */
typedef struct
{
  InfGridId grid_id;
  InfPublicKey subject;
  const char *node_name;
  guint8 secret[INF_INVITE_SECRET_SIZE_BYTES];
} Application;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Application, inf_record_unref)

static const InfField application_fields[] = {
  { "grid", INF_FIXED_BYTES (Application, grid_id) },
  { "subject", INF_FIXED_BYTES (Application, subject) },
  { "name", INF_STRING (Application, node_name), .is_valid = inf_name_is_valid },
  { "secret", INF_FIXED_BYTES (Application, secret) },
};
static const InfRecordType application_type
    = { "membership application", INF_FIELDS (Application, application_fields) };

static const InfField request_fields[]
    = { { "application", INF_BYTES (InfEnrollmentRequest, application) } };
const InfRecordType inf_enrollment_request_type
    = { "enrollment request", INF_FIELDS (InfEnrollmentRequest, request_fields),
        .max_size_bytes = 1024 };

static const InfField reply_fields[] = {
  { "grid", INF_RECORD (InfEnrollmentReply, grid, inf_grid_type) },
  { "certificate", INF_BYTES (InfEnrollmentReply, certificate) },
  { "statements", INF_BYTES (InfEnrollmentReply, statements) },
};
const InfRecordType inf_enrollment_reply_type
    = { "enrollment reply", INF_FIELDS (InfEnrollmentReply, reply_fields),
        .max_size_bytes = INF_STATEMENT_BATCH_MAX_SIZE_BYTES };

/**
 * inf_enrollment_apply:
 * @keypair: the joining node's key pair
 * @error: #INF_ERROR_INVALID if @node_name is invalid
 *
 * Returns: (transfer full) (nullable): a signed application for membership; it contains the
 *   invite's secret, so send it only to the node that issued the invite
 */
GBytes *
inf_enrollment_apply (const InfKeypair *keypair, const InfInvite *invite, const char *node_name,
                      GError **error)
{
  Application application = { invite->grid_id, *inf_keypair_get_public_key (keypair), node_name };

  if (!inf_name_check (node_name, "node", error))
    return NULL;
  memcpy (application.secret, invite->secret, sizeof application.secret);
  return inf_signed_encode (&application_type, &application, keypair);
}

static InfEnrollmentReply *
reply_new (const InfMembership *membership, GBytes *certificate)
{
  g_autoptr (GBytes) statements
      = inf_statement_batch_select (inf_membership_get_statements (membership), NULL, NULL);
  const InfEnrollmentReply reply
      = { *inf_membership_get_grid (membership), certificate, statements };

  return inf_record_copy (&inf_enrollment_reply_type, &reply);
}

/**
 * inf_enrollment_admit:
 * @membership: the issuer's membership
 * @store: the issuer's invites
 * @application: untrusted
 * @error: #INF_ERROR_INVALID, #INF_ERROR_DENIED for another grid or an unknown secret,
 *   #INF_ERROR_REFUSED for a used secret, or #INF_ERROR_EXPIRED
 *
 * Checks an enrollment request and issues a certificate. The caller must save @membership and
 * @store before it sends the reply, and must not send the reply if saving fails.
 *
 * Returns: (transfer full) (nullable): the reply, which contains the secret grid key
 */
InfEnrollmentReply *
inf_enrollment_admit (InfMembership *membership, InfInviteStore *store, GBytes *application,
                      gint64 now_unix_us, GError **error)
{
  g_autoptr (Application) parsed = inf_signed_decode (&application_type, application, error);
  InfPeerId peer_id;

  if (!parsed)
    return NULL;
  if (!inf_signed_is_from (&application_type, application, &parsed->subject))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "the request to join the grid has an invalid signature");
      return NULL;
    }
  InfGrid *grid = inf_membership_get_grid (membership);
  if (!inf_grid_id_equal (&parsed->grid_id, &grid->id))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED, "the invite is for another grid");
      return NULL;
    }
  inf_peer_id_of_key (&parsed->subject, &peer_id);
  if (!inf_invite_store_check (store, parsed->secret, &peer_id, now_unix_us, error))
    return NULL;

  g_autoptr (GBytes) earlier = inf_invite_store_get_certificate (store, parsed->secret, &peer_id);
  if (earlier)
    {
      g_autoptr (InfCertificate) current = inf_membership_check (membership, earlier, error);
      return current ? reply_new (membership, earlier) : NULL;
    }
  g_autoptr (InfCertificate) certificate = inf_membership_issue (
      membership, &parsed->subject, parsed->node_name,
      inf_invite_store_gives_grant (store, parsed->secret), now_unix_us, error);
  if (!certificate)
    return NULL;
  GBytes *certificate_bytes = certificate->bytes;
  inf_invite_store_redeem (store, parsed->secret, &peer_id, certificate_bytes);
  return reply_new (membership, certificate_bytes);
}

/**
 * inf_enrollment_accept:
 * @keypair: the joiner's key pair
 * @invite: the invite that the request used
 * @reply: the untrusted reply
 * @error: #INF_ERROR_DENIED if the reply is for a different grid than @invite,
 *   or an error of inf_membership_join()
 *
 * Returns: (transfer full) (nullable): the verified membership, not yet saved
 */
InfMembership *
inf_enrollment_accept (InfKeypair *keypair, const InfInvite *invite,
                       const InfEnrollmentReply *reply, gint64 now_unix_us, GError **error)
{
  if (!inf_grid_id_equal (&reply->grid.id, &invite->grid_id))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_DENIED,
                   "cannot join grid '%s': the reply is for a different grid than the invite",
                   invite->grid_name);
      return NULL;
    }
  return inf_membership_join (keypair, &reply->grid, reply->certificate, reply->statements,
                              now_unix_us, error);
}
