#pragma once

#include <stdbool.h>

/**
 * InfStepRanks:
 * @n_expected: the size of the launch, as the ranks were told
 * @lowest_status: the lowest exit status of a failed rank, or 0. It is usually the first failure,
 *   because the ranks that the launcher then kills have high ones
 * @highest_status: the highest one, plus %INF_STEP_SIGNALED if a signal has killed that rank
 * @uses_mpi: only for %INF_STEP_RANKS_INSPECT
 *
 * What the ranks of one launch have recorded on all hosts.
 */
typedef struct
{
  unsigned n_started;
  unsigned n_exited;
  unsigned n_expected;
  unsigned lowest_status;
  unsigned highest_status;
  unsigned uses_mpi;
} InfStepRanks;

typedef enum
{
  INF_STEP_RANKS_COUNT,
  INF_STEP_RANKS_AWAIT,   /* first waits until no rank is running */
  INF_STEP_RANKS_INSPECT, /* also checks whether a running rank uses MPI */
} InfStepRanksQuery;

int inf_step_ranks_get_highest_status (const InfStepRanks *ranks);
bool inf_step_ranks_has_killed_rank (const InfStepRanks *ranks);

bool inf_step_ranks_read (unsigned launch, InfStepRanksQuery query, InfStepRanks *ranks);
int inf_step_ranks_print (unsigned launch, InfStepRanksQuery query);
