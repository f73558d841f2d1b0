#pragma once

#include "grid/lease/inf-lease-protocol.h"
#include "grid/software/inf-software.h"
#include "grid/submit/lease/inf-job-hosts.h"

#define INF_TYPE_STAGING (inf_staging_get_type ())
G_DECLARE_FINAL_TYPE (InfStaging, inf_staging, INF, STAGING, GObject)

/**
 * InfStaging:
 *
 * Prepares the hosts of one round: sends them the job's files and software, then checks that they
 * can reach each other. It keeps the files in the store until it is finalized.
 */

InfStaging *inf_staging_start (InfJobHosts *hosts, guint round, InfSoftware *software);
void inf_staging_stop_sending (InfStaging *self);
void inf_staging_check (InfStaging *self, const InfJobAction *action);
void inf_staging_serve_pack (InfStaging *self, InfRpcCall *call, const InfPackRequest *request);
