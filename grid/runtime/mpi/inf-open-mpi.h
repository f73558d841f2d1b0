#pragma once

#include "grid/runtime/sandbox/inf-sandbox-probe.h"

/**
 * InfOpenMpi:
 * @major: the first number of the series' versions
 * @daemon: the program that mpiexec starts on each host
 * @parameters: (array zero-terminated=1): the NAME=VALUE entries that only this series needs
 * @job_parameters: (array zero-terminated=1): further entries for jobs, but not for chat
 *
 * A supported series of Open MPI.
 */
typedef struct
{
  guint major;
  const char *daemon;
  const char *const *parameters;
  const char *const *job_parameters;
} InfOpenMpi;

extern const InfOpenMpi inf_open_mpi_4;
extern const InfOpenMpi inf_open_mpi_5;

const InfOpenMpi *inf_open_mpi_find (const char *version);
char **inf_open_mpi_build_env (const InfOpenMpi *mpi);
void inf_open_mpi_probe (InfSandboxSupport *report);
