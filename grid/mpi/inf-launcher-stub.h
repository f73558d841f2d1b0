#pragma once

#include "grid/sandbox/inf-sandbox-config.h"

void inf_launcher_stub_install (InfSandboxConfig *config, const char *open_mpi_version);
