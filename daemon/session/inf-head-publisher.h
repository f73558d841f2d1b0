#pragma once

#include "discovery/dht/inf-dht.h"
#include "grid/ledger/inf-ledger.h"

#define INF_HEAD_KEY_PREFIX "account/"

/**
 * InfHeadPublisher:
 *
 * Publishes the last entry of this node's credit ledger in the DHT whenever a lease has been paid.
 */
typedef struct _InfHeadPublisher InfHeadPublisher;

InfHeadPublisher *inf_head_publisher_new (InfDht *dht, InfLedger *ledger, const InfPeerId *account);
void inf_head_publisher_stop (InfHeadPublisher *publisher);

void inf_head_publisher_update (InfHeadPublisher *publisher);

gboolean inf_head_publisher_rank (const char *key, const InfPeerId *writer, GBytes *value,
                                  gint64 *ret_rank, GError **error);
