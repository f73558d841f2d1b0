#pragma once

#include "grid/runtime/slurm/inf-srun-options.h"
#include "grid/runtime/step/inf-step-hosts.h"

int inf_srun_main (int argc, char **argv);
bool inf_step_is_always_exported (const char *entry);
void inf_step_apply_export (char *list);
bool inf_srun_place_script (const InfSrunOptions *options, const unsigned *n_free,
                            unsigned *counts);
unsigned inf_srun_count_cpus (const InfSrunOptions *options, const InfStepHost *host,
                              unsigned n_ranks);
