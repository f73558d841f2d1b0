#include "daemon/session/inf-enrollment-service.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-enrollment.h"
#include "discovery/identity/inf-grid-order.h"

#include <string.h>

/* Invites and what becomes of them: the founder's side serves `grid.enroll` to sessions that came
 * with an invite's secret, and `grid.order` to members; the joiner's side is one call. */

#define JOIN_TIMEOUT_MS 15000

struct _InfEnrollmentService
{
  InfLinks *links;
  InfGossip *gossip;
  InfMembership *membership;
  InfInviteBook *book;
  char *state_dir;
};

/* Whoever holds the secret of an invite that was used up may hear just that. */
static gboolean
may_enroll (GBytes *secret, gpointer user_data)
{
  InfEnrollmentService *service = user_data;
  gsize size;
  const char *data = g_bytes_get_data (secret, &size);
  g_autofree char *text = g_strndup (size ? data : "", size);
  g_autoptr (GError) error = NULL;

  return inf_invite_book_check_text (service->book, text, g_get_real_time (), &error)
         || g_error_matches (error, INF_ERROR, INF_ERROR_REFUSED)
         || g_error_matches (error, INF_ERROR, INF_ERROR_EXPIRED);
}

static gboolean
save (InfEnrollmentService *service, GError **error)
{
  return inf_membership_save (service->membership, service->state_dir, error)
         && inf_invite_book_save (service->book, service->state_dir, error);
}

static void
on_enroll (InfLinkCall *call, gpointer user_data)
{
  InfEnrollmentService *service = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) reply
      = inf_enrollment_answer (service->membership, service->book, inf_link_call_get_request (call),
                              g_get_real_time (), &error);

  if (reply && save (service, &error))
    inf_link_call_return (call, reply);
  else
    inf_link_call_return_error (call, error);
}

/* Where this node may be found: its own addresses, among as many as an invite has room for the one
 * at which others see it. */
static char **
list_addresses_for_invite (InfGossip *gossip)
{
  g_auto (GStrv) own = inf_gossip_dup_own_addresses (gossip);
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (gossip, inf_gossip_get_self_id (gossip));
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  gboolean is_seen = info && *info->observed_address;

  for (guint i = 0; own[i] && i < INF_INVITE_MAX_ADDRESSES - (is_seen ? 1 : 0); i++)
    g_strv_builder_add (builder, own[i]);
  if (is_seen)
    g_strv_builder_add (builder, info->observed_address);
  return g_strv_builder_end (builder);
}

static void
on_order (InfLinkCall *call, gpointer user_data)
{
  InfEnrollmentService *service = user_data;
  g_auto (GStrv) addresses = list_addresses_for_invite (service->gossip);
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) reply = NULL;
  InfGridOrder order = { 0 };

  if (inf_grid_order_decode (inf_link_call_get_request (call), &order, &error))
    reply = inf_grid_order_carry_out (&order, inf_link_call_get_peer_id (call), service->membership,
                                      service->book, (const char *const *)addresses,
                                      g_get_real_time (), &error);
  if (!reply || (order.verb != INF_GRID_ORDER_LIST && !save (service, &error)))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  if (order.verb == INF_GRID_ORDER_REMOVE)
    {
      inf_gossip_publish_revocations (service->gossip);
      inf_links_disconnect (service->links, &order.member);
    }
  inf_link_call_return (call, reply);
}

/**
 * inf_enrollment_service_new:
 * @links: (transfer none): serves the enrollment; stopped before the service is freed
 * @gossip: (transfer none): outlives the service
 * @membership: (transfer none): the founder's
 * @state_dir: where invites are kept
 * @error: when the invites can't be read
 *
 * Returns: (transfer full) (nullable): the service
 */
