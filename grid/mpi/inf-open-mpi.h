#pragma once

#include "grid/sandbox/inf-sandbox-config.h"
#include "grid/sandbox/inf-sandbox-probe.h"

/**
 * InfOpenMpi:
 *
 * A series of Open MPI, with all that Infinity has to do differently for it.
 */
typedef struct _InfOpenMpi InfOpenMpi;

const InfOpenMpi *inf_open_mpi_find (const char *version);
void inf_open_mpi_configure (const InfOpenMpi *mpi, InfSandboxConfig *config, const char *log);
void inf_open_mpi_probe (InfSandboxReport *report);
