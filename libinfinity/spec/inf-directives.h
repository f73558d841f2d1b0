#pragma once

#include "libinfinity/spec/inf-job-spec.h"

gboolean inf_directives_apply (InfJobSpec *spec, const char *text, const char *file_name,
                               char **ret_notice, GError **error);
