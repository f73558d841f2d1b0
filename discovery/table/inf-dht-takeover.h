#pragma once

#include "discovery/table/inf-dht-core.h"

/**
 * InfDhtTakeovers:
 *
 * How a node gets the shards that it newly owns: some at a time, each from a majority of those that
 * had it before, or from one that has done so already.
 */
typedef struct _InfDhtTakeovers InfDhtTakeovers;

InfDhtTakeovers *inf_dht_takeovers_new (InfDhtReplica *replica, const InfPeerId *self,
                                        const InfDhtPort *port, gpointer user_data);
void inf_dht_takeovers_free (InfDhtTakeovers *takeovers);

void inf_dht_takeovers_begin (InfDhtTakeovers *takeovers, gint64 now_us);
void inf_dht_takeovers_wake (InfDhtTakeovers *takeovers, gint64 now_us);
void inf_dht_takeovers_take_reply (InfDhtTakeovers *takeovers, InfDhtTicket ticket,
                                   const InfDhtReply *reply, gint64 now_us);
