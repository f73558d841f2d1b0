#pragma once

/* The SBATCH_* variables, which override a script's directives, and yield to the arguments of
 * sbatch. The static infinity-step uses this file too, so it must not use GLib. */

#include "common/inf-slurm-options.h"

bool inf_slurm_variable_is_read (const char *name);
char **inf_slurm_variables_read (InfSlurmReader *reader, char **environment);
