#pragma once

#include "cli/inf-argv.h"

/* The options of mpirun, srun and sbatch that `run` and `submit` translate or explain. */
extern const InfForeignOption inf_cluster_options[];

gboolean inf_cluster_parse_time (const char *text, guint64 *ret_seconds, GError **error);
gboolean inf_cluster_parse_memory (const char *text, guint64 *ret_size_bytes, GError **error);
char *inf_cluster_parse_mca (const char *setting, GError **error);
