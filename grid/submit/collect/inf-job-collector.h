#pragma once

#include "grid/submit/collect/inf-job-checkpoints.h"

void inf_job_collector_start (InfLeaseClients *hosts, InfJobCheckpoints *checkpoints,
                              const InfJobHost *host);
