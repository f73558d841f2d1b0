#pragma once

#include "grid/sandbox/inf-sandbox-config.h"

#include <sys/types.h>

pid_t inf_sandbox_command_start (InfSandboxConfig *config, GVariant *request, const int fds[3],
                                 GError **error);
pid_t inf_sandbox_command_start_folder (InfSandboxConfig *config, int fd, GError **error);
