#pragma once

#include "grid/runtime/mpi/step/inf-step-hosts.h"
#include "grid/runtime/mpi/step/inf-step-srun-options.h"

bool inf_step_output_collect (const InfSrunOptions *options, const InfStepHosts *hosts,
                              const unsigned *counts);
