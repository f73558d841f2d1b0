#pragma once

#include "discovery/registry/inf-registrar.h"
#include "discovery/registry/inf-registry.h"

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
