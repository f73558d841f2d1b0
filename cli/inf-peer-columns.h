#pragma once

#include "cli/inf-table.h"

#include <glib.h>

/* The columns of `infinity peers` and `infinity peers show`. A row is a peer dictionary from
 * Node1. */
extern const InfColumn inf_peer_list_columns[];
extern const InfColumn inf_peer_record_columns[];

void inf_peer_columns_set_peers (GVariant *peers);
void inf_peer_columns_clear (void);
