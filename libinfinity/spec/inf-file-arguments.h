#pragma once

#include "libinfinity/spec/inf-job-spec.h"

void inf_file_arguments_note (InfJobSpec *spec);
gboolean inf_file_arguments_contain (const InfJobSpec *spec, const char *arg);
char **inf_file_arguments_split (const InfJobSpec *spec, const char *arg);
