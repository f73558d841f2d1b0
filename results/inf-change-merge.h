#pragma once

#include "results/inf-result-draft.h"
#include "results/inf-result-merger.h"

gboolean inf_change_merge (const InfChange *change, InfResults *results, InfResultDraft *draft,
                           const InfMergeJob *job, GError **error);
