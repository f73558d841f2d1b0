#pragma once

#include "libinfinity/spec/inf-job-spec.h"

typedef enum
{
  INF_SCRIPT_NONE,  /* a file that is no job script */
  INF_SCRIPT_SHELL, /* its commands decide; see Jobs1.Inspect */
  INF_SCRIPT_WITH_DIRECTIVES,
} InfScriptKind;

InfScriptKind inf_job_script_classify (const char *path);
const char *inf_job_script_find_marker (const char *text);
const char *inf_job_script_find_foreign_marker (const char *text);
gboolean inf_job_script_apply (InfJobSpec *spec, const char *path, GPtrArray *notices,
                               GError **error);
char **inf_job_script_list_unsent_variables (const InfJobSpec *spec, char **env);
