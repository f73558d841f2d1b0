#pragma once

#include "grid/runtime/sandbox/helper/inf-mount-tree.h"
#include "grid/runtime/sandbox/inf-sandbox-config.h"

gboolean inf_shared_paths_add (InfMountTree *tree, InfSandboxConfig *config, int system_fd,
                               int folder_fd, GError **error);
