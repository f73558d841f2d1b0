#pragma once

#include "cli/job/inf-job-request.h"

char *inf_software_request_find_program (GVariantDict *spec, const char *name, GError **error);
char *inf_software_request_resolve_with (const char *text);
gboolean inf_software_request_put (GVariantDict *spec, const InfJobOptions *options,
                                   gboolean is_task, GError **error);
