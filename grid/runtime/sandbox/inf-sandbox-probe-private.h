#pragma once

#include "grid/runtime/sandbox/inf-sandbox-probe.h"

gboolean inf_sandbox_probe_parse_line (const char *output, const char *name, char **ret_found);
