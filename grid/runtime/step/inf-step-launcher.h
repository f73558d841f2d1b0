#pragma once

#include <stdbool.h>

/* One call of an MPI launcher. @dir holds its host file and Open MPI's session files. */
typedef struct
{
  unsigned number, step_id;
  char dir[64];
} InfStepLaunch;

bool inf_step_launch_begin (InfStepLaunch *launch);
int inf_step_launcher_run (const InfStepLaunch *launch, const char *launcher, char **argv);
