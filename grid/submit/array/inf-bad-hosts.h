#pragma once

#include "grid/submit/array/inf-batch.h"

/* Finds the hosts that fail tasks which other hosts can run. */
typedef struct _InfBadHosts InfBadHosts;

InfBadHosts *inf_bad_hosts_new (InfJob *array, GPtrArray *batches);
void inf_bad_hosts_free (InfBadHosts *self);

void inf_bad_hosts_update (InfBadHosts *self, const InfTaskTable *table, const InfTaskRow **rows);
void inf_bad_hosts_abandon_trials (InfBadHosts *self);
gboolean inf_bad_hosts_is_suspect (const InfBadHosts *self, guint number);
gboolean inf_bad_hosts_holds_back (const InfBadHosts *self, const InfBatch *batch);
