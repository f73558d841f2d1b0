#pragma once

#include "client-app/inf-client-model.h"
#include "libinfinity/spec/inf-job-spec.h"

#include <adwaita.h>

#define INF_TYPE_CLIENT_SUBMIT (inf_client_submit_get_type ())

G_DECLARE_FINAL_TYPE (InfClientSubmit, inf_client_submit, INF, CLIENT_SUBMIT, AdwBin)

void inf_client_submit_set_model (InfClientSubmit *self, InfClientModel *model,
                                  GSettings *settings);

gboolean inf_client_submit_can_run (InfClientSubmit *self);
void inf_client_submit_run (InfClientSubmit *self);
void inf_client_submit_load_spec (InfClientSubmit *self, InfJobSpec *spec);
void inf_client_submit_open_job_file (InfClientSubmit *self, GFile *file);
void inf_client_submit_choose_job_file (InfClientSubmit *self);
void inf_client_submit_save_job_file (InfClientSubmit *self);
