#include "common/inf-slurm-row.h"

static const struct
{
  const char *name;
  const char *code;
} states[] = {
  [INF_SLURM_PENDING] = { "PENDING", "PD" },       [INF_SLURM_RUNNING] = { "RUNNING", "R" },
  [INF_SLURM_COMPLETING] = { "COMPLETING", "CG" }, [INF_SLURM_COMPLETED] = { "COMPLETED", "CD" },
  [INF_SLURM_CANCELLED] = { "CANCELLED", "CA" },   [INF_SLURM_FAILED] = { "FAILED", "F" },
  [INF_SLURM_TIMEOUT] = { "TIMEOUT", "TO" },
};

const char *
inf_slurm_state_get_name (InfSlurmState state)
{
  return states[state].name;
}

const char *
inf_slurm_state_get_code (InfSlurmState state)
{
  return states[state].code;
}

bool
inf_slurm_state_has_ended (InfSlurmState state)
{
  return state >= INF_SLURM_COMPLETED;
}
