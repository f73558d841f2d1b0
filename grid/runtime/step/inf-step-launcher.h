#pragma once

#include <stdbool.h>

/* One call of an MPI launcher. @dir holds its host file and Open MPI's session files. */
typedef struct
{
  unsigned number;  /* unique within the job */
  unsigned step_id; /* SLURM_STEP_ID, which counts within the job script or the workflow's step */
  char dir[64];
} InfStepLaunch;

bool inf_step_launch_begin (InfStepLaunch *launch);
int inf_step_launcher_run (const InfStepLaunch *launch, const char *launcher, char **argv);
