#pragma once

#include "discovery/registry/inf-registrar.h"
#include "discovery/registry/inf-registry.h"

/**
 * InfSearcher:
 *
 * Searches on behalf of this node, and answers others: connects #InfSearch and #InfRegistrar to
 * gossip, which carries what they say.
 */
typedef struct _InfSearcher InfSearcher;

InfSearcher *inf_searcher_new (InfGossip *gossip, InfElection *supernodes, InfRegistrar *registrar,
                               InfResourceTable *table);
void inf_searcher_stop (InfSearcher *searcher);
void inf_searcher_free (InfSearcher *searcher);

void inf_searcher_begin (InfSearcher *searcher, const char *const *terms, GTask *task);
