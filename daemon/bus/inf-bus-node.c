#include "daemon/bus/inf-bus-views.h"

#include "common/inf-error.h"
#include "config.h"
#include "daemon/inf-node-grid.h"
#include "daemon/session/inf-port-check.h"
#include "inf-dbus.h"

/* The user data of the method handlers. */
typedef struct
{
  InfNode *node;
  GMainLoop *loop;
} View;

/* Completes @invocation with an error if the node is not connected to a grid. */
gboolean
inf_bus_require_grid (InfNode *node, GDBusMethodInvocation *invocation)
{
  GError *error = NULL;

  if (inf_view_require_grid (node, &error))
    return TRUE;
  g_dbus_method_invocation_take_error (invocation, error);
  return FALSE;
}

static void
export_properties (InfNode *node, gpointer user_data)
{
  InfDBusNode1 *skeleton = user_data;
  InfMembership *membership = inf_node_get_account (node)->membership;
  InfGrid *grid = membership ? inf_membership_get_grid (membership) : NULL;
  g_autofree char *grid_id = grid ? inf_grid_id_to_text (inf_grid_get_id (grid)) : g_strdup ("");

  inf_dbus_node1_set_name (skeleton, inf_node_get_name (node));
  inf_dbus_node1_set_grid_name (skeleton, grid ? inf_grid_get_name (grid) : "");
  inf_dbus_node1_set_grid_id (skeleton, grid_id);
  inf_dbus_node1_set_is_founder (skeleton, membership && inf_membership_is_founder (membership));
  inf_dbus_node1_set_port (skeleton, inf_node_get_port (node));
  inf_dbus_node1_set_configured_port (skeleton, inf_node_get_settings (node)->port);
  g_autoptr (GPtrArray) capabilities = inf_view_list_capabilities (node);
  inf_dbus_node1_set_capabilities (
      skeleton, inf_record_list_to_variant (&inf_capability_view_type, capabilities));
  inf_dbus_node1_set_peers_alive (skeleton, inf_view_count_peers (node));
}

static void
update_state (InfNode *node, gpointer user_data)
{
  InfDBusNode1 *skeleton = user_data;

  inf_dbus_node1_set_state (skeleton, inf_connector_get_state (inf_node_get_connector (node)));
  inf_dbus_node1_set_state_detail (skeleton,
                                   inf_connector_describe_state (inf_node_get_connector (node)));
}

static void
on_identity_changed (InfIdentity *identity, gpointer user_data)
{
  g_autofree char *id = inf_identity_dup_peer_id_text (identity);

  inf_dbus_node1_set_peer_id (user_data, id);
}

static void
on_peer (InfNode *node, const InfPeerId *id, gpointer user_data)
{
  inf_dbus_node1_set_peers_alive (user_data, inf_view_count_peers (node));
}

