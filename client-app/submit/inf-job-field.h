#pragma once

#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/spec/inf-task.h"

gboolean inf_job_field_is_on (const char *text);
GVariant *inf_job_field_parse (const InfField *field, const char *text, char **ret_error);
char *inf_job_field_format (const InfField *field, GVariant *value);
char *inf_job_field_parse_parameter (const InfTaskParameter *parameter, const char *text,
                                     char **ret_error);
