#include "discovery/membership/inf-enrollment-service.h"

#include "common/inf-base32.h"
#include "common/inf-error.h"
#include "common/inf-host-port.h"
#include "common/inf-network-advice.h"
#include "discovery/identity/inf-enrollment.h"
#include "discovery/membership/inf-recovery-delivery.h"

#include <sodium.h>
#include <string.h>

/* Both sides of joining a grid. An administrator serves `grid.enroll` to connections that present
 * the secret of one of its invites. The joining node makes a single call. */

static const InfRpcMethod enroll_method
    = { "grid.enroll", &inf_enrollment_request_type, &inf_enrollment_reply_type,
        .timeout_ms = 15000, .flags = INF_RPC_ENROLLMENT };

struct _InfEnrollmentService
{
  InfMembershipSync *sync;
  InfGossip *gossip;
  InfMembership *membership;
  InfInviteStore *invites;
  char *state_dir;
};

/* Returns whether a connection that presents the invite @secret may ask to join. Used and
 * expired invites are let in too, so that the joining node gets a precise error. So are members
 * that deliver statements of the recovery key. */
static gboolean
may_enroll (GBytes *secret, gpointer user_data)
{
  InfEnrollmentService *service = user_data;
  gsize size;
  const char *data = g_bytes_get_data (secret, &size);
  g_autofree char *text = g_strndup (size ? data : "", size);
  g_autoptr (GError) error = NULL;

  return inf_invite_store_check_text (service->invites, text, g_get_real_time (), &error)
         || g_error_matches (error, INF_ERROR, INF_ERROR_REFUSED)
         || g_error_matches (error, INF_ERROR, INF_ERROR_EXPIRED)
         || inf_recovery_delivery_check_password (service->membership, secret);
}

static void
on_enroll (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfEnrollmentService *service = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfEnrollmentReply) reply = inf_enrollment_admit (
      service->membership, service->invites, ((InfEnrollmentRequest *)request)->application,
      g_get_real_time (), &error);

  if (reply && inf_membership_sync_publish (service->sync, &error)
      && inf_invite_store_save (service->invites, service->state_dir, &error))
    inf_rpc_return (call, reply);
  else
    inf_rpc_return_error (call, error);
}

/* Lists the addresses to put in an invite: the configured one, this node's own addresses, and the
 * address at which peers see it, for example behind NAT. */
static char **
list_addresses_for_invite (InfGossip *gossip)
{
  g_auto (GStrv) own = inf_gossip_dup_own_addresses (gossip);
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (gossip, inf_gossip_get_self_id (gossip));
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  g_autofree char *configured = info && *info->public_address
                                    ? inf_host_port_complete (info->public_address, info->port)
                                    : NULL;
  gboolean is_seen = info && *info->observed_address && !configured;

  if (configured)
    g_strv_builder_add (builder, configured);
  for (guint i = 0; own[i] && i < INF_INVITE_MAX_ADDRESSES - (is_seen ? 1 : 0); i++)
    g_strv_builder_add (builder, own[i]);
  if (is_seen)
    g_strv_builder_add (builder, info->observed_address);
  return g_strv_builder_end (builder);
}

/**
 * inf_enrollment_service_invite:
 * @error: #INF_ERROR_DENIED unless this node is an administrator, #INF_ERROR_TOO_LARGE or
 *   #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): a saved invite, which only this node can redeem
 */
InfInvite *
inf_enrollment_service_invite (InfEnrollmentService *service, const InfInviteTerms *terms,
                               GError **error)
{
  g_auto (GStrv) addresses = list_addresses_for_invite (service->gossip);
  gint64 now_unix_us = g_get_real_time ();
  guint8 secret[INF_INVITE_SECRET_SIZE_BYTES];

  randombytes_buf (secret, sizeof secret);
  if (!inf_membership_check_authority (service->membership, INF_STATEMENT_ADMISSION, error)
      || !inf_invite_store_add (service->invites, secret, now_unix_us, terms, error)
      || !inf_invite_store_save (service->invites, service->state_dir, error))
    return NULL;
  const InfCertificate *own = inf_membership_get_certificate (service->membership);
  InfInvite *invite
      = inf_invite_new (inf_membership_get_grid (service->membership), &own->terms.subject,
                        (const char *const *)addresses, secret, now_unix_us + terms->lifetime_us);
  invite->issuer_name = g_strdup (own->terms.name);
  return invite;
}

/* Replies to requests for @code as long as the new @invite is open. */
gboolean
inf_enrollment_service_add_code (InfEnrollmentService *service, const InfInvite *invite,
                                 const InfInviteCode *code, GError **error)
{
  inf_invite_store_add_code (service->invites, invite, code);
  return inf_invite_store_save (service->invites, service->state_dir, error);
}

static GBytes *
on_code_requested (InfGossip *gossip, const guint8 *tag, InfEnrollmentService *service)
{
  return inf_invite_store_get_code_reply (service->invites, tag, g_get_real_time ());
}

/* Makes this node's invites expire. @ret_n_uses is the number of nodes that could have joined. */
gboolean
inf_enrollment_service_withdraw (InfEnrollmentService *service, guint *ret_n_uses, GError **error)
{
  if (!inf_membership_check_authority (service->membership, INF_STATEMENT_ADMISSION, error))
    return FALSE;
  *ret_n_uses = inf_invite_store_withdraw (service->invites, g_get_real_time ());
  return inf_invite_store_save (service->invites, service->state_dir, error);
}

