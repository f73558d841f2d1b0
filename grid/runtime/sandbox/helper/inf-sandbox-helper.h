#pragma once

#include "grid/runtime/sandbox/helper/inf-cgroup.h"

/**
 * InfHelperSetup:
 * @control_fd: the socket to the daemon
 * @cgroup: (nullable): the sandbox's cgroup
 */
typedef struct
{
  InfSandboxConfig *config;
  int control_fd;
  InfCgroup *cgroup;
} InfHelperSetup;

int inf_sandbox_helper_run (const InfHelperSetup *setup);
