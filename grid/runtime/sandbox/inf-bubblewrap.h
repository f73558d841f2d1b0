#pragma once

#include "grid/runtime/sandbox/inf-sandbox-config.h"

/* Bubblewrap reads the seccomp filter, reports its first process, and then waits for an end of file
 * before it starts the command. */
#define INF_BUBBLEWRAP_SECCOMP_FD 3
#define INF_BUBBLEWRAP_INFO_FD 4
#define INF_BUBBLEWRAP_BLOCK_FD 5

char **inf_bubblewrap_argv (InfSandboxConfig *config, const char *cwd, const char *const *command);
char **inf_bubblewrap_folder_argv (InfSandboxConfig *config);
