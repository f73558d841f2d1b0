#pragma once

#include "cli/inf-argv.h"

/* The options of mpirun, srun and sbatch that `run` and `submit` translate or explain. */
extern const InfForeignOption inf_cluster_options[];

char *inf_cluster_parse_mca (const char *setting, GError **error);
