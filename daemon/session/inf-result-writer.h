#pragma once

#include "discovery/files/inf-store.h"
#include "grid/job/inf-job-store.h"
#include "grid/submit/inf-job-result-store.h"
#include "results/inf-results.h"

#include <glib.h>

InfResultWriter *inf_result_writer_new (InfResults *results, InfStore *store,
                                        InfJobStore *job_store);
void inf_result_writer_free (InfResultWriter *writer);

InfJobResultStore inf_result_writer_get_store (InfResultWriter *writer);
GArray *inf_result_writer_list_retained (InfResultWriter *writer);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfResultWriter, inf_result_writer_free)
