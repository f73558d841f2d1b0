#pragma once

#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/client/inf-client.h"

gboolean inf_path_warnings_print (const InfJobSpec *spec, GError **error);
