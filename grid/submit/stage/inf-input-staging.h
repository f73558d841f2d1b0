#pragma once

#include "grid/lease/inf-lease-protocol.h"
#include "grid/software/inf-software.h"
#include "grid/submit/lease/inf-lease-clients.h"

#define INF_TYPE_INPUT_STAGING (inf_input_staging_get_type ())
G_DECLARE_FINAL_TYPE (InfInputStaging, inf_input_staging, INF, INPUT_STAGING, GObject)

/**
 * InfInputStaging:
 *
 * Prepares the hosts of one run: sends them the job's files and software, then checks that they
 * can reach each other. It keeps the files in the store until it is finalized.
 */

InfInputStaging *inf_input_staging_start (InfLeaseClients *hosts, InfSoftware *software);
void inf_input_staging_stop_sending (InfInputStaging *self);
void inf_input_staging_check (InfInputStaging *self, const InfJobAction *action);
void inf_input_staging_serve_pack (InfInputStaging *self, InfRpcCall *call,
                                   const InfPackRequest *request);
