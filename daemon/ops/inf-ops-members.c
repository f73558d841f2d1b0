#include "daemon/ops/inf-ops.h"

#include "daemon/inf-node-grid.h"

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
  g_autoptr (InfGridCommandReply) reply = inf_node_call_founder_finish (op->node, result, &error);

  inf_op_return (op, reply ? describe_reply (GPOINTER_TO_INT (op->data), reply) : NULL, error);
}

static void
call_founder (InfOp *op, const InfGridCommand *command)
{
  op->data = GINT_TO_POINTER (command->verb);
  inf_node_call_founder_async (op->node, command, on_founder_reply, op);
}

void
inf_ops_invite (InfOp *op, guint lifetime_s, guint uses, gboolean gives_grant, GError **error)
{
  call_founder (op, &(InfGridCommand){ INF_GRID_COMMAND_INVITE, .lifetime_s = lifetime_s,
                                       .n_uses = uses, .gives_grant = gives_grant });
}

void
inf_ops_withdraw_invites (InfOp *op, GError **error)
{
  call_founder (op, &(InfGridCommand){ INF_GRID_COMMAND_WITHDRAW });
}

void
inf_ops_list_inviters (InfOp *op, GError **error)
{
  call_founder (op, &(InfGridCommand){ INF_GRID_COMMAND_LIST });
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
  call_founder (op, &command);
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
