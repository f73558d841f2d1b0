#pragma once

#include "discovery/files/inf-store-pins.h"
#include "grid/submit/job/inf-job-store.h"
#include "libinfinity/spec/inf-file-list.h"

/* Keeps the input and output files of jobs in the file store while the jobs need them. */
typedef struct _InfJobPins InfJobPins;

InfJobPins *inf_job_pins_new (InfStore *store, InfJobStore *job_store);
void inf_job_pins_free (InfJobPins *self);

void inf_job_pins_set_inputs (InfJobPins *self, const char *id, InfStorePins *pins);
void inf_job_pins_add_part (InfJobPins *self, const InfJobPart *part, const InfFileList *outputs);
void inf_job_pins_apply_commit (InfJobPins *self, const InfJobCommit *commit);
void inf_job_pins_release_change (InfJobPins *self, const char *job_id, const InfChange *change);
void inf_job_pins_release_outputs (InfJobPins *self, const char *id);
GArray *inf_job_pins_list_retained (InfJobPins *self);
