#pragma once

#include "common/inf-job-spec.h"
#include "libinfinity/inf-client.h"

gboolean inf_path_warnings_print (const InfJobSpec *spec, GError **error);
