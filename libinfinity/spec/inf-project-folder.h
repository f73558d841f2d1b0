#pragma once

#include "libinfinity/spec/inf-job-spec.h"

gboolean inf_project_folder_is_general (const char *folder);
gboolean inf_project_folder_is_usable (const char *folder);
gboolean inf_project_folder_is_used (const InfJobSpec *spec);
gboolean inf_project_folder_add (InfJobSpec *spec);
gboolean inf_project_folder_is_large (guint64 n_files, guint64 size_bytes);
