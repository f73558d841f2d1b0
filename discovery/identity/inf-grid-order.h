#pragma once

#include "discovery/identity/inf-membership.h"

#include <glib.h>

/**
 * InfGridOrderVerb:
 * @INF_GRID_ORDER_INVITE: make an invite; for the founder and inviters
 * @INF_GRID_ORDER_REMOVE: remove a member; likewise, but only the founder removes an inviter
 * @INF_GRID_ORDER_APPOINT: make a member an inviter; for the founder
 * @INF_GRID_ORDER_DISMISS: make an inviter an ordinary member again; for the founder
 * @INF_GRID_ORDER_LIST: list the inviters; for every member
 * @INF_GRID_ORDER_WITHDRAW: let open invites expire; an inviter's own, and for the founder all
 *
 * These are the numbers that travel.
 */
typedef enum
{
  INF_GRID_ORDER_INVITE,
  INF_GRID_ORDER_REMOVE,
  INF_GRID_ORDER_APPOINT,
  INF_GRID_ORDER_DISMISS,
  INF_GRID_ORDER_LIST,
  INF_GRID_ORDER_WITHDRAW,
} InfGridOrderVerb;

/**
 * InfGridOrder:
 * @verb: what to do
 * @member: whom to remove, appoint or dismiss
 * @lifetime_s: of an invite; 0 for a day
 * @n_uses: how many nodes may join by it; 0 for one
 * @gives_grant: whether they get the welcome grant
 *
 * What a member asks of the founder's node, which alone can sign for the grid. A plain value.
 */
typedef struct
{
  InfGridOrderVerb verb;
  InfPeerId member;
  guint32 lifetime_s;
  guint32 n_uses;
  gboolean gives_grant;
} InfGridOrder;

GBytes *inf_grid_order_encode (const InfGridOrder *order);
gboolean inf_grid_order_decode (GBytes *bytes, InfGridOrder *ret_order, GError **error);
GBytes *inf_grid_order_carry_out (const InfGridOrder *order, const InfPeerId *sender,
                                  InfMembership *membership, InfInviteBook *book,
                                  const char *const *addresses, gint64 now_unix_us, GError **error);
GVariant *inf_grid_order_decode_reply (InfGridOrderVerb verb, GBytes *bytes, GError **error);
