#pragma once

#include "grid/submit/collect/inf-checkpoints.h"

void inf_job_collector_start (InfJobHosts *hosts, InfJobCheckpoints *checkpoints,
                              const InfJobHost *host);
