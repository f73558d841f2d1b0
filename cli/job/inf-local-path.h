#pragma once

#include "libinfinity/spec/inf-job-spec.h"

char *inf_local_path_dup_current_dir (void);
char *inf_local_path_dup_project (void);
char *inf_local_path_make_absolute (const char *path);
gboolean inf_local_path_check_encoding (const char *path, GError **error);
gboolean inf_local_path_may_appear (const InfJobSpec *spec, const char *path);
gboolean inf_local_path_check_file (const char *path, int access_mode, GError **error);
gboolean inf_local_path_check_input (const char *path, GError **error);
gboolean inf_local_path_check_destination (const char *directory, GError **error);
