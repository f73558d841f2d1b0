#include "discovery/identity/inf-grid-order.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/identity/inf-identity-kinds.h"
#include "discovery/identity/inf-membership-private.h"

#include <sodium.h>

/* lifetime, uses, verb, grant, member */
#define ORDER_TYPE G_VARIANT_TYPE ("(uuybay)")
#define MAX_ORDER_SIZE_BYTES 1024
#define MAX_REPLY_SIZE_BYTES (1u << 20)

/**
 * inf_grid_order_encode:
 *
 * Returns: (transfer full): the order as it travels; the link proves who sent it
 */
GBytes *
inf_grid_order_encode (const InfGridOrder *order)
{
  return inf_wire_encode (INF_KIND_GRID_ORDER,
                          g_variant_new ("(uuyb@ay)", order->lifetime_s, order->n_uses,
                                         (guint8)order->verb, order->gives_grant,
                                         inf_peer_id_to_variant (&order->member)));
}

/**
 * inf_grid_order_decode:
 * @bytes: an order, from anyone
 * @ret_order: (out): what it says
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_grid_order_decode (GBytes *bytes, InfGridOrder *ret_order, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_GRID_ORDER, ORDER_TYPE, MAX_ORDER_SIZE_BYTES, error);
  g_autoptr (GVariant) member = NULL;
  InfGridOrder order;
  guint8 verb;

  if (!body)
    return FALSE;
  g_variant_get (body, "(uuyb@ay)", &order.lifetime_s, &order.n_uses, &verb, &order.gives_grant,
                 &member);
  if (verb > INF_GRID_ORDER_WITHDRAW || !inf_peer_id_from_variant (member, &order.member))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "the founder's node does not understand this request");
      return FALSE;
    }
  order.verb = verb;
  *ret_order = order;
  return TRUE;
}

/* Returns: (nullable): the name in the member's newest certificate; NULL if it is no member now */
static const char *
find_member_name (const InfMembership *membership, const InfPeerId *id)
{
  for (guint i = membership->issued->len; i-- > 0;)
    {
      const InfIssued *issued = membership->issued->pdata[i];
      if (inf_peer_id_equal (&issued->peer_id, id)
          && !(membership->revocations
               && inf_revocations_contains (membership->revocations, issued->serial)))
        return issued->name;
    }
  return NULL;
}

static gboolean
find_inviter (const InfMembership *membership, const InfPeerId *id, guint *ret_index)
{
  return g_ptr_array_find_with_equal_func (membership->inviters, id, inf_peer_id_equal, ret_index);
}

static gboolean
is_founder (const InfMembership *membership, const InfPeerId *id)
{
  return inf_peer_id_equal (id, inf_keypair_get_peer_id (membership->keypair));
}

static gboolean
check_sender (const InfGridOrder *order, const InfPeerId *sender, const InfMembership *membership,
              GError **error)
{
  const char *refusal;

  if (order->verb == INF_GRID_ORDER_LIST || is_founder (membership, sender))
    return TRUE;
  if (order->verb == INF_GRID_ORDER_APPOINT || order->verb == INF_GRID_ORDER_DISMISS)
    refusal = "only the grid's founder chooses the inviters";
  else if (!find_inviter (membership, sender, NULL))
    refusal = "only the grid's founder and its inviters can invite and remove; the founder names "
              "them with “infinity grid appoint”";
  else if (order->verb == INF_GRID_ORDER_REMOVE && find_inviter (membership, &order->member, NULL))
    refusal = "only the grid's founder can remove an inviter";
  else
    return TRUE;
  g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED, refusal);
  return FALSE;
}

static GVariant *
make_invite (const InfGridOrder *order, const InfPeerId *sender, const InfMembership *membership,
             InfInviteBook *book, const char *const *addresses, gint64 now_unix_us, GError **error)
{
  const InfInviteTerms terms = {
    .lifetime_us = order->lifetime_s ? order->lifetime_s * G_TIME_SPAN_SECOND : G_TIME_SPAN_DAY,
    .n_uses = MAX (order->n_uses, 1),
    .gives_grant = order->gives_grant,
    .inviter = *sender,
  };
  gint64 expires_unix_us = now_unix_us + terms.lifetime_us;
  guint8 secret[INF_INVITE_SECRET_SIZE_BYTES];

  randombytes_buf (secret, sizeof secret);
  if (!inf_invite_book_create (book, secret, now_unix_us, &terms, error))
    return NULL;
  g_autoptr (InfInvite) invite
      = inf_invite_new (membership->grid, inf_grid_get_founder (membership->grid), addresses,
                        secret, expires_unix_us);
  g_autofree char *token = inf_invite_to_text (invite);
  return g_variant_new ("(sx)", token, expires_unix_us);
}

