#pragma once

#include "grid/cache/inf-file-cache-private.h"
#include "grid/software/inf-software.h"

const InfTreeEntry *inf_image_find_program (const InfManifest *manifest, const char *dir,
                                            const char *name);
void inf_image_set_variables (InfSoftware *software, char **image_env);
InfSoftware *inf_image_unpack (int fd, guint64 size_bytes, InfFileCache *cache,
                               InfCacheEntry *entry, InfCopy *copy, GError **error);
