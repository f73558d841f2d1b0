#pragma once

#include "libinfinity/spec/inf-job-spec.h"

/* Lists the local paths that a job has from its job file, and not from the user. Someone else may
 * have written that file, so none of them is a place. All functions block. */

GPtrArray *inf_job_file_list_inputs (const InfJobSpec *spec, const GPtrArray *task_values);
GPtrArray *inf_job_file_list_software (const InfJobSpec *spec);
gboolean inf_job_file_is_hidden_path (const InfJobSpec *spec, const char *real);
GPtrArray *inf_job_file_list_destinations (const InfJobSpec *spec);
char *inf_job_file_dup_own_folder (const InfJobSpec *spec);
