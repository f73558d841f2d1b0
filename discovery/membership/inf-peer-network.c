#include "discovery/membership/inf-peer-network.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-host-port.h"
#include "discovery/membership/inf-port-check.h"

G_DEFINE_FINAL_TYPE (InfPeerNetwork, inf_peer_network, G_TYPE_OBJECT)

static void
inf_peer_network_dispose (GObject *object)
{
  inf_peer_network_close (INF_PEER_NETWORK (object));
  G_OBJECT_CLASS (inf_peer_network_parent_class)->dispose (object);
}

static void
inf_peer_network_class_init (InfPeerNetworkClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_peer_network_dispose;
  g_signal_new ("peer-changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
  g_signal_new ("peer-gone", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
  g_signal_new ("removed-changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_peer_network_init (InfPeerNetwork *self)
{
}

static gboolean
authorize (const InfPublicKey *key, GBytes *bytes, gpointer user_data, GError **error)
{
  InfPeerNetwork *self = user_data;
  g_autoptr (InfCertificate) certificate = inf_membership_check (self->membership, bytes, error);

  if (!certificate)
    return FALSE;
  if (!inf_public_key_equal (&certificate->terms.subject, key))
    return inf_error_set (error, INF_ERROR_DENIED, "the certificate belongs to a different key");
  inf_membership_sync_add_certificate (self->membership_sync, certificate);
  return TRUE;
}

/* TCP and UDP use the same port number. If it is in use, any free port works, because peers
 * learn it from gossip. */
static gboolean
listen_somewhere (InfLinks *links, guint16 port, GError **error)
{
  g_autoptr (GError) local_error = NULL;

  if (inf_links_listen (links, port, &local_error))
    return TRUE;
  g_message ("cannot listen on port %u (%s); using another port", port, local_error->message);
  return inf_links_listen (links, 0, error);
}

static char *
find_peer_name (const InfPeerId *peer_id, gpointer user_data)
{
  InfPeerNetwork *self = user_data;
  g_autoptr (InfPeerInfo) info = self->gossip ? inf_gossip_lookup (self->gossip, peer_id) : NULL;

  return info ? g_strdup (info->name) : NULL;
}

static InfEndpoint *
locate_peer (const InfPeerId *peer_id, gpointer user_data)
{
  InfPeerNetwork *self = user_data;
  g_autoptr (InfPeerInfo) info = self->gossip ? inf_gossip_lookup (self->gossip, peer_id) : NULL;

  if (!info)
    return NULL;
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  g_autofree char *configured
      = *info->public_address ? inf_host_port_complete (info->public_address, info->port) : NULL;
  g_strv_builder_addv (builder, (const char **)info->addresses);
  if (configured)
    g_strv_builder_add (builder, configured);
  g_auto (GStrv) addresses = g_strv_builder_end (builder);
  return inf_endpoint_new (peer_id, (const char *const *)addresses);
}

static GPtrArray *
list_members (gpointer user_data)
{
  InfPeerNetwork *self = user_data;
  g_autoptr (GPtrArray) peers = self->gossip ? inf_gossip_list (self->gossip) : g_ptr_array_new ();
  GPtrArray *members = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_endpoint_unref);

  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *peer = peers->pdata[i];
      g_ptr_array_add (members, inf_endpoint_new (&peer->id, (const char *const *)peer->addresses));
    }
  return members;
}

static gboolean
start_links (InfPeerNetwork *self, guint16 port, GError **error)
{
  InfCertificate *certificate = inf_membership_get_certificate (self->membership);

  self->links = inf_links_new (inf_membership_get_keypair (self->membership));
  inf_links_set_certificate (self->links, certificate->bytes);
  inf_links_set_authorize (self->links, authorize, self);
  inf_links_set_name_func (self->links, find_peer_name, self);
  inf_links_set_locate_func (self->links, locate_peer, self);
  inf_links_set_members_func (self->links, list_members, self);
  return listen_somewhere (self->links, port, error);
}

static void
on_peer_gone (InfGossip *gossip, const InfPeerId *id, gpointer user_data)
{
  InfPeerNetwork *self = user_data;

  inf_links_disconnect (self->links, id);
  g_signal_emit_by_name (self, "peer-gone", id);
}

typedef struct
{
  GWeakRef network;
  InfPeerId peer;
} Dial;

static void
on_last_peer_dialed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Dial *dial = user_data;
  g_autoptr (InfPeerNetwork) self = g_weak_ref_get (&dial->network);
  g_autoptr (GError) error = NULL;

  g_weak_ref_clear (&dial->network);
  inf_links_connect_finish (INF_LINKS (source), result, &error);
  if (!self || !g_error_matches (error, INF_ERROR, INF_ERROR_DENIED))
    return;
  self->is_removed = TRUE;
  self->rejected_by = dial->peer;
  g_signal_emit_by_name (self, "removed-changed");
}

/* Fails with #INF_ERROR_REFUSED if the other nodes reject this node. */
gboolean
inf_peer_network_check_not_removed (InfPeerNetwork *self, GError **error)
{
  if (self->is_removed)
    return inf_error_set (
        error, INF_ERROR_REFUSED,
        "this node was removed from the grid; leave it, then join with a new invite" INF_HINT
        "run 'infinity grid leave'");
  return TRUE;
}

/* Call this after removing @peer, whose rejection of this node then means nothing. */
void
inf_peer_network_forget_rejection (InfPeerNetwork *self, const InfPeerId *peer)
{
  if (!self->is_removed || !inf_peer_id_equal (&self->rejected_by, peer))
    return;
  self->is_removed = FALSE;
  g_signal_emit_by_name (self, "removed-changed");
}

/* Checks whether this node was removed from the grid. Peers ignore gossip from a removed member,
 * which looks like a network outage. An SSH connection tells the two cases apart, because it
 * fails with DENIED for a removed member. */
static void
check_whether_removed (InfPeerNetwork *self, InfGossip *gossip, const InfPeerId *id)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (gossip, id);

  if (!info || (info->state != INF_PEER_SUSPECT && info->state != INF_PEER_DEAD)
      || inf_gossip_has_alive_peers (gossip))
    return;
  g_autoptr (InfEndpoint) endpoint = inf_endpoint_new (id, (const char *const *)info->addresses);
  /* Use a weak reference, because the network must not outlive the objects that it borrows. */
  Dial *dial = g_new (Dial, 1);
  g_weak_ref_init (&dial->network, self);
  dial->peer = *id;
  inf_links_connect_async (self->links, endpoint, NULL, on_last_peer_dialed, dial);
}

