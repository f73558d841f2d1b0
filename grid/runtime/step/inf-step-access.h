#pragma once

#include "grid/runtime/step/inf-step-server.h"

void inf_step_access_start (char **command, void (*set_script_environment) (void),
                            InfStepStartFunc serve_step);
