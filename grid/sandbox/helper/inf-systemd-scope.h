#pragma once

#include "grid/sandbox/inf-sandbox-config.h"

gboolean inf_systemd_scope_enter (const char *name, const InfSandboxLimits *limits, GError **error);
