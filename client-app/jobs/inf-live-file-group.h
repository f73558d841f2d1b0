#pragma once

#include "client-app/inf-client-model.h"

#include <adwaita.h>

#define INF_TYPE_LIVE_FILE_GROUP (inf_live_file_group_get_type ())

G_DECLARE_FINAL_TYPE (InfLiveFileGroup, inf_live_file_group, INF, LIVE_FILE_GROUP,
                      AdwPreferencesGroup)

void inf_live_file_group_set_job (InfLiveFileGroup *self, InfClientModel *model, const char *id);
void inf_live_file_group_save (InfLiveFileGroup *self, const char *host, const char *name,
                               GFile *target);
