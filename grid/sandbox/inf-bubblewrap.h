#pragma once

#include "grid/sandbox/inf-sandbox-config.h"

char **inf_bubblewrap_argv (InfSandboxConfig *config, const char *cwd, int seccomp_fd,
                            const char *const *env, const char *const *command);
char **inf_bubblewrap_folder_argv (InfSandboxConfig *config, int seccomp_fd);
