#pragma once

#include "common/inf-copy.h"
#include "grid/software/detect/inf-file-tree.h"

gboolean inf_hash_cache_hash (const char *cache_path, GPtrArray *files, gint64 now_unix_us,
                              InfCopy *progress, GError **error);
