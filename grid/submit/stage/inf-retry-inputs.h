#pragma once

#include "grid/submit/inputs/inf-snapshot.h"

gboolean inf_retry_inputs_revert (InfJobSnapshot *snapshot, const InfJobSnapshot *old,
                                  const InfJobSpec *spec, InfJobFindings *findings,
                                  const InfResultManifest *result, const InfJobContext *context,
                                  InfStorePins *pins, GError **error);