InfEnrollmentService *
inf_enrollment_service_new (InfLinks *links, InfGossip *gossip, InfMembership *membership,
                           const char *state_dir, GError **error)
{
  g_autoptr (InfInviteBook) book = inf_invite_book_load (state_dir, error);

  if (!book)
    return NULL;
  InfEnrollmentService *service = g_new0 (InfEnrollmentService, 1);
  service->links = links;
  service->gossip = gossip;
  service->membership = inf_membership_ref (membership);
  service->book = g_steal_pointer (&book);
  service->state_dir = g_strdup (state_dir);
  inf_links_set_enroll (links, may_enroll, service, NULL);
  inf_links_add_method (links, INF_METHOD_ENROLL, INF_LINK_METHOD_ENROLLMENT, on_enroll, service,
                        NULL);
  inf_links_add_method (links, INF_METHOD_GRID_ORDER, INF_LINK_METHOD_MEMBERS, on_order, service,
                        NULL);
  return service;
}

void
inf_enrollment_service_free (InfEnrollmentService *service)
{
  if (!service)
    return;
  inf_membership_unref (service->membership);
  inf_invite_book_free (service->book);
  g_free (service->state_dir);
  g_free (service);
}

typedef struct
{
  InfKeypair *keypair;
  InfInvite *invite;
  InfLinks *links; /* of the joiner, for this one call */
} Join;

static void
join_free (Join *join)
{
  inf_keypair_unref (join->keypair);
  g_clear_pointer (&join->invite, inf_invite_free);
  if (join->links)
    inf_links_stop (join->links);
  g_clear_object (&join->links);
  g_free (join);
}

static void
on_enrolled (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Join *join = g_task_get_task_data (task);
  GError *error = NULL;
  g_autoptr (GBytes) reply = inf_links_enroll_finish (INF_LINKS (source), result, &error);
  InfMembership *membership = NULL;

  if (reply)
    membership
        = inf_enrollment_accept (join->keypair, join->invite, reply, g_get_real_time (), &error);
  if (membership)
    {
      g_task_return_pointer (task, membership, (GDestroyNotify)inf_membership_unref);
      return;
    }
  g_prefix_error (
      &error, "the grid “%s” did not let this node in: ", inf_invite_get_grid_name (join->invite));
  g_task_return_error (task, error);
}

/**
 * inf_enrollment_join_async:
 * @keypair: the joiner's
 * @token: what somebody was given to pass on, from anyone
 * @node_name: what the joiner wants to be called
 * @callback: when the certificate is here, or not
 * @user_data: for @callback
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
    request = inf_enrollment_request_new (keypair, join->invite, node_name, &error);
  if (!request)
    {
      g_task_return_error (task, error);
      return;
    }
  g_autofree char *text = inf_invite_get_secret_text (join->invite);
  g_autoptr (GBytes) secret = g_bytes_new (text, strlen (text));
  inf_peer_id_of_key (inf_invite_get_issuer (join->invite), &issuer);
  g_autoptr (InfEndpoint) endpoint
      = inf_endpoint_new (&issuer, inf_invite_get_addresses (join->invite));
  join->links = inf_links_new (keypair);
  inf_links_enroll_async (join->links, endpoint, secret, INF_METHOD_ENROLL, request, JOIN_TIMEOUT_MS,
                         NULL, on_enrolled, g_steal_pointer (&task));
}

/**
 * inf_enrollment_join_finish:
 * @ret_addresses: (out) (transfer full): where the grid was found; left alone on failure
 * @error: #INF_ERROR_INVALID for no token, #INF_ERROR_EXPIRED, #INF_ERROR_REFUSED for a spent one,
 *   #INF_ERROR_DENIED for a forged one, #INF_ERROR_UNREACHABLE
 *
 * Returns: (transfer full) (nullable): the membership, not saved yet
 */
InfMembership *
inf_enrollment_join_finish (GAsyncResult *result, char ***ret_addresses, GError **error)
{
  Join *join = g_task_get_task_data (G_TASK (result));
  InfMembership *membership = g_task_propagate_pointer (G_TASK (result), error);

  if (membership)
    *ret_addresses = g_strdupv ((char **)inf_invite_get_addresses (join->invite));
  return membership;
}
