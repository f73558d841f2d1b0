#pragma once

#include "grid/lease/inf-lease-protocol.h"
#include "grid/software/inf-software.h"
#include "grid/submit/lease/inf-job-hosts.h"

#define INF_TYPE_JOB_STAGING (inf_job_staging_get_type ())
G_DECLARE_FINAL_TYPE (InfJobStaging, inf_job_staging, INF, JOB_STAGING, GObject)

/**
 * InfJobStaging:
 *
 * Prepares the hosts of one round: sends them the job's files and software, then checks that they
 * can reach each other. It keeps the files in the store until it is finalized.
 */

InfJobStaging *inf_job_staging_start (InfJobHosts *hosts, guint round, InfSoftware *software);
void inf_job_staging_stop_sending (InfJobStaging *self);
void inf_job_staging_check (InfJobStaging *self, const InfJobAction *action);
void inf_job_staging_serve_pack (InfJobStaging *self, InfRpcCall *call,
                                 const InfPackRequest *request);