static gboolean
appoint_inviter (InfMembership *membership, const InfPeerId *id, GError **error)
{
  if (is_founder (membership, id) || !find_member_name (membership, id))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "only another member of the grid can become an inviter");
      return FALSE;
    }
  if (!find_inviter (membership, id, NULL))
    g_ptr_array_add (membership->inviters, inf_peer_id_copy (id));
  return TRUE;
}

/* Its open invites end too, or it could keep some in stock and go on inviting. */
static gboolean
dismiss_inviter (InfMembership *membership, InfInviteBook *book, const InfPeerId *id,
                 gint64 now_unix_us, GError **error)
{
  guint index;

  if (!find_inviter (membership, id, &index))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                           "that member is not an inviter; “infinity grid inviters” lists them");
      return FALSE;
    }
  g_ptr_array_remove_index (membership->inviters, index);
  inf_invite_book_withdraw (book, id, now_unix_us);
  return TRUE;
}

static GVariant *
list_inviters (const InfMembership *membership)
{
  g_auto (GVariantBuilder) list = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(ss)"));

  for (guint i = 0; i < membership->inviters->len; i++)
    {
      g_autofree char *id = inf_peer_id_to_text (membership->inviters->pdata[i]);
      const char *name = find_member_name (membership, membership->inviters->pdata[i]);
      g_variant_builder_add (&list, "(ss)", id, name ? name : "");
    }
  return g_variant_new ("(a(ss))", &list);
}

/**
 * inf_grid_order_carry_out:
 * @order: an order, from any member
 * @sender: that member; proved
 * @membership: the founder's; save it before the reply is sent
 * @book: the founder's invites; likewise
 * @addresses: (array zero-terminated=1): where the founder is reached
 * @now_unix_us: the time
 * @error: #INF_ERROR_DENIED if @sender may not order this, #INF_ERROR_INVALID,
 *   #INF_ERROR_NOT_FOUND, #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the reply
 */
GBytes *
inf_grid_order_carry_out (const InfGridOrder *order, const InfPeerId *sender,
                          InfMembership *membership, InfInviteBook *book,
                          const char *const *addresses, gint64 now_unix_us, GError **error)
{
  GVariant *reply = NULL;

  if (!check_sender (order, sender, membership, error))
    return NULL;
  switch (order->verb)
    {
    case INF_GRID_ORDER_INVITE:
      reply = make_invite (order, sender, membership, book, addresses, now_unix_us, error);
      if (!reply)
        return NULL;
      break;
    case INF_GRID_ORDER_REMOVE:
      if (!inf_membership_revoke (membership, &order->member, error))
        return NULL;
      dismiss_inviter (membership, book, &order->member, now_unix_us, NULL);
      break;
    case INF_GRID_ORDER_APPOINT:
      if (!appoint_inviter (membership, &order->member, error))
        return NULL;
      break;
    case INF_GRID_ORDER_DISMISS:
      if (!dismiss_inviter (membership, book, &order->member, now_unix_us, error))
        return NULL;
      break;
    case INF_GRID_ORDER_LIST:
      reply = list_inviters (membership);
      break;
    case INF_GRID_ORDER_WITHDRAW:
      reply = g_variant_new (
          "(u)", inf_invite_book_withdraw (book, is_founder (membership, sender) ? NULL : sender,
                                           now_unix_us));
      break;
    }
  return inf_wire_encode (INF_KIND_GRID_ORDER_REPLY, reply ? reply : g_variant_new ("()"));
}

/**
 * inf_grid_order_decode_reply:
 * @verb: what was ordered
 * @bytes: the reply, from anyone
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): `(sx)`, an invite's token and expiry; `(a(ss))`, the
 *   inviters' ids and names; `(u)`, the uses withdrawn; otherwise `()`
 */
GVariant *
inf_grid_order_decode_reply (InfGridOrderVerb verb, GBytes *bytes, GError **error)
{
  const char *type = verb == INF_GRID_ORDER_INVITE     ? "(sx)"
                     : verb == INF_GRID_ORDER_LIST     ? "(a(ss))"
                     : verb == INF_GRID_ORDER_WITHDRAW ? "(u)"
                                                       : "()";

  return inf_wire_decode (bytes, INF_KIND_GRID_ORDER_REPLY, G_VARIANT_TYPE (type),
                          MAX_REPLY_SIZE_BYTES, error);
}
