#pragma once

#include "libinfinity/spec/inf-job-spec.h"

/* For the value of one task, and for a file of lines or the values of a sweep. */
#define INF_ARRAY_MAX_VALUE_BYTES 8192
#define INF_ARRAY_MAX_LIST_MIB 64

const char *inf_parameter_find_braces (const char *word, const char *from, gsize *ret_length);
bool inf_parameter_name_is_similar (const char *written, const char *name);

char **inf_array_parameters_list_args (const InfJobSpec *spec);
void inf_array_parameters_complete (InfJobSpec *spec);
gboolean inf_array_parameters_check (const InfJobSpec *spec, GError **error);
char *inf_array_parameters_find_undeclared (const InfJobSpec *spec, const char *task_value);
void inf_array_parameters_set_rows (InfJobSpec *spec, GBytes *task_values);
char *inf_array_parameters_expand (const char *arg, const char *task_value, guint number);
