#pragma once

#include "tests/discovery/dht/dht-sim.h"

/* These functions judge the operations on one key. They return a description of the first
 * violation, or %NULL. */

char *dht_check_linearizable (DhtSim *sim, const char *key);
char *dht_check_durable (DhtSim *sim, const char *key);
