#pragma once

#include "discovery/dht/inf-dht-peers.h"

/**
 * InfDhtBatcher:
 *
 * Sends requests to peers. Each peer has four queues: reads, writes, background copies, and
 * notifications. A queue has at most one call in flight, and the requests that arrive meanwhile
 * share the next call.
 */
typedef struct _InfDhtBatcher InfDhtBatcher;

/* @response: (nullable): untrusted; %NULL if the peer did not respond */
typedef void (*InfDhtResponseFunc) (InfDhtPeer *peer, const InfDhtResponse *response,
                                    gpointer data);

InfDhtBatcher *inf_dht_batcher_new (InfDhtPeers *peers, const InfDhtPort *port);
void inf_dht_batcher_free (InfDhtBatcher *batcher);

void inf_dht_batcher_send (InfDhtBatcher *batcher, InfDhtPeer *peer, InfDhtRequest *request,
                           InfDhtResponseFunc func, gpointer data);
void inf_dht_batcher_send_in_background (InfDhtBatcher *batcher, InfDhtPeer *peer,
                                         InfDhtRequest *request, InfDhtResponseFunc func,
                                         gpointer data);
void inf_dht_batcher_send_copy (InfDhtBatcher *batcher, InfDhtPeer *peer, InfDhtRequest *request);
void inf_dht_batcher_notify (InfDhtBatcher *batcher, InfDhtPeer *peer, const char *key);
gboolean inf_dht_batcher_has_copies (InfDhtBatcher *batcher);

InfDhtRequest *inf_dht_request_new_for_key (InfDhtRequestType type, const char *key);
InfDhtRequest *inf_dht_request_new_for_item (InfDhtRequestType type, const InfDhtItem *item);
