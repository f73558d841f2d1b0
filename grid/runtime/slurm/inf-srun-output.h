#pragma once

#include "grid/runtime/slurm/inf-srun-options.h"
#include "grid/runtime/step/inf-step-hosts.h"

bool inf_srun_output_collect (const InfSrunOptions *options, const InfStepHosts *hosts,
                              const unsigned *counts);
