#pragma once

#include "libinfinity/spec/inf-job-spec.h"

/* Finds the paths in a program's arguments. */

char **inf_argument_list_values (const char *arg);
gboolean inf_arguments_name_path_in (const InfJobSpec *spec, const char *dir);
