#pragma once

#include "grid/detect/inf-tool-root.h"

char **inf_conda_root_fill (InfConfinedRoot *root, InfScan *scan, const InfScanContext *context,
                            const char *program, const char *const *args);
