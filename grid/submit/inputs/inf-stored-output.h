#pragma once

#include "discovery/files/inf-store-pins.h"
#include "results/inf-result-index.h"

/* Smaller outputs are copied. If only their owner could read them, they would count as secrets. */
#define INF_STORED_OUTPUT_MIN_BYTES INF_RESULT_INDEX_LARGE_BYTES

GPtrArray *inf_stored_output_list (InfResults *results);
gboolean inf_stored_output_has_size (GPtrArray *outputs, guint64 size_bytes);
gboolean inf_stored_output_link (GPtrArray *outputs, const InfObject *object, InfStore *store,
                                 InfStorePins *pins, InfCopy *copy);
