#pragma once

#include "grid/submit/inf-job-hosts.h"
#include "grid/submit/inf-job-result-store.h"

void inf_job_collector_start (InfJobHosts *hosts, const InfJobResultStore *result_store,
                              guint round, const InfJobHost *host);
