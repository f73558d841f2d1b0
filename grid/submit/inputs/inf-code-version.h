#pragma once

#include "grid/submit/inputs/inf-input-scan.h"

void inf_code_version_find (const InfJobSpec *spec, const InfInputScan *scan,
                            InfJobFindings *findings);
