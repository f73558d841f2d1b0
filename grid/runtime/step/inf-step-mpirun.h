#pragma once

#include "grid/runtime/step/inf-step-launcher.h"

int inf_step_mpirun (char **args);
int inf_step_mpirun_launch (const InfStepLaunch *launch, const char *launcher, char **args);
int inf_step_mpirun_job (const char *launcher, char **args);
