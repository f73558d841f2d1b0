#pragma once

#include "discovery/files/inf-store.h"
#include "discovery/table/inf-dht.h"
#include "grid/submit/inf-job-runner.h"
#include "results/inf-results.h"

#include <glib.h>

G_BEGIN_DECLS

typedef struct _InfOutcomes InfOutcomes;

InfOutcomes *inf_outcomes_new (InfResults *results, InfStore *store, InfJobStore *job_store);
void inf_outcomes_free (InfOutcomes *outcomes);

InfJobKeeper inf_outcomes_get_keeper (InfOutcomes *outcomes);
void inf_outcomes_set_table (InfOutcomes *outcomes, InfDht *table);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfOutcomes, inf_outcomes_free)

G_END_DECLS
