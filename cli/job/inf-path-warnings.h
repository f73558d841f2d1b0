#pragma once

#include "libinfinity/client/inf-client.h"
#include "libinfinity/spec/inf-job-spec.h"

gboolean inf_path_warnings_print (const InfJobSpec *spec, GError **error);
