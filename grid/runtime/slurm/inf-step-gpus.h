#pragma once

#include "common/inf-slurm-options.h"

/* A set of the job's cards has bit i set for card i. */

unsigned inf_step_gpus_count_wanted (const InfSlurmOptions *options);
unsigned inf_step_gpus_get_all (void);
unsigned inf_step_gpus_get_own (void);
bool inf_step_gpus_check (const InfSlurmOptions *options, unsigned available);
bool inf_step_gpus_choose (int slots_fd, unsigned available, unsigned count, unsigned *ret_chosen);
void inf_step_gpus_take (int slots_fd, unsigned chosen);

void inf_step_gpus_set_for_script (unsigned chosen);
void inf_step_gpus_set_for_srun (const InfSlurmOptions *options, unsigned chosen);
void inf_step_gpus_set_for_rank (unsigned rank);
