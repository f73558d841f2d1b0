#include "daemon/ops/inf-ops.h"

#include "common/inf-error.h"
#include "daemon/inf-node-grid.h"
#include "discovery/identity/inf-grid-command.h"

static GVariant *
describe_reply (InfGridCommandVerb verb, const InfGridCommandReply *reply)
{
  if (verb == INF_GRID_COMMAND_INVITE)
    return g_variant_new ("(sx)", reply->token, reply->expires_unix_us);
  if (verb == INF_GRID_COMMAND_WITHDRAW)
    return g_variant_new_uint32 (reply->n_withdrawn);
  if (verb == INF_GRID_COMMAND_LIST)
    return inf_record_list_to_variant (&inf_grid_inviter_type, reply->inviters);
  return NULL;
}

static void
on_founder_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  GError *error = NULL;
  g_autoptr (InfGridCommandReply) reply = NULL;

  inf_rpc_call_finish (result, &reply, &error);
  if (g_error_matches (error, INF_ERROR, INF_ERROR_UNREACHABLE)
      || g_error_matches (error, INF_ERROR, INF_ERROR_TIMED_OUT))
    g_prefix_error (&error, "cannot reach the founder's node: ");
  inf_op_return (op, reply ? describe_reply (GPOINTER_TO_INT (op->data), reply) : NULL, error);
}

/* Sends an administrative request to the founder's node, which may be this node. */
static void
call_founder (InfOp *op, const InfGridCommand *command, GError **error)
{
  InfJobContext *context = inf_node_get_context (op->node);
  InfPeerId id;

  if (!inf_connector_require_session (inf_node_get_connector (op->node), error))
    return;
  inf_peer_id_of_key (
      &inf_membership_get_grid (inf_node_get_account (op->node)->membership)->founder, &id);
  g_autoptr (InfPeerInfo) founder = inf_gossip_lookup (context->gossip, &id);
  if (!founder)
    {
      inf_error_set (error, INF_ERROR_UNREACHABLE,
                     "cannot reach the founder's node: it is not connected");
      return;
    }
  g_autoptr (InfEndpoint) endpoint
      = inf_endpoint_new (&id, (const char *const *)founder->addresses);
  op->data = GINT_TO_POINTER (command->verb);
  inf_rpc_call_async (context->links, endpoint, &inf_grid_command_method, command, NULL,
                      on_founder_reply, op);
}

void
inf_ops_invite (InfOp *op, guint lifetime_s, guint uses, gboolean gives_grant, GError **error)
{
  call_founder (op,
                &(InfGridCommand){ INF_GRID_COMMAND_INVITE, .lifetime_s = lifetime_s,
                                   .n_uses = uses, .gives_grant = gives_grant },
                error);
}

void
inf_ops_withdraw_invites (InfOp *op, GError **error)
{
  call_founder (op, &(InfGridCommand){ INF_GRID_COMMAND_WITHDRAW }, error);
}

void
inf_ops_list_inviters (InfOp *op, GError **error)
{
  call_founder (op, &(InfGridCommand){ INF_GRID_COMMAND_LIST }, error);
}

/* Asks the founder's node to apply @verb to @member, a name or a peer id. A full peer id needs
 * no lookup, so it also works for members that gossip has forgotten. */
static void
change_member (InfOp *op, InfGridCommandVerb verb, const char *member, GError **error)
{
  InfGridCommand command = { verb };

  if (!inf_peer_id_from_text (member, &command.member))
    {
      g_autoptr (InfPeerInfo) peer = inf_node_find_peer (op->node, member, error);
      if (!peer)
        return;
      command.member = peer->id;
    }
  call_founder (op, &command, error);
}

void
inf_ops_remove_member (InfOp *op, const char *member, GError **error)
{
  change_member (op, INF_GRID_COMMAND_REMOVE, member, error);
}

void
inf_ops_set_inviter (InfOp *op, const char *member, gboolean is_inviter, GError **error)
{
  change_member (op, is_inviter ? INF_GRID_COMMAND_APPOINT : INF_GRID_COMMAND_DISMISS, member,
                 error);
}

GVariant *
inf_ops_get_peer (InfNode *node, const char *text, GError **error)
{
  g_autoptr (InfPeerInfo) info = inf_node_find_peer (node, text, error);

  return info ? inf_view_describe_peer (info) : NULL;
}
