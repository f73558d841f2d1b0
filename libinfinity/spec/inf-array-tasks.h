#pragma once

#include "libinfinity/spec/inf-job-spec.h"

const char *inf_array_find_placeholder (const char *arg);
char *inf_array_expand (const char *arg, const char *value, guint number);
char *inf_array_expand_task (const InfJobSpec *spec, const char *arg, const char *value,
                             guint number);
char **inf_array_list_indexes (const char *match);
char *inf_array_dup_folder (const InfJobSpec *spec, const char *arg);
char **inf_array_list_words (const InfJobSpec *spec, guint command, const char *line);
const char *inf_array_find_unsupported (const InfJobSpec *spec);
gboolean inf_array_has_values (const InfJobSpec *spec);
void inf_array_complete_args (InfJobSpec *spec);

char *inf_array_anchor_pattern (const char *dir, const char *pattern);
gboolean inf_array_matches_inputs (const InfJobSpec *spec);
GPtrArray *inf_array_list_values (const InfJobSpec *spec, GError **error);
gboolean inf_array_count_tasks (const InfJobSpec *spec, InfJobFindings *findings, guint n_values,
                                GError **error);

/* inf-array-parameters.c */
const char *const *inf_job_spec_get_parameter_names (const InfJobSpec *spec);
char **inf_job_spec_dup_parameter_values (const InfJobSpec *spec, guint task_index);
