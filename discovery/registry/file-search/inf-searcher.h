#pragma once

#include "discovery/gossip/inf-gossip.h"
#include "discovery/registry/inf-election.h"
#include "discovery/registry/inf-registrar.h"

/**
 * InfSearchMatch:
 * @peer: the current description of the node that shares the file @resource
 * @rtt_us: the round-trip time to that node in microseconds, 0 for this node, or -1 if it is
 *   unknown
 * @is_estimate: whether @rtt_us is estimated from network coordinates instead of measured
 *
 * One search result. It is only the peer's claim until the file is downloaded and its hash is
 * verified.
 */
typedef struct
{
  InfResource *resource;
  InfPeerInfo *peer;
  gint64 rtt_us;
  gboolean is_estimate;
} InfSearchMatch;

/**
 * InfSearcher:
 *
 * Runs this node's searches and responds to queries from other nodes. It connects #InfSearch and
 * #InfRegistrar to gossip, which carries the datagrams.
 */
typedef struct _InfSearcher InfSearcher;

InfSearcher *inf_searcher_new (InfGossip *gossip, InfElection *election, InfRegistrar *registrar,
                               InfResourceTable *table);
void inf_searcher_stop (InfSearcher *searcher);
void inf_searcher_free (InfSearcher *searcher);

void inf_searcher_begin (InfSearcher *searcher, const char *const *terms, GTask *task);
