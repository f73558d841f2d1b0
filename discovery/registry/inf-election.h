#pragma once

#include "discovery/gossip/message/inf-peer-info.h"
#include "libinfinity/views/host/inf-settings.h"

/**
 * InfElection:
 *
 * Elects the supernodes, which are the nodes that index the files shared in the grid. It also
 * chooses the supernode that this node registers its files with. The election uses only data that
 * gossip spreads to every node, so all nodes reach the same result. It does no I/O.
 */
typedef struct _InfElection InfElection;

InfElection *inf_election_new (const InfPeerId *self);
void inf_election_free (InfElection *election);

gboolean inf_election_update_member (InfElection *election, InfPeerInfo *member);
gboolean inf_election_remove_member (InfElection *election, const InfPeerId *id);

void inf_election_set_can_relay (InfElection *election, gboolean can_relay);
InfSupernode inf_election_decide (InfElection *election, InfSupernodeMode mode, gint64 now_us);
gint64 inf_election_get_deadline_us (const InfElection *election);

const InfPeerId *inf_election_choose (InfElection *election, gint64 now_us);
void inf_election_penalize (InfElection *election, const InfPeerId *id, gint64 now_us);

InfPeerInfo *inf_election_lookup (const InfElection *election, const InfPeerId *id);
GPtrArray *inf_election_list (const InfElection *election, gboolean are_supernodes);
gint64 inf_election_get_rtt_us (const InfElection *election, const InfPeerInfo *member,
                                gboolean *ret_is_estimate);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfElection, inf_election_free)
