#pragma once

#include "grid/submit/inputs/inf-job-snapshot.h"

extern const InfRecordType inf_git_stub_type;

void inf_git_stubs_find (InfJobSnapshot *snapshot, const InfJobSpec *spec,
                         const InfJobFindings *findings);
gboolean inf_git_stubs_add_files (InfJobSnapshot *snapshot, InfStore *store, InfStorePins *pins,
                                  GError **error);
