#pragma once

#include "discovery/membership/inf-enrollment-service.h"
#include "discovery/membership/inf-relay-keeper.h"

#define INF_TYPE_PEER_NETWORK (inf_peer_network_get_type ())
G_DECLARE_FINAL_TYPE (InfPeerNetwork, inf_peer_network, INF, PEER_NETWORK, GObject)

/**
 * InfPeerNetwork:
 * @enrollment: admits new members while this node is an administrator
 * @is_removed: whether this node appears to have been removed from the grid: no peer responds, and
 *   the last peer tried rejected this node's certificate
 * @rejected_by: that peer, while @is_removed
 *
 * A member's connection to its grid. It finds peers, links only to members, chooses relays and
 * replicates the membership. The fields are read-only, and the services are %NULL once it is
 * closed.
 *
 * Signals:
 * `peer-changed` (InfPeerId *peer), `peer-gone` (InfPeerId *peer)
 * `removed-changed`: @is_removed has changed
 */
struct _InfPeerNetwork
{
  GObject parent;

  InfMembership *membership;
  InfLinks *links;
  InfGossip *gossip;
  InfGossipCarrier *carrier;
  InfRelayKeeper *relay_keeper;
  InfMembershipSync *membership_sync;
  InfEnrollmentService *enrollment;
  gboolean is_announced; /* gossip has started */
  gboolean is_removed;
  InfPeerId rejected_by;
};

InfPeerNetwork *inf_peer_network_new (InfMembership *membership, guint16 port,
                                      const char *state_dir, GError **error);
gboolean inf_peer_network_start (InfPeerNetwork *network, GError **error);
void inf_peer_network_stop (InfPeerNetwork *network);
void inf_peer_network_close (InfPeerNetwork *network);

gboolean inf_peer_network_check_not_removed (InfPeerNetwork *network, GError **error);
void inf_peer_network_forget_rejection (InfPeerNetwork *network, const InfPeerId *peer);
