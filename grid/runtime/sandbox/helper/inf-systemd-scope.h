#pragma once

#include "grid/runtime/sandbox/inf-sandbox-config.h"

gboolean inf_systemd_scope_enter (const char *name, const InfSandboxLimits *limits, GError **error);
