#pragma once

#include <stdbool.h>

/* One call of an MPI launcher. @dir holds its host file and Open MPI's session files. */
typedef struct
{
  unsigned number, step_id;
  char dir[64];
} InfStepRun;

bool inf_step_run_begin (InfStepRun *run);
int inf_step_launcher_run (const InfStepRun *run, const char *launcher, char **argv);
