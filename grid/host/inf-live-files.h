#pragma once

#include "grid/job/inf-file-list.h"

/* What lies in a job's directory while its programs run, and may change it at any moment. */

GBytes *inf_live_files_list (const char *job_path, GError **error);
GBytes *inf_live_files_read (const char *job_path, const char *path, guint64 offset,
                             GError **error);
