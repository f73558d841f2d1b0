#pragma once

#include "discovery/table/inf-dht.h"
#include "grid/ledger/inf-ledger.h"

#define INF_HEAD_KEY_PREFIX "account/"

/**
 * InfHeadPublisher:
 *
 * Puts the last entry of this node's account into the table after every settlement, and has the
 * table keep those of others by the rules of grid/ledger/inf-account-head.c.
 */
typedef struct _InfHeadPublisher InfHeadPublisher;

InfHeadPublisher *inf_head_publisher_new (InfDht *table, InfLedger *ledger,
                                          const InfPeerId *account);
void inf_head_publisher_stop (InfHeadPublisher *publisher);

void inf_head_publisher_look (InfHeadPublisher *publisher);
