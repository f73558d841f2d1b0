#pragma once

#include "libinfinity/spec/inf-job-spec.h"

char **inf_unsent_arguments_list (const InfJobSpec *spec, const InfJobFindings *findings,
                                  const char *local_dir);
gboolean inf_arguments_name_path_in (const InfJobSpec *spec, const char *dir);
