#pragma once

#include "libinfinity/spec/inf-job-spec.h"

gboolean inf_project_folder_is_general (const char *folder);
gboolean inf_project_folder_is_usable (const char *folder);
void inf_project_folder_apply (InfJobSpec *spec, gboolean is_wanted);
gboolean inf_project_folder_check_input (const InfJobSpec *spec, const char *path, GError **error);
gboolean inf_project_folder_ignores (const char *folder, const char *path);
gboolean inf_project_folder_sends_history (const InfJobSpec *spec);
gboolean inf_project_folder_gets_git_stub (const InfJobSpec *spec, const InfJobFindings *findings);
gboolean inf_project_folder_is_large (guint64 n_files, guint64 size_bytes);
