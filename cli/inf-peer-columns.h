#pragma once

#include "cli/inf-table.h"
#include "libinfinity/views/inf-peer-view.h"

/* The columns of `infinity peers` and `infinity peers NODE`. */
extern const InfColumn inf_peer_list_columns[];
extern const InfColumn inf_peer_record_columns[];

void inf_peer_columns_set_peers (const GPtrArray *peers);
char *inf_peer_columns_format_gpus (gconstpointer record);
void inf_peer_columns_clear (void);
