#pragma once

#include "cli/inf-table.h"
#include "libinfinity/views/inf-job-view.h"
#include "libinfinity/views/inf-plan-view.h"
#include "libinfinity/views/inf-standby-view.h"

/* The files and links in a job's result. */
typedef struct
{
  guint n_files;
  guint64 size_bytes;
} InfOutputTotals;

extern const InfColumn inf_job_columns[];

char *inf_job_report_explain_plan (const InfPlanView *plan);
char *inf_job_report_format_credits (guint64 ucredits);

char *inf_job_report_describe_files (guint n_files, guint64 size_bytes);
void inf_job_report_software_warnings (const InfSoftwareView *software);
void inf_job_report_dry_run (const InfPlanView *plan, const InfSoftwareView *software);
void inf_job_report_running (const InfPlanView *plan, const InfJobView *job);
void inf_job_report_submitted (const InfPlanView *plan, const InfJobView *job,
                               const InfStandbyView *standby, gboolean has_dependencies);
void inf_job_report_retry (const InfJobView *job);
void inf_job_report_extension (const InfJobView *job, guint64 extra_us);
void inf_job_report_details (const InfJobView *job, const InfOutputTotals *outputs);
void inf_job_report_json (const InfJobView *job);
void inf_job_report_unsent_variables (char **names);
void inf_job_report_skipped (const InfJobView *job);