/**
 * inf_enrollment_service_new:
 * @links: (transfer none): must be stopped before the service is freed
 * @gossip: (transfer none): must outlive the service
 * @sync: (transfer none): must outlive the service
 * @error: set if the invites cannot be read from @state_dir
 *
 * Returns: (transfer full) (nullable): the service
 */
InfEnrollmentService *
inf_enrollment_service_new (InfLinks *links, InfGossip *gossip, InfMembership *membership,
                            InfMembershipSync *sync, const char *state_dir, GError **error)
{
  g_autoptr (InfInviteStore) invites = inf_invite_store_load (state_dir, error);

  if (!invites)
    return NULL;
  InfEnrollmentService *service = g_new0 (InfEnrollmentService, 1);
  service->sync = sync;
  service->gossip = gossip;
  service->membership = inf_membership_ref (membership);
  service->invites = g_steal_pointer (&invites);
  service->state_dir = g_strdup (state_dir);
  inf_links_set_enroll (links, may_enroll, service);
  inf_rpc_add_handler (links, &enroll_method, on_enroll, service, NULL);
  g_signal_connect (gossip, "code-requested", G_CALLBACK (on_code_requested), service);
  return service;
}

void
inf_enrollment_service_free (InfEnrollmentService *service)
{
  g_signal_handlers_disconnect_by_data (service->gossip, service);
  inf_membership_unref (service->membership);
  inf_record_unref (service->invites);
  g_free (service->state_dir);
  g_free (service);
}

typedef struct
{
  InfKeypair *keypair;
  InfInvite *invite;
  InfLinks *links; /* the connection layer, created for this join only */
} Join;

static void
join_free (Join *join)
{
  inf_keypair_unref (join->keypair);
  g_clear_pointer (&join->invite, inf_record_unref);
  if (join->links)
    inf_links_stop (join->links);
  g_clear_object (&join->links);
  g_free (join);
}

/* A joining node has no member list to look up names in. */
static char *
name_issuer (const InfPeerId *peer_id, gpointer user_data)
{
  return g_strdup ("the inviting node");
}

static void
on_enrolled (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Join *join = g_task_get_task_data (task);
  GError *error = NULL;
  g_autoptr (InfEnrollmentReply) reply = NULL;
  InfMembership *membership = NULL;

  if (inf_rpc_call_finish (result, &reply, &error))
    membership
        = inf_enrollment_accept (join->keypair, join->invite, reply, g_get_real_time (), &error);
  if (membership)
    {
      g_task_return_pointer (task, membership, (GDestroyNotify)inf_membership_unref);
      return;
    }
  if (g_error_matches (error, INF_ERROR, INF_ERROR_UNREACHABLE))
    {
      g_autoptr (GError) cause = g_steal_pointer (&error);
      g_set_error (&error, INF_ERROR, INF_ERROR_UNREACHABLE,
                   "%s; " INF_NETWORK_ADVICE
                   "; or get an invite from a node that is reachable" INF_NETWORK_HINT,
                   cause->message);
    }
  g_prefix_error (&error, "cannot join the grid '%s': ", join->invite->grid_name);
  g_task_return_error (task, error);
}

/**
 * inf_enrollment_join_async:
 * @keypair: the joining node's key pair
 * @token: an untrusted invite token
 * @node_name: the requested name in the grid
 *
 * Requests a membership certificate from the inviting node.
 */
void
inf_enrollment_join_async (InfKeypair *keypair, const char *token, const char *node_name,
                           GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);
  Join *join = g_new0 (Join, 1);
  GError *error = NULL;
  g_autoptr (GBytes) request = NULL;
  InfPeerId issuer;

  join->keypair = inf_keypair_ref (keypair);
  g_task_set_task_data (task, join, (GDestroyNotify)join_free);
  join->invite = inf_invite_from_text (token, &error);
  if (join->invite && inf_invite_check_expiry (join->invite, g_get_real_time (), &error))
    request = inf_enrollment_apply (keypair, join->invite, node_name, &error);
  if (!request)
    {
      g_task_return_error (task, error);
      return;
    }
  g_autofree char *text = inf_base32_encode (join->invite->secret, sizeof join->invite->secret);
  g_autoptr (GBytes) secret = g_bytes_new (text, strlen (text));
  inf_peer_id_of_key (&join->invite->issuer, &issuer);
  g_autoptr (InfEndpoint) endpoint
      = inf_endpoint_new (&issuer, (const char *const *)join->invite->addresses);
  join->links = inf_links_new (keypair);
  inf_links_set_name_func (join->links, name_issuer, NULL);
  inf_rpc_enroll_async (join->links, endpoint, secret, &enroll_method,
                        &(InfEnrollmentRequest){ request }, on_enrolled, g_steal_pointer (&task));
}

/**
 * inf_enrollment_join_finish:
 * @ret_addresses: (out) (transfer full): the invite's addresses; unchanged on failure
 * @error: #INF_ERROR_INVALID for a malformed token, #INF_ERROR_EXPIRED, #INF_ERROR_REFUSED for a
 *   used one, #INF_ERROR_DENIED for a forged one, #INF_ERROR_UNREACHABLE
 *
 * Returns: (transfer full) (nullable): the membership, not saved yet
 */
InfMembership *
inf_enrollment_join_finish (GAsyncResult *result, char ***ret_addresses, GError **error)
{
  Join *join = g_task_get_task_data (G_TASK (result));
  InfMembership *membership = g_task_propagate_pointer (G_TASK (result), error);

  if (membership)
    *ret_addresses = g_strdupv (join->invite->addresses);
  return membership;
}
