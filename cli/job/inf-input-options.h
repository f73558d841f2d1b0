#pragma once

#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/spec/inf-task.h"

char *inf_job_inputs_split (const char *text, const char **ret_name);
gboolean inf_job_inputs_add (InfJobSpec *spec, char **given, const char *top, GError **error);
gboolean inf_job_inputs_add_task_files (InfJobSpec *spec, const InfTask *task, GError **error);
gboolean inf_job_inputs_is_task_help (const InfTask *task, char **arguments);
