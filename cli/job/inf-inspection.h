#pragma once

#include "libinfinity/spec/inf-job-spec.h"

/* Asks infinityd about the commands in a job's scripts. */

bool inf_job_inspection_finds_script (const InfJobSpec *spec, const char *path);
bool inf_job_inspection_apply_script (InfJobSpec *spec, GPtrArray *notices, GError **error);
bool inf_job_inspection_check (InfJobSpec *spec, GError **error);
