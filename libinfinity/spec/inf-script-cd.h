#pragma once

#include "libinfinity/spec/inf-job-spec.h"

char *inf_script_cd_find_script (const InfJobSpec *spec);
char *inf_script_cd_find_parent (const char *script, const char *working_dir);
