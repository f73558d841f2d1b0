#pragma once

#include "spec/inf-job-spec.h"
#include "libinfinity/inf-client.h"

gboolean inf_path_warnings_print (const InfJobSpec *spec, GError **error);
