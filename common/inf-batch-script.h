#pragma once

#include "common/inf-job-spec.h"

/* Programs that start MPI ranks, and therefore can't run inside a rank; %NULL-terminated. */
extern const char *const inf_mpi_launchers[];

gboolean inf_batch_script_check_job (const InfJobSpec *spec, const char *local_dir, GError **error);
