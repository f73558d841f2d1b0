#pragma once

#include "libinfinity/spec/inf-job-spec.h"

gboolean inf_job_script_recognize (const char *path);
gboolean inf_job_script_apply (InfJobSpec *spec, const char *path, GPtrArray *notices,
                               GError **error);
gboolean inf_job_script_apply_launches (InfJobSpec *spec, const char *path, GError **error);
char **inf_job_script_list_unsent_variables (const InfJobSpec *spec, char **env);
char **inf_job_script_list_shell_scripts (const InfJobSpec *spec);
gboolean inf_job_script_needs_workflow (const InfJobSpec *spec);
gboolean inf_job_script_check_job (const InfJobSpec *spec, const char *local_dir, GError **error);
