#pragma once

#include "grid/runtime/sandbox/inf-sandbox-config.h"

/**
 * InfSandboxRoot:
 *
 * The root directory of a sandbox's commands, at %INF_STAGING_ROOT. It is assembled once, so
 * nothing that a command does can redirect a mount for a later command.
 */
typedef struct _InfSandboxRoot InfSandboxRoot;

InfSandboxRoot *inf_sandbox_root_new (InfSandboxConfig *config, GError **error);
gboolean inf_sandbox_root_wait (InfSandboxRoot *root, GError **error);
gboolean inf_sandbox_root_is_ready (InfSandboxRoot *root);
