#pragma once

#include "discovery/table/inf-dht-core.h"
#include "discovery/table/inf-dht-planner.h"

#include <glib.h>

/* What a node asks of a key's owner, and the answer */
GBytes *inf_dht_order_encode (const InfDhtOrder *order);
gboolean inf_dht_order_decode (InfDhtOrder *ret, GBytes *bytes, GError **error);
GBytes *inf_dht_outcome_encode (const InfDhtOutcome *outcome);
gboolean inf_dht_outcome_decode (InfDhtOutcome *ret, GBytes *bytes, GError **error);

/* What nodes tell each other about who keeps the table: a proof, and a report about themselves */
GBytes *inf_dht_news_encode (GBytes *proof, const InfDhtReport *report);
gboolean inf_dht_news_decode (GBytes **ret_proof, InfDhtReport *ret_report, GBytes *bytes,
                              GError **error);
