#pragma once

#include "cli/inf-table.h"

#include <glib.h>

extern const InfColumn inf_job_columns[];
extern const InfColumn inf_job_record_columns[];

char *inf_job_report_plan (GVariant *plan, GVariant *job, const char *verb);
char *inf_job_report_end (GVariant *job, const char *printed);
GVariant *inf_job_report_steps (GVariant *job);
GVariant *inf_job_report_hosts (GVariant *job);

extern const InfColumn inf_job_step_columns[];
extern const InfColumn inf_job_host_columns[];
void inf_job_report_start (GVariant *plan, GVariant *job, gboolean is_dry_run);
void inf_job_report_skipped (GVariant *reply);
