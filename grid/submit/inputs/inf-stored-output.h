#pragma once

#include "discovery/files/inf-store-pins.h"
#include "results/inf-results.h"

/* Smaller outputs are copied. If only their owner could read them, they would count as secrets. */
#define INF_STORED_OUTPUT_MIN_BYTES (64 * 1024)

GHashTable *inf_stored_output_list (InfResults *results);
gboolean inf_stored_output_link (GHashTable *outputs, const InfObject *object, InfStore *store,
                                 InfStorePins *pins, InfCopy *copy);