static void
on_peer_changed (InfGossip *gossip, const InfPeerId *id, gpointer user_data)
{
  InfPeerNetwork *self = user_data;

  inf_links_peer_changed (self->links, id);
  if (!inf_gossip_has_alive_peers (gossip))
    check_whether_removed (self, gossip, id);
  else if (self->is_removed)
    {
      self->is_removed = FALSE;
      g_signal_emit_by_name (self, "removed-changed");
    }
  g_signal_emit_by_name (user_data, "peer-changed", id);
}

/* Gossip declares a peer dead after a few seconds. Running jobs tolerate longer outages, so a
 * connection that a job uses stays open. */
static void
on_peer_dead (InfGossip *gossip, const InfPeerId *id, gpointer user_data)
{
  InfPeerNetwork *self = user_data;

  if (inf_links_is_held (self->links, id))
    g_signal_emit_by_name (user_data, "peer-gone", id);
  else
    on_peer_gone (gossip, id, user_data);
  check_whether_removed (user_data, gossip, id);
}

/* A peer's description names the relay of its link. */
static void
on_route_changed (InfPeerNetwork *self, const InfPeerId *id)
{
  g_autoptr (InfPeerInfo) info = self->gossip ? inf_gossip_lookup (self->gossip, id) : NULL;

  if (info && !info->is_self && info->state == INF_PEER_ALIVE)
    g_signal_emit_by_name (self, "peer-changed", id);
}

