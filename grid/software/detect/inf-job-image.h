#pragma once

#include "common/inf-copy.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "grid/software/inf-software-cache.h"
#include "grid/software/inf-software.h"

InfSoftware *inf_image_find_for_job (const InfJobSpec *spec, const char *const *programs,
                                     InfSoftwareCache *cache, InfCopy *copy, GError **error);
