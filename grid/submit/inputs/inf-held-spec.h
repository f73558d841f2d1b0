#pragma once

#include "grid/submit/inputs/inf-job-snapshot.h"

gboolean inf_held_spec_reads_later (const InfJobSpec *spec);
gboolean inf_held_spec_lists_tasks_later (const InfJobSpec *spec);

InfJobSpec *inf_held_spec_dup_existing (const InfJobSpec *spec);
gboolean inf_held_spec_lacks_essentials (const InfJobSpec *spec);
void inf_held_spec_omit_missing_inputs (InfJobSpec *spec);
void inf_held_spec_omit_missing (InfJobSpec *spec);
gboolean inf_held_spec_use_saved_script (InfJobSpec *spec, const InfJobSnapshot *saved,
                                         InfStore *store, char **ret_folder, GError **error);
