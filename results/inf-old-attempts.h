#pragma once

#include "results/inf-result-draft.h"

/* Moves the unfinished outputs of earlier attempts out of the way of @change. @outputs is the list
 * of @draft. */

gboolean inf_old_attempts_retire_obstacles (InfResultDraft *draft, const InfTree *outputs,
                                            const InfChange *change, const InfTreeEntry *file,
                                            const char *path, GError **error);
gboolean inf_old_attempts_retire_versions (InfResultDraft *draft, const InfTree *outputs,
                                           const InfChange *change, GError **error);
