#pragma once

#include "common/inf-slurm-options.h"
#include "grid/runtime/step/inf-step-hosts.h"

bool inf_srun_output_collect (const InfSlurmOptions *options, const InfStepHosts *hosts,
                              const unsigned *counts);
