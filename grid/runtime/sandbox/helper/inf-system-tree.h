#pragma once

#include "grid/runtime/sandbox/inf-sandbox-config.h"

gboolean inf_system_tree_mount (InfSandboxConfig *config, GError **error);
gboolean inf_system_tree_overlay_usr (int layer_usr_fd, const char *target, GError **error);
