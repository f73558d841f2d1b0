#pragma once

#include "discovery/files/inf-store.h"

/* The callback of inf_store_set_changed() runs only for watched objects, because a job can add and
 * remove a hundred thousand others. */
void inf_store_watch (InfStore *store, const InfObjectId *id);
