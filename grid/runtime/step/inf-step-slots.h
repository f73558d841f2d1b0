#pragma once

#include "grid/runtime/step/inf-step-hosts.h"

/* srun and mpirun count their slots separately. As in Slurm, neither waits for the other. */
typedef enum
{
  INF_STEP_SLOTS_SRUN,
  INF_STEP_SLOTS_MPIRUN,
  INF_STEP_SLOTS_QUEUE, /* srun's, but opening never waits, and closing frees the slots */
} InfStepSlotPool;

int inf_step_slots_open (InfStepSlotPool pool);
unsigned inf_step_slots_count_free (int fd, unsigned position, unsigned n_slots);
bool inf_step_slots_is_free (int fd, unsigned position, unsigned slot);
bool inf_step_slots_take_one (int fd, unsigned position, unsigned slot);
void inf_step_slots_take (int fd, unsigned position, unsigned n_slots);
void inf_step_slots_commit (int fd);
