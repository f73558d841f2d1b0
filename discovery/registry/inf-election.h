#pragma once

#include "discovery/gossip/message/inf-peer-info.h"

/**
 * InfElection:
 *
 * Who keeps the grid's registry, whether this node does, and with whom it registers. Decided from
 * gossip's records alone, so that all members come to the same. A core without I/O.
 */
typedef struct _InfElection InfElection;

/**
 * InfSupernodeWish:
 * @INF_SUPERNODE_WISH_AUTO: this node is a supernode while the grid needs it
 * @INF_SUPERNODE_WISH_YES: it always is
 * @INF_SUPERNODE_WISH_NO: it never is
 */
typedef enum
{
  INF_SUPERNODE_WISH_AUTO,
  INF_SUPERNODE_WISH_YES,
  INF_SUPERNODE_WISH_NO,
} InfSupernodeWish;

InfElection *inf_election_new (const InfPeerId *self);
void inf_election_free (InfElection *supernodes);

gboolean inf_election_note (InfElection *supernodes, InfPeerInfo *member);
gboolean inf_election_forget (InfElection *supernodes, const InfPeerId *id);

InfSupernode inf_election_decide (InfElection *supernodes, InfSupernodeWish wish, gint64 now_us);
gint64 inf_election_get_deadline_us (const InfElection *supernodes);

const InfPeerId *inf_election_choose (InfElection *supernodes, gint64 now_us);
void inf_election_shun (InfElection *supernodes, const InfPeerId *id, gint64 now_us);

InfPeerInfo *inf_election_look (const InfElection *supernodes, const InfPeerId *id);
GPtrArray *inf_election_list (const InfElection *supernodes, gboolean are_supernodes);
gint64 inf_election_measure (const InfElection *supernodes, const InfPeerInfo *member,
                             gboolean *ret_is_forecast);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfElection, inf_election_free)
