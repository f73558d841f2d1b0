#pragma once

#include "grid/cache/inf-file-cache.h"
#include "grid/software/inf-software.h"

InfSoftware *inf_image_read (const char *path, InfFileCache *cache, InfCopy *copy, GError **error);
