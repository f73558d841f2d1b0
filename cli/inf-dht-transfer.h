#pragma once

#include "libinfinity/client/inf-client.h"

#include <stdio.h>

/* Reads and writes many keys of the DHT. These functions show their progress on standard error. */

GPtrArray *inf_dht_transfer_list_keys (InfDBusDht1 *dht, const char *prefix,
                                       gboolean *ret_is_incomplete, GError **error);
gboolean inf_dht_transfer_export (InfDBusDht1 *dht, const char *prefix, GError **error);
gboolean inf_dht_transfer_import (InfDBusDht1 *dht, FILE *input, GError **error);
