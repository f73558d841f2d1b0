#pragma once

#include "common/inf-copy.h"
#include "grid/cache/inf-file-cache.h"
#include "grid/detect/inf-trust.h"
#include "grid/software/inf-software.h"
#include "libinfinity/spec/inf-job-spec.h"

InfSoftware *inf_image_find_for_job (const InfJobSpec *spec, const InfJobFindings *findings,
                                     InfTrust *trust, const char *const *programs,
                                     InfFileCache *cache, InfCopy *copy, GError **error);
