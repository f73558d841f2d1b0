#pragma once

#include "libinfinity/spec/inf-tools.h"

GPtrArray *inf_usual_folders_list (const InfTool *tool, InfToolKey key, char **env,
                                   const char *home);
char **inf_usual_folders_put_settings (char **job_env, const InfTool *tool, char **env,
                                       const char *home);
