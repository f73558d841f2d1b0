#pragma once

#include "libinfinity/spec/inf-job-spec.h"

#define INF_PROJECT_MAX_SECRET_BYTES (64 * 1024)

gboolean inf_project_folder_is_general (const char *folder);
gboolean inf_project_folder_is_usable (const char *folder);
void inf_project_folder_apply (InfJobSpec *spec, gboolean is_wanted);
gboolean inf_project_folder_sends_history (const InfJobSpec *spec);
gboolean inf_project_folder_is_large (guint64 n_files, guint64 size_bytes);