static gboolean
handle_create_grid (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, const char *name,
                    const char *node_name, GVariant *options, View *view)
{
  guint64 grant = INF_NODE_DEFAULT_GRANT_UCREDITS;
  GError *error = NULL;

  g_variant_lookup (options, "grant", "t", &grant);
  if (inf_node_create_grid (view->node, name, node_name, grant, &error))
    inf_dbus_node1_complete_create_grid (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

/* Returns: (transfer floating) (nullable): the result of the D-Bus method @method */
static GVariant *
format_founder_reply (const char *method, const InfGridCommandReply *reply)
{
  if (g_str_equal (method, "Invite"))
    return g_variant_new ("(sx)", reply->token, reply->expires_unix_us);
  if (g_str_equal (method, "WithdrawInvites"))
    return g_variant_new ("(u)", reply->n_withdrawn);
  if (g_str_equal (method, "ListInviters"))
    return g_variant_new ("(@a(ss))",
                          inf_record_list_to_variant (&inf_grid_inviter_type, reply->inviters));
  return NULL;
}

static void
on_founder_reply (GObject *source, GAsyncResult *result, gpointer invocation)
{
  const char *method = g_dbus_method_invocation_get_method_name (invocation);
  GError *error = NULL;
  g_autoptr (InfGridCommandReply) reply
      = inf_node_call_founder_finish (INF_NODE (source), result, &error);

  if (reply)
    g_dbus_method_invocation_return_value (invocation, format_founder_reply (method, reply));
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

static gboolean
handle_invite (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, guint lifetime_s,
               guint uses, gboolean gives_grant, View *view)
{
  const InfGridCommand command = { INF_GRID_COMMAND_INVITE, .lifetime_s = lifetime_s,
                                   .n_uses = uses, .gives_grant = gives_grant };

  inf_node_call_founder_async (view->node, &command, on_founder_reply, invocation);
  return TRUE;
}

static gboolean
handle_withdraw_invites (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, View *view)
{
  const InfGridCommand command = { INF_GRID_COMMAND_WITHDRAW };

  inf_node_call_founder_async (view->node, &command, on_founder_reply, invocation);
  return TRUE;
}

static void
on_joined (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  GError *error = NULL;

  if (inf_node_join_finish (INF_NODE (source), result, &error))
    g_dbus_method_invocation_return_value (invocation, NULL);
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

static gboolean
handle_join_grid (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, const char *token,
                  const char *node_name, View *view)
{
  inf_node_join_async (view->node, token, node_name, on_joined, invocation);
  return TRUE;
}

static gboolean
handle_leave_grid (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, View *view)
{
  GError *error = NULL;

  if (inf_node_leave_grid (view->node, &error))
    inf_dbus_node1_complete_leave_grid (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

/* Asks the founder's node to apply @verb to @member, a name or a peer id. A full peer id needs
 * no lookup, so it also works for members that gossip has forgotten. */
static void
send_member_request (InfNode *node, InfGridCommandVerb verb, const char *member,
                     GDBusMethodInvocation *invocation)
{
  InfGridCommand command = { verb };

  if (!inf_peer_id_from_text (member, &command.member))
    {
      GError *error = NULL;
      g_autoptr (InfPeerInfo) peer = inf_node_find_peer (node, member, &error);
      if (!peer)
        {
          g_dbus_method_invocation_take_error (invocation, error);
          return;
        }
      command.member = peer->id;
    }
  inf_node_call_founder_async (node, &command, on_founder_reply, invocation);
}

static gboolean
handle_remove_member (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, const char *member,
                      View *view)
{
  send_member_request (view->node, INF_GRID_COMMAND_REMOVE, member, invocation);
  return TRUE;
}

static gboolean
handle_set_inviter (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, const char *member,
                    gboolean is_inviter, View *view)
{
  send_member_request (view->node, is_inviter ? INF_GRID_COMMAND_APPOINT : INF_GRID_COMMAND_DISMISS,
                       member, invocation);
  return TRUE;
}

static gboolean
handle_list_inviters (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, View *view)
{
  const InfGridCommand command = { INF_GRID_COMMAND_LIST };

  inf_node_call_founder_async (view->node, &command, on_founder_reply, invocation);
  return TRUE;
}

static void
on_port_checked (GObject *source, GAsyncResult *result, gpointer invocation)
{
  gboolean is_reached = FALSE;
  g_autofree char *member = inf_port_check_finish (result, &is_reached);

  g_dbus_method_invocation_return_value (invocation,
                                         g_variant_new ("(sb)", member ? member : "", is_reached));
}

static gboolean
handle_check_port (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, View *view)
{
  InfJobContext *context = inf_node_get_context (view->node);

  if (inf_bus_require_grid (view->node, invocation))
    inf_port_check_async (context->links, context->gossip, on_port_checked, invocation);
  return TRUE;
}

static gboolean
handle_list_peers (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, View *view)
{
  GError *error = NULL;
  GVariant *peers = inf_view_list_peers (view->node, &error);

  if (peers)
    inf_dbus_node1_complete_list_peers (skeleton, invocation, peers);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static gboolean
handle_get_peer (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, const char *peer,
                 View *view)
{
  GError *error = NULL;
  g_autoptr (InfPeerInfo) info = inf_node_find_peer (view->node, peer, &error);

  if (info)
    inf_dbus_node1_complete_get_peer (skeleton, invocation, inf_view_describe_peer (info));
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static gboolean
handle_add_peer_address (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation,
                         const char *address, View *view)
{
  GError *error = NULL;

  if (!inf_bus_require_grid (view->node, invocation))
    return TRUE;
  if (inf_gossip_add_address (inf_node_get_gossip (view->node), address, &error))
    inf_dbus_node1_complete_add_peer_address (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static gboolean
handle_get_peer_at_address (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation,
                            const char *address, View *view)
{
  if (!inf_bus_require_grid (view->node, invocation))
    return TRUE;
  g_autoptr (InfPeerInfo) peer
      = inf_gossip_lookup_address (inf_node_get_gossip (view->node), address);
  inf_dbus_node1_complete_get_peer_at_address (skeleton, invocation, peer ? peer->name : "");
  return TRUE;
}

static gboolean
handle_connect (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, View *view)
{
  GError *error = NULL;

  if (inf_node_connect (view->node, &error))
    inf_dbus_node1_complete_connect (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static void
on_disconnected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  GError *error = NULL;

  if (inf_connector_finish (result, &error))
    g_dbus_method_invocation_return_value (invocation, NULL);
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

static gboolean
handle_disconnect (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, const char *mode,
                   View *view)
{
  inf_node_disconnect_async (view->node, mode, on_disconnected, invocation);
  return TRUE;
}

static gboolean
handle_set_away (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, gint64 until_unix_us,
                 View *view)
{
  GError *error = NULL;

  if (inf_connector_set_away (inf_node_get_connector (view->node), until_unix_us, &error))
    inf_dbus_node1_complete_set_away (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static void
on_shut_down (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_main_loop_quit (user_data);
}

static gboolean
handle_quit (InfDBusNode1 *skeleton, GDBusMethodInvocation *invocation, View *view)
{
  inf_dbus_node1_complete_quit (skeleton, invocation);
  inf_node_shut_down_async (view->node, on_shut_down, view->loop);
  return TRUE;
}

/**
 * inf_bus_node_new:
 * @loop: the main loop that the Quit method ends
 *
 * Returns: (transfer full): the org.infinitygrid.Node1 interface
 */
GDBusInterfaceSkeleton *
inf_bus_node_new (InfNode *node, GMainLoop *loop)
{
  InfDBusNode1 *skeleton = inf_dbus_node1_skeleton_new ();
  InfIdentity *identity = inf_node_get_account (node)->identity;
  View *view = g_new0 (View, 1);

  view->node = node;
  view->loop = loop;
  g_object_set_data_full (G_OBJECT (skeleton), "view", view, g_free);
  inf_dbus_node1_set_version (skeleton, INF_VERSION);
  inf_dbus_node1_set_state_directory (skeleton, inf_node_get_storage (node)->state_dir);
  g_signal_connect (skeleton, "handle-create-grid", G_CALLBACK (handle_create_grid), view);
  g_signal_connect (skeleton, "handle-invite", G_CALLBACK (handle_invite), view);
  g_signal_connect (skeleton, "handle-withdraw-invites", G_CALLBACK (handle_withdraw_invites),
                    view);
  g_signal_connect (skeleton, "handle-join-grid", G_CALLBACK (handle_join_grid), view);
  g_signal_connect (skeleton, "handle-leave-grid", G_CALLBACK (handle_leave_grid), view);
  g_signal_connect (skeleton, "handle-remove-member", G_CALLBACK (handle_remove_member), view);
  g_signal_connect (skeleton, "handle-set-inviter", G_CALLBACK (handle_set_inviter), view);
  g_signal_connect (skeleton, "handle-list-inviters", G_CALLBACK (handle_list_inviters), view);
  g_signal_connect (skeleton, "handle-check-port", G_CALLBACK (handle_check_port), view);
  g_signal_connect (skeleton, "handle-list-peers", G_CALLBACK (handle_list_peers), view);
  g_signal_connect (skeleton, "handle-get-peer", G_CALLBACK (handle_get_peer), view);
  g_signal_connect (skeleton, "handle-get-peer-at-address", G_CALLBACK (handle_get_peer_at_address),
                    view);
  g_signal_connect (skeleton, "handle-add-peer-address", G_CALLBACK (handle_add_peer_address),
                    view);
  g_signal_connect (skeleton, "handle-connect", G_CALLBACK (handle_connect), view);
  g_signal_connect (skeleton, "handle-disconnect", G_CALLBACK (handle_disconnect), view);
  g_signal_connect (skeleton, "handle-set-away", G_CALLBACK (handle_set_away), view);
  g_signal_connect (skeleton, "handle-quit", G_CALLBACK (handle_quit), view);
  g_signal_connect_object (node, "grid-changed", G_CALLBACK (export_properties), skeleton, 0);
  g_signal_connect_object (node, "capacity-changed", G_CALLBACK (export_properties), skeleton, 0);
  g_signal_connect_object (node, "peer-changed", G_CALLBACK (on_peer), skeleton, 0);
  g_signal_connect_object (node, "peer-gone", G_CALLBACK (on_peer), skeleton, 0);
  inf_bus_peers_watch (node, G_DBUS_INTERFACE_SKELETON (skeleton));
  g_signal_connect_object (node, "state-changed", G_CALLBACK (update_state), skeleton, 0);
  g_signal_connect_object (identity, "changed", G_CALLBACK (on_identity_changed), skeleton, 0);
  export_properties (node, skeleton);
  update_state (node, skeleton);
  on_identity_changed (identity, skeleton);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
