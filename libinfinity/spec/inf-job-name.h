#pragma once

#include <glib.h>

#define INF_JOB_NAME_MAX_BYTES 200
/* Names with this prefix are reserved for Infinity's own files. */
#define INF_JOB_PATH_OWN_PREFIX ".infinity-"
#define INF_JOB_PATH_MAX_BYTES 3000
#define INF_JOB_PATH_MAX_DEPTH 60

gboolean inf_job_name_is_pattern (const char *text);
gboolean inf_job_name_matches (const char *name, const char *pattern);
gboolean inf_job_name_is_safe (const char *name);
gboolean inf_file_name_is_printable (const char *name);
char *inf_file_name_escape (const char *name);
bool inf_job_path_has_escaped_name (const char *path);
gboolean inf_job_path_is_safe (const char *path);
