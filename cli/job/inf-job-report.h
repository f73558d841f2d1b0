#pragma once

#include "cli/inf-table.h"
#include "libinfinity/views/inf-job-view.h"
#include "libinfinity/views/inf-plan-view.h"

typedef enum
{
  INF_JOB_START_DRY_RUN,
  INF_JOB_START_RUN,
  INF_JOB_START_SUBMIT,
  INF_JOB_START_SUBMIT_AFTER, /* with dependencies */
} InfJobStart;

extern const InfColumn inf_job_columns[];
extern const InfColumn inf_job_record_columns[];

char *inf_job_report_explain_plan (const InfPlanView *plan);
char *inf_job_report_end (const InfJobView *job, const char *printed);

char *inf_job_report_describe_inputs (const InfPlanView *plan);
void inf_job_report_start (const InfPlanView *plan, const InfSoftwareView *software,
                           InfJobStart start);
void inf_job_report_running (const InfPlanView *plan, const InfJobView *job,
                             gboolean shows_software);
void inf_job_report_submitted (const InfJobView *job);
void inf_job_report_retry (const InfJobView *job);
void inf_job_report_quiet_end (const InfJobView *job);
void inf_job_report_extension (const InfJobView *job, guint64 extra_us);
void inf_job_report_details (const InfJobView *job);
void inf_job_report_json (const InfJobView *job);
void inf_job_report_skipped (const InfJobView *job);
