#pragma once

#include "client-app/inf-client-model.h"

#include <adwaita.h>

G_BEGIN_DECLS

#define INF_TYPE_JOB_FILES (inf_job_files_get_type ())

G_DECLARE_FINAL_TYPE (InfJobFiles, inf_job_files, INF, JOB_FILES, AdwPreferencesGroup)

void inf_job_files_set_job (InfJobFiles *self, InfClientModel *model, const char *id);
void inf_job_files_save (InfJobFiles *self, const char *host, const char *name, GFile *target);

G_END_DECLS
