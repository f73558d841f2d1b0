#pragma once

#include "libinfinity/spec/inf-job-spec.h"

/* Why a path cannot be assumed to belong to the job. */
typedef enum
{
  INF_JOB_PATH_SAFE,
  INF_JOB_PATH_UNRESOLVED,
  INF_JOB_PATH_OUTSIDE,
  INF_JOB_PATH_IN_GENERAL_FOLDER,
  INF_JOB_PATH_HIDDEN,
} InfJobPathRisk;

typedef struct
{
  char *path;              /* with symbolic links resolved; not necessarily UTF-8 */
  gboolean is_destination; /* the job writes to it; any other path is sent to the hosts */
  gboolean is_software;    /* a program, an image or a folder of software */
  InfJobPathRisk risk;
} InfJobPath;

InfJobSpec *inf_job_paths_read_file (const char *path, GError **error);
GPtrArray *inf_job_paths_list (const char *job_file, const InfJobSpec *spec,
                               const char *const *approved);
