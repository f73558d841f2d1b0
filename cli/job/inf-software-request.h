#pragma once

#include "libinfinity/spec/inf-job-spec.h"

char *inf_software_request_resolve_with (const char *text);
gboolean inf_software_request_complete (InfJobSpec *spec, gboolean is_task, GError **error);
