#pragma once

#include "discovery/table/inf-dht.h"
#include "grid/ledger/inf-ledger.h"

#define INF_HEAD_KEY_PREFIX "account/"

/**
 * InfHeadPublisher:
 *
 * Publishes the last entry of this node's credit ledger in the DHT whenever a lease has been paid.
 * It also makes the DHT validate other nodes' entries with the rules in
 * grid/ledger/inf-account-head.c.
 */
typedef struct _InfHeadPublisher InfHeadPublisher;

InfHeadPublisher *inf_head_publisher_new (InfDht *table, InfLedger *ledger,
                                          const InfPeerId *account);
void inf_head_publisher_stop (InfHeadPublisher *publisher);

void inf_head_publisher_update (InfHeadPublisher *publisher);
