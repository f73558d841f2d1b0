#pragma once

#include "grid/submit/array/inf-array.h"

typedef struct _InfDispatcher InfDispatcher;

InfDispatcher *inf_dispatcher_new (InfJobContext *context, InfJobStore *job_store);
void inf_dispatcher_free (InfDispatcher *dispatcher);

void inf_dispatcher_add (InfDispatcher *dispatcher, InfActiveJob *active, InfArray *array);
InfPlan *inf_dispatcher_plan (InfDispatcher *dispatcher, const InfJobSpec *spec,
                              const InfJobFindings *findings);
void inf_dispatcher_peers_changed (InfDispatcher *dispatcher);
