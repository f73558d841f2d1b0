#pragma once

#include "grid/submit/job/inf-run-private.h"

/* Defined in inf-fields.c. */
extern const InfRecordType inf_job_delivery_type, inf_job_ending_type;
void inf_job_init_unsaved (InfJob *job, const InfJobSpec *spec);

/* Defined in inf-job-record.c. */
gboolean inf_job_outcome_leads_to_run (InfJobOutcome outcome);
gboolean inf_job_is_requeued (const InfJob *job);

/* Defined in inf-cost.c. */
guint64 inf_run_get_max_cost_ucredits (const InfRun *run);
void inf_job_scale_quote (InfJob *job, guint64 old_limit_us);
void inf_job_take_cost (InfJob *job, InfRun *run);

/* Defined in inf-job.c. */
void inf_job_take_ending (InfJob *job, InfRun *run);
