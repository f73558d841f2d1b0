#pragma once

#include "grid/detect/inf-software-finder.h"

InfSoftware *inf_job_software_find (InfSoftwareFinder *finder, const InfJobSpec *spec,
                                    const InfJobFindings *findings, const char *const *added,
                                    InfCopy *copy, GError **error);
