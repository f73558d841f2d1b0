#pragma once

#include "libinfinity/spec/inf-file-list.h"

/* Lists and reads the files of a running job, which may change them at any time. */

GBytes *inf_live_files_list (const char *folder, const char *working_dir, GError **error);
GBytes *inf_live_files_read (const char *folder, const char *working_dir, const char *path,
                             guint64 offset, GError **error);
