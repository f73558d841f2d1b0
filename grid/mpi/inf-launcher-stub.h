#pragma once

#include "grid/sandbox/inf-sandbox-config.h"

G_BEGIN_DECLS

void inf_launcher_stub_install (InfSandboxConfig *config, const char *open_mpi_version);

G_END_DECLS
