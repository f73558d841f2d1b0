#pragma once

#include "host-app/inf-host-model.h"

#define INF_TYPE_POLICY_EDITOR (inf_policy_editor_get_type ())

G_DECLARE_FINAL_TYPE (InfPolicyEditor, inf_policy_editor, INF, POLICY_EDITOR, GObject)

void inf_policy_editor_set_model (InfPolicyEditor *self, InfHostModel *model);
void inf_policy_editor_flush (InfPolicyEditor *self);
