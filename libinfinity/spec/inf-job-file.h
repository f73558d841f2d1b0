#pragma once

#include "libinfinity/spec/inf-job-spec.h"

#define INF_JOB_FILE_SUFFIX ".infinity-job"
#define INF_JOB_FILE_MAX_BYTES (256 * 1024)

InfJobSpec *inf_job_file_parse (const char *data, gsize length_bytes, const char *folder,
                                GError **error);
InfJobSpec *inf_job_file_read (const char *path, GError **error);
InfJobSpec *inf_job_file_read_data (const char *data, gsize length_bytes, GError **error);
char *inf_job_file_format (const InfJobSpec *spec, const char *folder);