static void
create_gossip (InfPeerNetwork *self, const char *state_dir)
{
  InfGossip *gossip
      = inf_gossip_new (self->membership, inf_links_get_port (self->links), state_dir);

  self->carrier = inf_gossip_carrier_new (gossip, self->links);
  self->relay_keeper = inf_relay_keeper_new (gossip, self->links, self->carrier);
  g_signal_connect_object (gossip, "peer-joined", G_CALLBACK (on_peer_changed), self, 0);
  g_signal_connect_object (gossip, "peer-changed", G_CALLBACK (on_peer_changed), self, 0);
  g_signal_connect_object (gossip, "peer-dead", G_CALLBACK (on_peer_dead), self, 0);
  g_signal_connect_object (gossip, "peer-left", G_CALLBACK (on_peer_gone), self, 0);
  g_signal_connect_object (gossip, "network-changed", G_CALLBACK (inf_links_network_changed),
                           self->links, G_CONNECT_SWAPPED);
  inf_port_check_serve (self->links, gossip);
  g_signal_connect_object (self->links, "link-up", G_CALLBACK (on_route_changed), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (self->links, "route-changed", G_CALLBACK (on_route_changed), self,
                           G_CONNECT_SWAPPED);
  self->gossip = gossip;
}

/**
 * inf_peer_network_new:
 * @membership: (transfer none): from inf_membership_create_grid() or inf_enrollment_join_finish();
 *   borrowed until the network is closed
 * @port: the preferred TCP and UDP port, or 0 for any
 * @error: set if no port is free, or the files in @state_dir cannot be read
 *
 * Add services to its links, and then call inf_peer_network_start().
 *
 * Returns: (transfer full) (nullable): a network that has not contacted any peer yet
 */
InfPeerNetwork *
inf_peer_network_new (InfMembership *membership, guint16 port, const char *state_dir,
                      GError **error)
{
  g_autoptr (InfPeerNetwork) self = g_object_new (INF_TYPE_PEER_NETWORK, NULL);

  self->membership = membership;
  if (!start_links (self, port, error))
    return NULL;
  create_gossip (self, state_dir);
  self->membership_sync
      = inf_membership_sync_new (self->links, self->gossip, membership, state_dir, error);
  if (!self->membership_sync)
    return NULL;
  self->enrollment = inf_enrollment_service_new (self->links, self->gossip, membership,
                                                 self->membership_sync, state_dir, error);
  return self->enrollment ? g_steal_pointer (&self) : NULL;
}

/* Announces this node to its peers. Fails as inf_gossip_start() does. */
gboolean
inf_peer_network_start (InfPeerNetwork *self, GError **error)
{
  self->is_announced = inf_gossip_start (self->gossip, error);
  return self->is_announced;
}

/* Announces that this node is leaving, so that peers do not have to wait for a timeout, and ends
 * all traffic. This cannot be undone. */
void
inf_peer_network_stop (InfPeerNetwork *self)
{
  g_clear_pointer (&self->relay_keeper, inf_relay_keeper_free);
  if (!self->is_announced)
    return;
  self->is_announced = FALSE;
  inf_recovery_delivery_refresh_contacts (inf_membership_sync_get_delivery (self->membership_sync));
  inf_gossip_leave (self->gossip);
  inf_gossip_stop (self->gossip);
  inf_links_stop (self->links);
}

/* Stops the network and releases its services. */
void
inf_peer_network_close (InfPeerNetwork *self)
{
  inf_peer_network_stop (self);
  g_clear_pointer (&self->enrollment, inf_enrollment_service_free);
  g_clear_pointer (&self->membership_sync, inf_membership_sync_stop);
  g_clear_pointer (&self->carrier, inf_gossip_carrier_free);
  g_clear_object (&self->gossip);
  if (self->links)
    {
      /* Pending operations may keep the #InfLinks object alive longer than the network. */
      inf_links_set_name_func (self->links, NULL, NULL);
      inf_links_stop (self->links);
    }
  g_clear_object (&self->links);
}
