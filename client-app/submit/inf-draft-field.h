#pragma once

#include "libinfinity/spec/inf-builtin.h"
#include "libinfinity/spec/inf-job-spec.h"

gboolean inf_job_field_is_on (const char *text);
GVariant *inf_job_field_parse (const InfField *field, const char *text, char **ret_error);
char *inf_job_field_format (const InfField *field, GVariant *value);
char *inf_job_field_parse_parameter (const InfBuiltinParameter *parameter, const char *text,
                                     char **ret_error);

char *inf_job_field_split_command (const char *text, const char **ret_args);
char *inf_job_field_join_command (const char *program, const char *args);
gboolean inf_job_field_uses_number (const char *text);
gboolean inf_job_field_needs_shell (const char *text);
