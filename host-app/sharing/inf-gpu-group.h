#pragma once

#include "host-app/sharing/inf-policy-editor.h"

#include <adwaita.h>

#define INF_TYPE_GPU_GROUP (inf_gpu_group_get_type ())

G_DECLARE_FINAL_TYPE (InfGpuGroup, inf_gpu_group, INF, GPU_GROUP, AdwPreferencesGroup)

void inf_gpu_group_set_model (InfGpuGroup *self, InfHostModel *model, InfPolicyEditor *editor);
void inf_gpu_group_find_cards (InfGpuGroup *self);
