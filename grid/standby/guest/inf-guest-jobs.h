#pragma once

#include "grid/standby/inf-job-copy.h"
#include "grid/submit/job/inf-job-store.h"

GPtrArray *inf_guest_jobs_import (InfJobStore *job_store, InfStore *store, const InfObject *copy,
                                  GError **error);
