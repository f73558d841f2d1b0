#pragma once

#include "grid/sandbox/inf-sandbox-config.h"

/**
 * InfHelperSetup:
 * @control_fd: the socket to the daemon
 * @memory_is_accounted: whether a cgroup enforces the memory limit
 * @memory_events_fd: reports OOM kills in that cgroup, or -1
 */
typedef struct
{
  InfSandboxConfig *config;
  int control_fd;
  gboolean memory_is_accounted;
  int memory_events_fd;
} InfHelperSetup;

int inf_sandbox_helper_run (const InfHelperSetup *setup);
