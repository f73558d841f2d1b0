#include "daemon/api/bus/inf-bus-views.h"

#include "common/inf-version.h"
#include "daemon/node/inf-node-grid.h"
#include "discovery/identity/inf-recovery-key.h"
#include "discovery/membership/inf-port-check.h"
#include "libinfinity/views/inf-identity-view.h"

static void
export_properties (InfNode *node, gpointer user_data)
{
  InfDBusNode1 *skeleton = user_data;
  InfMembership *membership = inf_node_get_account (node)->membership;
  InfGrid *grid = membership ? inf_membership_get_grid (membership) : NULL;
  g_autofree char *grid_id = grid ? inf_grid_id_to_text (&grid->id) : g_strdup ("");

  inf_dbus_node1_set_name (skeleton, inf_node_get_name (node));
  inf_dbus_node1_set_grid_name (skeleton, grid ? grid->name : "");
  inf_dbus_node1_set_grid_id (skeleton, grid_id);
  inf_dbus_node1_set_is_founder (skeleton, membership && inf_membership_is_founder (membership));
  inf_dbus_node1_set_has_recovery_key (skeleton, grid && inf_grid_has_recovery_key (grid));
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
export_standby (InfNode *node, gpointer user_data)
{
  inf_dbus_node1_set_standby (user_data, inf_view_describe_standby (node));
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

static void
on_grid_created (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  GError *error = NULL;

  if (g_task_propagate_boolean (G_TASK (result), &error))
    inf_op_return (op, g_variant_new_take_string (inf_recovery_key_to_text (op->data)), NULL);
  else
    inf_op_return (op, NULL, error);
}

static void
handle_create_grid (InfOp *op, const char *name, const char *node_name, GVariant *options,
                    GError **error)
{
  InfGridOptions read = { INF_NODE_DEFAULT_GRANT_UCREDITS };

  if (!inf_record_update (&inf_grid_options_type, &read, options, error))
    return;
  const InfGridCredits credits
      = { read.grant_ucredits, read.has_allowance ? read.allowance_ucredits : read.grant_ucredits };
  op->data = inf_op_own (op, inf_keypair_generate (), (GDestroyNotify)inf_keypair_unref);
  inf_node_create_grid_async (op->node, inf_keypair_get_public_key (op->data), name, node_name,
                              &credits, read.is_forced, on_grid_created, op);
}

static void
handle_join_grid (InfOp *op, const char *token, const char *node_name, gboolean is_forced,
                  GError **error)
{
  inf_node_join_async (op->node, token, node_name, is_forced, inf_op_on_done, op);
}

static void
handle_leave_grid (InfOp *op, gboolean is_forced, GError **error)
{
  inf_node_leave_grid_async (op->node, is_forced, inf_op_on_done, op);
}

static void
handle_disconnect (InfOp *op, const char *mode, GError **error)
{
  inf_node_disconnect_async (op->node, mode, inf_op_on_done, op);
}

static void
on_port_checked (GObject *source, GAsyncResult *result, gpointer op)
{
  gboolean is_reached = FALSE;
  g_autofree char *member = inf_port_check_finish (result, &is_reached);

  inf_op_return (op, g_variant_new ("(sb)", member ? member : "", is_reached), NULL);
}

static void
handle_check_port (InfOp *op, GError **error)
{
  if (!inf_view_require_grid (op->node, error))
    return;
  InfSession *session = inf_connector_get_session (inf_node_get_connector (op->node));
  const char *relay = inf_relay_keeper_get_relay_name (session->network->relay_keeper);

  /* An owner who configured an address wants to know whether it works. */
  if (relay && !*inf_node_get_settings (op->node)->address)
    inf_op_return (op, g_variant_new ("(sb)", relay, TRUE), NULL);
  else
    inf_port_check_async (session->links, session->gossip, on_port_checked, op);
}

static gboolean
handle_add_peer_address (InfNode *node, const char *address, GError **error)
{
  return inf_view_require_grid (node, error)
         && inf_gossip_add_address (inf_node_get_gossip (node), address, error);
}

static GVariant *
handle_get_peer_at_address (InfNode *node, const char *address, GError **error)
{
  if (!inf_view_require_grid (node, error))
    return NULL;
  g_autoptr (InfPeerInfo) peer = inf_gossip_lookup_address (inf_node_get_gossip (node), address);
  return g_variant_new_string (peer ? peer->name : "");
}

static void
on_shut_down (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_main_loop_quit (user_data);
}

static void
handle_quit (InfOp *op, GError **error)
{
  inf_node_shut_down_async (op->node, on_shut_down, op->context);
  inf_op_return (op, NULL, NULL);
}

static const InfBusMethod methods[] = {
  { "CreateGrid", G_CALLBACK (handle_create_grid), INF_BUS_OP },
  { "Invite", G_CALLBACK (inf_ops_invite), INF_BUS_OP },
  { "ResolveInvite", G_CALLBACK (inf_ops_resolve_invite), INF_BUS_OP },
  { "WithdrawInvites", G_CALLBACK (inf_ops_withdraw_invites) },
  { "JoinGrid", G_CALLBACK (handle_join_grid), INF_BUS_OP },
  { "LeaveGrid", G_CALLBACK (handle_leave_grid), INF_BUS_OP },
  { "RemoveMember", G_CALLBACK (inf_ops_remove_member) },
  { "AppointAdministrator", G_CALLBACK (inf_ops_appoint) },
  { "DismissAdministrator", G_CALLBACK (inf_ops_dismiss), INF_BUS_OP },
  { "GrantCredits", G_CALLBACK (inf_ops_grant_credits) },
  { "ListMembers", G_CALLBACK (inf_ops_list_members) },
  { "EnsureGrid", G_CALLBACK (inf_node_ensure_grid) },
  { "Connect", G_CALLBACK (inf_node_connect) },
  { "Disconnect", G_CALLBACK (handle_disconnect), INF_BUS_OP },
  { "CheckPort", G_CALLBACK (handle_check_port), INF_BUS_OP },
  { "CheckDisk", G_CALLBACK (inf_ops_check_disk), INF_BUS_OP },
  { "ListPeers", G_CALLBACK (inf_view_list_peers) },
  { "GetPeer", G_CALLBACK (inf_ops_get_peer) },
  { "AddPeerAddress", G_CALLBACK (handle_add_peer_address) },
  { "GetPeerAtAddress", G_CALLBACK (handle_get_peer_at_address) },
  { "Quit", G_CALLBACK (handle_quit), INF_BUS_OP },
  { NULL },
};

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

  inf_dbus_node1_set_version (skeleton, inf_version_get ());
  inf_dbus_node1_set_state_directory (skeleton, inf_node_get_storage (node)->state_dir);
  inf_bus_add_methods (skeleton, methods, node, loop);
  g_signal_connect_object (node, "grid-changed", G_CALLBACK (export_properties), skeleton, 0);
  g_signal_connect_object (node, "membership-changed", G_CALLBACK (export_properties), skeleton, 0);
  g_signal_connect_object (node, "capacity-changed", G_CALLBACK (export_properties), skeleton, 0);
  g_signal_connect_object (node, "peer-changed", G_CALLBACK (on_peer), skeleton, 0);
  g_signal_connect_object (node, "peer-gone", G_CALLBACK (on_peer), skeleton, 0);
  inf_bus_peers_watch (node, G_DBUS_INTERFACE_SKELETON (skeleton));
  g_signal_connect_object (node, "state-changed", G_CALLBACK (update_state), skeleton, 0);
  g_signal_connect_object (node, "grid-changed", G_CALLBACK (export_standby), skeleton, 0);
  g_signal_connect_object (node, "standby-changed", G_CALLBACK (export_standby), skeleton, 0);
  g_signal_connect_object (identity, "changed", G_CALLBACK (on_identity_changed), skeleton, 0);
  export_properties (node, skeleton);
  update_state (node, skeleton);
  export_standby (node, skeleton);
  on_identity_changed (identity, skeleton);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
