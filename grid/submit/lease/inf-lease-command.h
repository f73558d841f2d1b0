#pragma once

#include "grid/software/inf-software.h"
#include "grid/submit/job/inf-job.h"

/**
 * InfLeaseCommandOptions:
 * @software: (nullable): the job's environment; %NULL if it uses the hosts' software
 * @open_mpi_version: this node's version, which the hosts share if there is no @software
 * @needs_mpi: whether even a single process may load MPI
 * @has_stdin: whether rank 0 fetches its standard input from %INF_JOB_STDIN_PORT
 */
typedef struct
{
  const InfSoftware *software;
  const char *open_mpi_version;
  gboolean needs_mpi;
  gboolean has_stdin;
} InfLeaseCommandOptions;

GBytes *inf_lease_command_encode_controls (const InfRun *run);
GArray *inf_lease_command_open_setups (InfRun *run, const InfLeaseCommandOptions *options,
                                       GError **error);
