#pragma once

#include "discovery/dht/inf-dht-messages.h"
#include "discovery/dht/inf-dht-port.h"
#include "discovery/gossip/inf-gossip.h"

/**
 * InfDhtGreeter:
 *
 * Exchanges the hello of a synchronization in datagrams, which gossip encrypts and authenticates.
 * Most synchronizations find no difference, and then need no link.
 */
typedef struct _InfDhtGreeter InfDhtGreeter;

/* Returns: (transfer full) (nullable): the reply, which is sent once the database is on disk */
typedef InfDhtHashes *(*InfDhtServeHelloFunc) (const InfPeerId *caller, const InfDhtHello *hello,
                                               gpointer user_data);

InfDhtGreeter *inf_dht_greeter_new (InfGossip *gossip, InfDhtServeHelloFunc serve,
                                    gpointer user_data);
void inf_dht_greeter_stop (InfDhtGreeter *greeter);

void inf_dht_greeter_send (InfDhtGreeter *greeter, const InfPeerId *peer, const InfDhtHello *hello,
                           InfDhtReplyFunc func, gpointer data);
