#pragma once

#include "common/inf-slurm-gpus.h"
#include "libinfinity/spec/inf-job-spec.h"

gboolean inf_job_gpus_apply (InfJobSpec *spec, const InfSlurmGpus *gpus, GError **error);
gboolean inf_job_gpus_parse (InfJobSpec *spec, const char *text, GError **error);
gboolean inf_job_gpus_is_partition (const char *name);
