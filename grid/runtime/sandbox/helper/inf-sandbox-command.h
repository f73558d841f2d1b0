#pragma once

#include "grid/runtime/sandbox/helper/inf-sandbox-root.h"
#include "grid/runtime/sandbox/helper/inf-socket-guard.h"

#include <sys/types.h>

pid_t inf_sandbox_command_start (InfSandboxConfig *config, InfSandboxRoot *root,
                                 InfSocketGuard *guard, const InfSandboxExec *request,
                                 const int fds[3], GError **error);
pid_t inf_sandbox_command_start_folder (InfSandboxConfig *config, int fd, GError **error);
