#pragma once

#include "cli/inf-progress.h"
#include "libinfinity/views/inf-job-view.h"

typedef struct _InfJobStatus InfJobStatus;

InfJobStatus *inf_job_status_new (void);
void inf_job_status_free (InfJobStatus *status);

char *inf_job_status_update (InfJobStatus *status, const InfJobView *job, gint64 now_us);
char *inf_job_status_describe_transfer (InfJobStatus *status, const InfJobView *job, gint64 now_us);
void inf_job_status_draw (const InfJobView *job, InfProgress *progress);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobStatus, inf_job_status_free)
