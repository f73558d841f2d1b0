#pragma once

#include "discovery/dht/inf-dht-context.h"

/**
 * InfDhtVote:
 * @response: (nullable): untrusted; %NULL if the peer did not respond
 */
typedef struct
{
  InfDhtPeer *peer;
  InfDhtResponse *response;
  gboolean is_extra;
} InfDhtVote;

typedef struct _InfDhtQuorum InfDhtQuorum;

/**
 * InfDhtQuorum:
 * @includes_self: whether to ask this node even if it is not among the first replicas
 * @check: judges each response; returning %FALSE makes the round ask more replicas
 * @votes: (element-type InfDhtVote): the results of the last round
 *
 * Sends the requests of one operation to the replicas of its key, in rounds.
 *
 * A round asks the first two replicas. If both are current and respond, it is complete. Otherwise
 * it asks all five, and replaces those that fail with the next nodes in order. Reads and writes
 * thus always overlap on the first reachable replica.
 *
 * Initialize the members up to @data.
 */
struct _InfDhtQuorum
{
  InfDhtContext *context;
  guint shard;
  gboolean includes_self;
  gboolean (*check) (const InfDhtVote *vote, gpointer data);
  gpointer data;

  GArray *votes;
  GPtrArray *failed; /* the peers that the operation no longer asks */
  InfDhtRequest *request;
  GSourceOnceFunc on_done;
  guint n_pending;
  gboolean can_widen;
  gboolean needs_all;
  gint64 deadline_us;
};

void inf_dht_quorum_clear (InfDhtQuorum *quorum);

void inf_dht_quorum_ask (InfDhtQuorum *quorum, InfDhtRequest *request, GSourceOnceFunc on_done);
void inf_dht_quorum_ask_peers (InfDhtQuorum *quorum, InfDhtPeer **peers, guint n_peers,
                               InfDhtRequest *request, GSourceOnceFunc on_done);
InfDhtPeer *inf_dht_quorum_find_first (InfDhtQuorum *quorum);
void inf_dht_quorum_exclude (InfDhtQuorum *quorum, InfDhtPeer *peer);
const InfDhtVote *inf_dht_quorum_find_vote (const InfDhtQuorum *quorum, const InfDhtPeer *peer);

gboolean inf_dht_vote_is_accepted (const InfDhtVote *vote);
