#pragma once

#include "results/inf-export-rules.h"

typedef struct _InfCacheStamps InfCacheStamps;

InfCacheStamps *inf_cache_stamps_new (int result_fd, int destination_fd);
void inf_cache_stamps_free (InfCacheStamps *self);

gboolean inf_cache_stamps_has_mismatch (InfCacheStamps *self, const InfExportFacts *facts);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCacheStamps, inf_cache_stamps_free)
