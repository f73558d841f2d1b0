#pragma once

#include "grid/software/inf-software-cache.h"
#include "grid/software/inf-software.h"

InfSoftware *inf_image_read (const char *path, InfSoftwareCache *cache, InfCopy *copy,
                             GError **error);
