#pragma once

#include "libinfinity/spec/inf-job-spec.h"

char **inf_unsent_arguments_list (const InfJobSpec *spec, const char *local_dir);
char **inf_unsent_arguments_list_inside (const InfJobSpec *spec);
