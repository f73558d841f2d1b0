#pragma once

#include "grid/sandbox/inf-sandbox-config.h"

G_BEGIN_DECLS

gboolean inf_systemd_scope_enter (const char *name, const InfSandboxLimits *limits, GError **error);

G_END_DECLS
