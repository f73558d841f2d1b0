#pragma once

#include "grid/mpi/inf-open-mpi.h"

#define INF_DAEMON_COMMAND_MAX_BYTES 16384

char **inf_daemon_command_read (const InfOpenMpi *mpi, const char *line, GError **error);
